package logincli

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

type userView struct {
	Name, Username, Source, Subject, DisplayName, Email, State, DisabledBy string
	HasPassword, TemporaryPassword, MFA                                    bool
	Failures, RecoveryCodesLeft                                            int
	CreateTime, LastLoginTime, LockedUntil                                 time.Time
	Factors                                                                []factorView
	Groups                                                                 []string
}

type factorView struct {
	ID          string    `json:"id"`
	Kind        string    `json:"kind"`
	Label       string    `json:"label"`
	CreateTime  time.Time `json:"createTime"`
	LastUseTime time.Time `json:"lastUseTime,omitzero"`
}

const users = "system/users"

// User returns the `csm user` command.
func User(a *cli.App) *cobra.Command {
	return cli.Group("user", "Local users, and the users of directories who have logged in",
		userCreate(a), userList(a), userPassword(a), userLink(a), userDelete(a),
		onUser(a, &cobra.Command{Use: "get USER", Short: "Show a user",
			Example: "  csm user get ada\n  csm user get corp/ada"}, showUser),
		userAction(a, "disable", "disable", "Disable a user: sessions end, and API keys stop working", "disabled %s"),
		userAction(a, "enable", "enable", "Enable a disabled user", "enabled %s"),
		userAction(a, "unlock", "unlock", "Unlock a user after failed logins", "unlocked %s"),
		userAction(a, "logout", "logout", "End all sessions of a user", "ended all sessions of %s"),
		userAction(a, "reset-mfa", "resetMfa", "Remove all second factors of a user who has lost them",
			"removed the second factors of %s"))
}

// userName returns the resource name for NAME, SOURCE/NAME, a subject or a resource name.
func userName(arg string) string {
	if strings.HasPrefix(arg, users+"/") {
		return arg
	}
	source, name := username.Split(strings.TrimPrefix(arg, "user:"))
	return users + "/" + username.ID(cli.Pick(source, username.Local), name)
}

// forUser calls do with a user's resource name. If the user is missing, the error names what was typed and not the ID.
func forUser(arg string, do func(name string) error) error {
	err := do(userName(arg))
	if fault.HasReason(err, "no-user") {
		return fault.New(fault.NotFound, "no-user", "there is no user %.200q", arg).Do("%s", fault.From(err).Remedy)
	}
	return err
}

// onUser completes a command whose only argument is a user.
func onUser(a *cli.App, c *cobra.Command, do func(s *cli.Session, name string) error) *cobra.Command {
	c.Args = cobra.ExactArgs(1)
	c.ValidArgsFunction = a.CompleteWith(func(cmd *cobra.Command) []string {
		return a.Offered(cmd, func(*cli.Session) string { return users }, func(name string) string {
			if id := strings.TrimPrefix(name, users+"/"); userName(id) == name {
				return id
			}
			return name
		})
	})
	return a.Run(c, func(s *cli.Session, args []string) error {
		return forUser(args[0], func(name string) error { return do(s, name) })
	})
}

func agoOrNever(s *cli.Session, t time.Time) string {
	if t.IsZero() {
		return "never"
	}
	return s.Ago(t)
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

func userTable(s *cli.Session, all ...userView) *ui.Table {
	t := &ui.Table{Columns: []ui.Column{{Name: "USER"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "MFA"},
		{Name: "LAST LOGIN"},
		{Name: "DISPLAY NAME"}, {Name: "EMAIL", Wide: true}, {Name: "SUBJECT", Wide: true}, {Name: "CREATED", Wide: true}}}
	for _, u := range all {
		t.Add(qualified(u.Source, u.Username), u.State, yesNo(u.MFA), agoOrNever(s, u.LastLoginTime), u.DisplayName, u.Email,
			u.Subject, s.Ago(u.CreateTime))
	}
	return t
}

func userList(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List users", Args: cobra.NoArgs,
		Example: "  csm user list\n  csm user list -o wide"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		items, raws, doc, err := cli.List[userView](s, users, nil, 0)
		if err != nil {
			return err
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: userTable(s, items...)})
	})
}

func showUser(s *cli.Session, name string) error {
	u, raw, err := cli.Read[userView](s, name, nil)
	if err != nil {
		return err
	}
	var p ui.Pairs
	p.Add("user", "%s", qualified(u.Source, u.Username))
	p.Add("subject", "%s", u.Subject)
	p.Add("display name", "%s", u.DisplayName)
	p.Add("email", "%s", u.Email)
	switch u.State {
	case "locked":
		p.Add("state", "locked until %s, after %d failed logins", s.At(u.LockedUntil), u.Failures)
	case "disabled":
		p.Add("state", "disabled (%s)", u.DisabledBy)
	default:
		p.Add("state", "%s", u.State)
	}
	if u.TemporaryPassword {
		p.Add("password", "temporary")
	} else if u.Source == username.Local {
		p.Add("password", "%s", yesNo(u.HasPassword))
	}
	var factors []string
	for _, f := range u.Factors {
		factors = append(factors, fmt.Sprintf("%s (%s)", f.Label, f.Kind))
	}
	if u.MFA {
		factors = append(factors, fmt.Sprintf("%d recovery codes", u.RecoveryCodesLeft))
	}
	p.Add("second factors", "%s", cli.Pick(strings.Join(factors, ", "), "none"))
	const shown = 10
	if len(u.Groups) > shown {
		u.Groups = append(u.Groups[:shown], fmt.Sprintf("and %d more (-o json lists all)", len(u.Groups)-shown))
	}
	p.Add("groups", "%s", strings.Join(u.Groups, "; "))
	p.Add("last login", "%s", agoOrNever(s, u.LastLoginTime))
	return s.Print(ui.View{Object: raw, Pairs: p})
}

// printUser prints the user in the response to a change.
func printUser(s *cli.Session, a *cli.Answer, err error, message string) error {
	if err != nil || s.DryRun {
		return err
	}
	var u userView
	if err := cli.Decode(a.Body, &u); err != nil {
		return err
	}
	s.Say(message, qualified(u.Source, u.Username))
	return s.Print(ui.View{Object: a.Body, Table: userTable(s, u)})
}

func userCreate(a *cli.App) *cobra.Command {
	var displayName, email string
	var stdin, none, temporary bool
	c := &cobra.Command{Use: "create NAME", Short: "Create a local user", Args: cobra.ExactArgs(1),
		Long: "create asks for the password. A user without one logs in by `csm user link`, or only holds API keys.\n" +
			"A new user can do nothing until `csm access grant` gives a role.",
		Example: "  csm user create ada --display-name 'Ada Lovelace' --temporary\n" +
			"  csm user create ada --password-stdin < password.txt\n  csm user create ci --no-password"}
	c.Flags().StringVar(&displayName, "display-name", "", "full name")
	c.Flags().StringVar(&email, "email", "", "e-mail address")
	c.Flags().BoolVar(&stdin, "password-stdin", false, "read the password from the first line of stdin")
	c.Flags().BoolVar(&none, "no-password", false, "create the user without a password")
	c.Flags().BoolVar(&temporary, "temporary", false, "make the user choose a new password at the first login")
	c.MarkFlagsMutuallyExclusive("password-stdin", "no-password")
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := username.Check(username.Local, username.Clean(args[0])); err != nil {
			return err
		}
		create := func(password string) error {
			ans, err := s.Post(users, map[string]any{"username": args[0], "displayName": displayName, "email": email,
				"password": password, "temporary": temporary})
			return printUser(s, ans, err, "created the user %s; `csm access grant` gives it a role")
		}
		if none {
			return create("")
		}
		if !stdin && !interactive(s) {
			return fault.New(fault.Invalid, "usage", "a password is needed, but stdin is not a terminal").
				Do("add --password-stdin or --no-password")
		}
		return askNewPassword(s, stdin, create)
	})
}

func userPassword(a *cli.App) *cobra.Command {
	var stdin, temporary bool
	c := &cobra.Command{Use: "password USER", Short: "Set a user's password, and end the user's sessions",
		Long:    "password also unlocks the user. To change your own password, use `csm account password`.",
		Example: "  csm user password ada --temporary\n  csm user password ada --password-stdin < password.txt"}
	c.Flags().BoolVar(&stdin, "password-stdin", false, "read the password from the first line of stdin")
	c.Flags().BoolVar(&temporary, "temporary", false, "make the user choose a new password at the next login")
	return onUser(a, c, func(s *cli.Session, name string) error {
		return askNewPassword(s, stdin, func(password string) error {
			ans, err := s.Post(name+":setPassword", map[string]any{"password": password, "temporary": temporary})
			return printUser(s, ans, err, "set the password of %s")
		})
	})
}

func userAction(a *cli.App, verb, restVerb, short, message string) *cobra.Command {
	c := &cobra.Command{Use: verb + " USER", Short: short, Example: "  csm user " + verb + " ada"}
	return onUser(a, c, func(s *cli.Session, name string) error {
		send := s.Post
		if restVerb == "resetMfa" {
			send = s.PostConfirmed
		}
		ans, err := send(name+":"+restVerb, nil)
		return printUser(s, ans, err, message)
	})
}

func userDelete(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete USER", Short: "Delete a user with all sessions, API keys and roles",
		Example: "  csm user delete ada",
		Long:    "A user of a directory can log in again afterwards. To keep such a user out, use `csm user disable`."}
	return onUser(a, c, func(s *cli.Session, name string) error {
		_, err := s.SendConfirmed(cli.Call{Method: http.MethodDelete, Path: "/v1/" + name})
		return done(s, err, "deleted %s", name)
	})
}

func userLink(a *cli.App) *cobra.Command {
	var ttl cli.Span
	c := &cobra.Command{Use: "link USER", Short: "Create a link that logs a local user in once",
		Long: "The link works in a browser and with `csm login --link`. It replaces the user's previous link.\n" +
			"It takes the place of the password only: a user with a second factor still needs that.",
		Example: "  csm user link ada\n  csm user link ada --ttl 24h"}
	c.Flags().Var(&ttl, "ttl", "lifetime of the link, 7d at most (default 1h)")
	return onUser(a, c, func(s *cli.Session, name string) error {
		ans, err := s.Post(name+":createLoginLink", map[string]string{"ttl": ttl.String()})
		if err != nil || s.DryRun {
			return err
		}
		var link struct {
			URL        string
			ExpireTime time.Time
		}
		if err := cli.Decode(ans.Body, &link); err != nil {
			return err
		}
		s.Say("this link works once, until %s", s.At(link.ExpireTime))
		return s.Print(ui.View{Object: ans.Body, Text: link.URL + "\n", Name: func(any) string { return link.URL }})
	})
}

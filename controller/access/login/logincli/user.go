package logincli

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const users = "system/users"

// User returns the `csm user` command.
func User(a *cli.App) *cobra.Command {
	return cli.Group("user", "Users, groups, sessions, API keys, and LDAP or OIDC directories",
		userCreate(a), userList(a), userUpdate(a), userPassword(a), userLink(a), userDelete(a),
		onUser(a, &cobra.Command{Use: "get USER", Short: "Show a user", Example: "  csm user get ada\n  csm user get corp/ada"},
			func(s *cli.Session, name string) error { return cli.PrintGet(s, op.GetUser(name), userView) }),
		userDisable(a),
		userAction(a, "enable", op.EnableUser, "Enable a disabled user", "enabled %s"),
		userAction(a, "unlock", op.UnlockUser, "Unlock a user after failed logins", "unlocked %s"),
		userAction(a, "logout", op.LogoutUser, "End all sessions of a user", "ended all sessions of %s"),
		userAction(a, "reset-mfa", op.ResetMFAUser, "Remove all second factors of a user who has lost them",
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

// asTyped makes the error about a missing user name what was typed and not the ID.
func asTyped(arg string, err error) error {
	if fault.HasReason(err, "no-user") {
		return fault.New(fault.NotFound, "no-user", "there is no user %.200q", arg).Do("%s", fault.From(err).Remedy)
	}
	return err
}

// onUser completes a command whose only argument is a user.
func onUser(a *cli.App, c *cobra.Command, do func(s *cli.Session, name string) error) *cobra.Command {
	c.Args = cobra.ExactArgs(1)
	c.ValidArgsFunction = a.CompleteWith(func(cmd *cobra.Command) []string {
		return cli.Names(a, cmd, cli.InSystem(op.ListUsers), func(name string) string {
			if id := strings.TrimPrefix(name, users+"/"); userName(id) == name {
				return id
			}
			return name
		})
	})
	return a.Run(c, func(s *cli.Session, args []string) error { return asTyped(args[0], do(s, userName(args[0]))) })
}

func agoOrNever(s *cli.Session, t time.Time) string {
	if t.IsZero() {
		return "never"
	}
	return s.Ago(t)
}

func usersView(s *cli.Session, all []api.User) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "USER"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "MFA"},
		{Name: "LAST LOGIN"},
		{Name: "DISPLAY NAME"}, {Name: "EMAIL", Wide: true}, {Name: "SUBJECT", Wide: true}, {Name: "CREATED", Wide: true}}}
	for _, u := range all {
		t.Add(qualified(u.Source, u.Username), u.State, cli.YesNo(u.MFA), agoOrNever(s, u.LastLoginTime), u.DisplayName, u.Email,
			u.Subject, s.Ago(u.CreateTime))
	}
	return term.View{Table: t}
}

func userList(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List users", Args: cobra.NoArgs,
		Example: "  csm user list\n  csm user list -o wide"}
	return a.Run(c, func(s *cli.Session, _ []string) error { return cli.PrintItems(s, op.ListUsers(), 0, usersView) })
}

func userView(s *cli.Session, u api.User) term.View {
	var p term.Pairs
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
		p.Add("password", "%s", cli.YesNo(u.HasPassword))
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
	p.Add("local groups", "%s", strings.Join(u.LocalGroups, "; "))
	for _, b := range u.GroupRoles {
		p.Add("role", "%s on %s, through %s", resource.Last(b.Role), b.Scope, b.Subject)
	}
	p.Add("last login", "%s", agoOrNever(s, u.LastLoginTime))
	p.Add("same person", "%s", strings.Join(u.SamePerson, "; "))
	for _, credential := range u.Credentials {
		p.Add("made", "%s", credential)
	}
	for _, secret := range u.Secrets {
		p.Add("has seen", "%s\nrun: %s", secret.Label, secret.Command)
	}
	return term.View{Pairs: p}
}

// changedUser says the message with the user's name, and shows the user.
func changedUser(message string) cli.Viewer[api.User] {
	return func(s *cli.Session, u api.User) term.View {
		s.Say(message, qualified(u.Source, u.Username))
		return usersView(s, []api.User{u})
	}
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
			body := api.CreateUserRequest{Username: args[0], DisplayName: displayName, Email: email,
				Password: password, Temporary: temporary}
			return cli.PrintSend(s, op.CreateUser(body), changedUser("created the user %s; `csm access grant` gives it a role"))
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
			body := api.SetUserPasswordRequest{Password: password, Temporary: temporary}
			return cli.PrintSend(s, op.SetUserPassword(name, body), changedUser("set the password of %s"))
		})
	})
}

func userAction(a *cli.App, verb string, request func(name string) op.Request[api.User], short, message string) *cobra.Command {
	c := &cobra.Command{Use: verb + " USER", Short: short, Example: "  csm user " + verb + " ada"}
	return onUser(a, c, func(s *cli.Session, name string) error {
		if verb == "reset-mfa" {
			return cli.PrintConfirmed(s, request(name), changedUser(message))
		}
		return cli.PrintSend(s, request(name), changedUser(message))
	})
}

// userDisable asks for no confirmation, because it is the first step after a theft.
func userDisable(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "disable USER", Short: "Disable a user, and stop all that acts for the user",
		Long: "This also ends the client certificate of that name, linked accounts, API keys, database logins, and the person's links and join tokens.\n" +
			"What the person set up keeps working. csm lists the secrets that she has seen, and how to replace them; --dry-run shows it all first.",
		Example: "  csm user disable ada --dry-run\n  csm user disable ada"}
	onlyThisAccount := c.Flags().Bool("only-this-account", false, "end only this user's sessions and API keys, because the person stays")
	return onUser(a, c, func(s *cli.Session, name string) error {
		send := cli.PrintSend[api.User]
		if s.DryRun || s.Plan != "" {
			send = cli.PrintConfirmed[api.User]
		}
		request := op.DisableUser(name)
		if *onlyThisAccount {
			request = op.DisableAccountUser(name)
		}

		return send(s, request, func(s *cli.Session, u api.User) term.View {
			view := changedUser("disabled %s")(s, u)
			for _, account := range u.SamePerson {
				if slices.Contains(u.EndedAccounts, account) {
					s.Say("ended: the same person's account %s", account)
				} else {
					s.Say("not changed: the same person's account %s", account)
				}
			}
			for _, credential := range u.Credentials {
				s.Say("keeps working: %s", credential)
			}
			for _, secret := range u.Secrets {
				s.Say("has seen: %s; run `%s`", secret.Label, secret.Command)
			}
			return view
		})
	})
}

func userDelete(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "delete USER", Short: "Delete a user with all sessions, API keys and roles",
		Example: "  csm user delete ada",
		Long: "The person's other accounts end as with `csm user disable`.\n" +
			"A user of a directory can log in again afterwards. To keep such a user out, use `csm user disable`."}
	return onUser(a, c, func(s *cli.Session, name string) error {
		return cli.SayConfirmed(s, op.DeleteUser(name), "deleted %s", name)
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
		r := op.CreateLoginLink(name, api.CreateLoginLinkRequest{TTL: ttl.String()})
		return cli.PrintSend(s, r, func(s *cli.Session, link api.LoginLink) term.View {
			s.Say("this link works once, until %s", s.At(link.ExpireTime))
			return term.View{Text: link.URL + "\n", Name: func(any) string { return link.URL }}
		})
	})
}

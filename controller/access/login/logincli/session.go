package logincli

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Session returns the `csm session` command.
func Session(a *cli.App) *cobra.Command {
	return cli.Group("session", "Open sessions, and the keys that sign their tokens", sessionList(a), sessionRevoke(a),
		keyList(a), keyRotate(a))
}

// owner selects whose sessions or API keys a list shows.
type owner struct {
	user string
	all  bool
}

func (o *owner) addFlags(c *cobra.Command) {
	c.Flags().StringVar(&o.user, "user", "", "list those of this user")
	c.Flags().BoolVar(&o.all, "all", false, "list those of all users (the default without a login)")
	c.MarkFlagsMutuallyExclusive("user", "all")
}

// in calls do with the parent of the selected collection.
func (o *owner) in(s *cli.Session, do func(parent string) error) error {
	switch {
	case o.user != "":
		return forUser(o.user, do)
	case o.all || !s.HasSession():
		return do("system")
	}
	return do("account")
}

// ownOrAny tries a change on the caller's own account, which needs no permission, and then on the system.
func ownOrAny(s *cli.Session, do func(parent string) error) error {
	if !s.HasSession() {
		return do("system")
	}
	notOwn := do("account")
	if !fault.Is(notOwn, fault.NotFound) {
		return notOwn
	}
	if err := do("system"); !fault.HasReason(err, "not-allowed") {
		return err
	}
	return notOwn
}

func sessionList(a *cli.App) *cobra.Command {
	var o owner
	c := &cobra.Command{Use: "list", Short: "List your sessions, or those of other users", Args: cobra.NoArgs,
		Example: "  csm session list\n  csm session list --user ada\n  csm session list --all"}
	o.addFlags(c)
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return o.in(s, func(parent string) error {
			items, raws, doc, err := cli.List[struct {
				Name, Subject, Method, Address, UserAgent string
				MFA, Current                              bool
				CreateTime, RefreshTime, ExpireTime       time.Time
			}](s, parent+"/sessions", nil, 0)
			if err != nil {
				return err
			}
			t := &ui.Table{Columns: []ui.Column{{Name: "SESSION"}, {Name: "USER"}, {Name: "METHOD"}, {Name: "MFA"},
				{Name: "ADDRESS"},
				{Name: "LOGIN"}, {Name: "REFRESHED"}, {Name: "CURRENT"}, {Name: "EXPIRES", Wide: true}, {Name: "CLIENT", Wide: true}}}
			for _, x := range items {
				t.Add(resource.Last(x.Name), strings.TrimPrefix(x.Subject, "user:"), x.Method, yesNo(x.MFA), x.Address,
					s.Ago(x.CreateTime), s.Ago(x.RefreshTime), map[bool]string{true: "*"}[x.Current], s.At(x.ExpireTime), x.UserAgent)
			}
			return s.Print(ui.View{Object: doc, Items: raws, Table: t})
		})
	})
}

func sessionRevoke(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "revoke SESSION", Short: "End a session on all controllers", Args: cobra.ExactArgs(1),
		Long: "To end all sessions of a user, use `csm user logout`.", Example: "  csm session revoke 4xq7tm2kd5hvw3yzr6bnc4fj7a"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		return done(s, ownOrAny(s, func(parent string) error {
			_, err := s.Post(parent+"/sessions/"+resource.Last(args[0])+":revoke", nil)
			return err
		}), "ended the session")
	})
}

func keyList(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "keys", Short: "List the keys that sign access tokens", Args: cobra.NoArgs,
		Example: "  csm session keys",
		Long:    "The first login creates the first key. The leader replaces it every 30 days."}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		items, raws, doc, err := cli.List[struct {
			Name, State            string
			CreateTime, RetireTime time.Time
		}](s, "system/signingKeys", nil, 0)
		if err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: "KEY"}, {Name: "STATE"}, {Name: "CREATED"}, {Name: "ACCEPTED UNTIL"}}}
		for _, k := range items {
			until := ""
			if !k.RetireTime.IsZero() {
				until = s.At(k.RetireTime)
			}
			t.Add(resource.Last(k.Name), k.State, s.Ago(k.CreateTime), until)
		}
		return s.Print(ui.View{Object: doc, Items: raws, Table: t})
	})
}

func keyRotate(a *cli.App) *cobra.Command {
	var revoke bool
	c := &cobra.Command{Use: "rotate-key", Short: "Replace the key that signs access tokens", Args: cobra.NoArgs,
		Long:    "Open sessions move to the new key when they refresh. Use --revoke if the old key may be in the wrong hands.",
		Example: "  csm session rotate-key\n  csm session rotate-key --revoke"}
	c.Flags().BoolVar(&revoke, "revoke", false, "stop accepting the old keys at once, which ends the sessions of all users")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if revoke {
			_, err := s.PostConfirmed("system/signingKeys:revoke", nil)
			return done(s, err, "replaced the signing key and ended all sessions")
		}
		_, err := s.Post("system/signingKeys:rotate", nil)
		return done(s, err, "replaced the signing key")
	})
}

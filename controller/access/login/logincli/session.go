package logincli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Session returns the `csm user session` command.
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

// listOf returns the request that o selects.
func listOf[R any](s *cli.Session, o owner, own func() R, ofUser func(name string) R, all func() R) R {
	switch {
	case o.user != "":
		return ofUser(userName(o.user))
	case o.all || !s.HasSession():
		return all()
	}
	return own()
}

// ownOrAny tries a change on the caller's own account, which needs no permission, and then on the system.
func ownOrAny(s *cli.Session, own, system op.Request[op.Empty]) error {
	if !s.HasSession() {
		_, _, err := cli.Send(s, system)
		return err
	}
	_, _, notOwn := cli.Send(s, own)
	if !fault.Is(notOwn, fault.NotFound) {
		return notOwn
	}
	if _, _, err := cli.Send(s, system); !fault.HasReason(err, "not-allowed") {
		return err
	}
	return notOwn
}

func sessionList(a *cli.App) *cobra.Command {
	var o owner
	c := &cobra.Command{Use: "list", Short: "List your sessions, or those of other users", Args: cobra.NoArgs,
		Example: "  csm user session list\n  csm user session list --user ada\n  csm user session list --all"}
	o.addFlags(c)
	columns := []term.Column{{Name: "SESSION"}, {Name: "USER"}, {Name: "METHOD"}, {Name: "MFA"}, {Name: "ADDRESS"},
		{Name: "LOGIN"}, {Name: "REFRESHED"}, {Name: "CURRENT"}, {Name: "EXPIRES", Wide: true}, {Name: "CLIENT", Wide: true}}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		r := listOf(s, o, op.ListOwnSessions, op.ListUserSessions, op.ListSessions)
		return asTyped(o.user, cli.PrintList(s, r, columns, func(x api.Session) []string {
			return []string{resource.Last(x.Name), strings.TrimPrefix(x.Subject, "user:"), x.Method, cli.YesNo(x.MFA), x.Address,
				s.Ago(x.CreateTime), s.Ago(x.RefreshTime), map[bool]string{true: "*"}[x.Current], s.At(x.ExpireTime), x.UserAgent}
		}))
	})
}

func sessionRevoke(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "revoke SESSION", Short: "End a session on all controllers", Args: cobra.ExactArgs(1),
		Long: "To end all sessions of a user, use `csm user logout`.", Example: "  csm user session revoke 4xq7tm2kd5hvw3yzr6bnc4fj7a"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		id := resource.Last(args[0])
		err := ownOrAny(s, op.RevokeOwnSession("account/sessions/"+id), op.RevokeSession("system/sessions/"+id))
		return done(s, err, "ended the session")
	})
}

func keyList(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "keys", Short: "List the keys that sign access tokens", Args: cobra.NoArgs,
		Example: "  csm user session keys",
		Long:    "The leader creates the key, and replaces it every 30 days."}
	columns := []term.Column{{Name: "KEY"}, {Name: "STATE"}, {Name: "CREATED"}, {Name: "ACCEPTED UNTIL"}}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintList(s, op.ListSigningKeys(), columns, func(k api.SigningKey) []string {
			return []string{resource.Last(k.Name), k.State, s.Ago(k.CreateTime), s.At(k.RetireTime)}
		})
	})
}

func keyRotate(a *cli.App) *cobra.Command {
	var revoke bool
	c := &cobra.Command{Use: "rotate-key", Short: "Replace the key that signs access tokens", Args: cobra.NoArgs,
		Long:    "Open sessions move to the new key when they refresh. Use --revoke if the old key may be in the wrong hands.",
		Example: "  csm user session rotate-key\n  csm user session rotate-key --revoke"}
	c.Flags().BoolVar(&revoke, "revoke", false, "stop accepting the old keys at once, which ends the sessions of all users")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if revoke {
			return cli.SayConfirmed(s, op.RevokeSigningKeys(), "replaced the signing key and ended all sessions")
		}
		return cli.SaySend(s, op.RotateSigningKeys(), "replaced the signing key")
	})
}

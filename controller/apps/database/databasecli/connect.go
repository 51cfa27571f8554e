package databasecli

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/access/login/logincli"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/securingcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func connect(a *cli.App) *cobra.Command {
	var b api.DatabaseSetup
	c := &cobra.Command{Use: "connect", Short: "Create the logins of controllers and agents on a cluster", Args: cobra.NoArgs,
		Long: "The command asks for a superuser's password. A controller uses it once and stores nothing of it. The new roles are no\n" +
			"superusers. If you redirect the output, csm prints the CQL for a superuser instead. Repeating the command is safe.",
		Example: "  csm db connect -c prod-eu --superuser admin\n  csm db connect -c prod-eu --keyspace shop > setup.cql"}
	f := c.Flags()
	f.StringVar(&b.Superuser, "superuser", "", "existing role that creates CSM's roles (default: cassandra, or the one that replaced it)")
	fromStdin := f.Bool("password-stdin", false, "read the superuser's password from stdin")
	f.StringSliceVar(&b.Keyspaces, "keyspace", nil, "keyspaces to which CSM may give access, or * (default with a password: the present ones)")
	f.StringVar(&b.Role, "role", "", "new Cassandra role for the controllers (default: csm)")
	f.StringVar(&b.Authority, "ca", "", "CA that signs their client certificate (default: the cluster's)")
	f.BoolVar(&b.NewPassword, "new-password", false, "replace the passwords of CSM's roles")
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) (err error) {
		b.Authority = resource.Last(b.Authority)
		explicit := *fromStdin || b.Superuser != ""
		if !explicit && !(term.Terminal(s.In) && term.Terminal(s.Out)) {
			return printSetup(s, cluster, b)
		}
		if b.Superuser == "" { // a caller who may not read migrations gets the default
			all, _, _, _ := cli.List(s, op.ListMigrations(cluster), 0)
			b.Superuser = securingcli.NewSuperuser(all)
		}
		if b.Password, err = logincli.AskPassword(s, "Password of the superuser "+cmp.Or(b.Superuser, "cassandra"), *fromStdin); err == nil {
			err = setUp(s, cluster, b)
		}
		if !explicit && (fault.HasReason(err, "no-input") || fault.HasReason(err, "no-password-login")) {
			s.Say("%s", fault.From(err).Message)
			return printSetup(s, cluster, b)
		}
		return err
	})
}

func setUp(s *cli.Session, cluster string, b api.DatabaseSetup) error {
	d, raw, err := cli.Send(s, op.SetUpDatabase(cluster, b))
	if err != nil || s.DryRun {
		return err
	}
	_, _, _ = cli.Send(s, op.AskClusterHealth(cluster)) // otherwise the agents get their login within the hour
	if len(d.Keyspaces) > 0 {
		s.Say("CSM may now give access to: %s", strings.Join(d.Keyspaces, ", "))
	}
	if !d.HasSuperuser {
		s.Say("to add a keyspace later, repeat this command with --keyspace")
	}
	if err := s.PrintRaw(raw, databaseView(s, d)); err != nil || d.State == "ready" {
		return err
	}
	return errDiffers
}

func printSetup(s *cli.Session, cluster string, b api.DatabaseSetup) error {
	body := api.DatabaseLogin{Role: b.Role, Authority: b.Authority, NewPassword: b.NewPassword, Keyspaces: b.Keyspaces}
	return cli.PrintSend(s, op.ConnectDatabase(cluster, body), func(s *cli.Session, d api.Database) term.View {
		if len(d.Setup) == 0 {
			s.Say("the cluster runs with AllowAllAuthenticator, so it has no roles to manage")
			return term.View{Text: "\n"}
		}
		if b.NewPassword {
			s.Say("warning: these statements give %q a password that no person knows; CSM cannot log in until they have run", d.Role)
		} else if b.Role != "" || d.Login == "" {
			s.Say("warning: CSM will log in as %q; do not run these statements if that role exists for another purpose", d.Role)
		}
		s.Say("run these statements as a superuser, then `csm db check -c %s`", resource.Last(cluster))
		return term.View{Text: strings.Join(d.Setup, ";\n") + ";\n"}
	})
}

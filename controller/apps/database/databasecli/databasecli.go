// Package databasecli is `csm db`: roles as code, temporary access and access reviews.
package databasecli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/securingcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command returns the `csm db` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("db", "Give applications and people access to Cassandra, and review it",
		connect(a), grant(a), revoke(a), shell(a), observe(a), securingcli.ChangePasswords(a),
		who(a), status(a), check(a), accept(a), export(a), plan(a), apply(a), listRoles(a), access(a), review(a), disconnect(a))
}

// inCluster sets c to call do with the full name of the cluster that -c or the context names.
func inCluster(a *cli.App, c *cobra.Command, do func(s *cli.Session, cluster string, args []string) error) *cobra.Command {
	return a.Run(c, func(s *cli.Session, args []string) error {
		cluster, err := s.ClusterName("")
		if err != nil {
			return err
		}
		return do(s, cluster, args)
	})
}

func status(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "status", Short: "Show what the latest survey found on a cluster", Args: cobra.NoArgs,
		Long: "The leader surveys each connected cluster every 30 seconds.", Example: "  csm db status -c prod-eu"}
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		return cli.PrintGet(s, op.GetDatabase(cluster), databaseView)
	})
}

func accept(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "accept ROLE...", Short: "Accept superusers and other logins that CSM does not know", Args: cobra.MinimumNArgs(1),
		Long: "`csm db status` lists them. They keep their access either way; drop those that you do not know.\n" +
			"If you have dropped CSM's superuser on purpose, its name accepts that.",
		Example: "  csm db accept reporting -c prod-eu"}
	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) error {
		return cli.PrintSend(s, op.ConfirmDatabaseLogins(cluster, api.ConfirmedLogins{Roles: args}), databaseView)
	})
}

func check(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "check", Short: "Survey a cluster and read its directory groups now", Args: cobra.NoArgs,
		Long: "Exits with 10 if it finds drift or another problem.", Example: "  csm db check -c prod-eu"}
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		d, raw, err := cli.Send(s, op.CheckDatabase(cluster))
		if err != nil || s.DryRun {
			return err
		}
		isProblem := func(c api.Condition) bool { return c.Severity != "info" && !c.Advice }
		if err := s.PrintRaw(raw, databaseView(s, d)); err != nil || !slices.ContainsFunc(d.Conditions, isProblem) {
			return err
		}
		return errDiffers
	})
}

func databaseView(_ *cli.Session, d api.Database) term.View {
	var p term.Pairs
	p.Add("State", "%s", d.State)
	p.Add("CSM's role", "%s", d.Role)
	if d.HasSuperuser {
		p.Add("CSM's superuser", "%s_superuser", d.Role)
	}
	p.Add("Clients log in by", "%s", cmp.Or(d.Login, "unknown"))
	if d.EndsWithinSeconds > 0 {
		p.Add("Caches", "%gs", d.EndsWithinSeconds)
	}
	p.Add("Roles", "%d active (%d drifted), %d pending, %d ending", d.Roles.Active, d.Roles.Drifted, d.Roles.Pending, d.Roles.Ending)
	for _, l := range d.UnknownLogins {
		p.Add("Unknown login", "%s", l.Role)
	}
	for _, c := range d.Conditions {
		p.Add(c.Type, "%s", strings.TrimSuffix(c.Message+"; "+c.Remedy, "; "))
	}
	return term.View{Pairs: p}
}

func disconnect(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "disconnect", Short: "Stop managing the roles of a cluster", Args: cobra.NoArgs,
		Long:    "The roles stay on the cluster and keep their access. CSM can then no longer end any of them.",
		Example: "  csm db disconnect -c prod-eu --dry-run"}
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		return cli.SayConfirmed(s, op.DisconnectDatabase(cluster), "disconnected; a superuser can now drop CSM's role")
	})
}

// errDiffers ends a command that has printed its findings.
var errDiffers = term.Exit(fault.ExitCode(fault.New(fault.Differs, "differs", "")))

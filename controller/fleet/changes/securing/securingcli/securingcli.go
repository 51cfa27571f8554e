// Package securingcli is `csm migration`.
package securingcli

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout/rolloutcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command is the noun migration.
func Command(a *cli.App) *cobra.Command {
	c := cli.Group("migration", "Take a running cluster from plaintext to mutual TLS, and back", planCommand(a), startCommand(a),
		statusCommand(a), listCommand(a), resumeCommand(a),
		verbCommand(a, "pause", "Let no further node restart", "  csm migration pause -c prod-eu --reason 'pager went off'",
			op.PauseMigration),
		rollbackCommand(a),
		verbCommand(a, "abort", "End a migration and leave each node as it is", "  csm migration abort -c prod-eu --reason 'new plan'",
			op.AbortMigration))
	c.Example = "  csm migration plan -c prod-eu\n  csm migration start -c prod-eu --plan HASH --reason 'change 4711' --wait"
	return c
}

func statusCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "status [MIGRATION]", Short: "Show a migration's passes and nodes, and what it waits for", Args: cobra.MaximumNArgs(1),
		Long:    "Without a name the command shows the newest migration of the cluster. With --wait it follows it (exit codes: csm migration start).",
		Example: "  csm migration status -c prod-eu --wait\n  csm migration status -c prod-eu -o json | jq '.awaits'"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		m, raw, err := find(s, args)
		if err != nil {
			return err
		}
		return show(s, m, raw, "")
	})
}

func listCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the migrations of a cluster, or of all", Args: cobra.NoArgs, Example: "  csm migration list"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		columns := []term.Column{{Name: "MIGRATION"}, {Name: "CLUSTER"}, {Name: "STATE", Style: cli.StateStyle},
			{Name: "BEGAN"}, {Name: "NOTE"}}
		return cli.PrintList(s, op.ListMigrations(s.ClusterOrAll()), columns, func(m api.Migration) []string {
			return []string{resource.Last(m.Name), resource.Last(m.Cluster), m.State, s.Ago(m.CreateTime), m.Note}
		})
	})
}

func resumeCommand(a *cli.App) *cobra.Command {
	var clients, nodes []string
	var quiet string
	c := verbCommand(a, "resume", "Let a migration go on, allow clients, or restart a node once more",
		"  csm migration resume -c prod-eu --reason 'hook is fixed'\n"+
			"  csm migration resume -c prod-eu --allow-client 10.1.2.3 --reason 'retired job'\n"+
			"  csm migration resume -c prod-eu --restart n3 --reason 'plaintext link'",
		func(name string, c api.MigrationControl) op.Request[api.Migration] {
			return op.ResumeMigration(name, api.MigrationResume{Reason: c.Reason, AllowClients: clients, Restart: nodes, Quiet: quiet})
		})
	c.Flags().StringSliceVar(&clients, "allow-client", []string{}, "address or network of clients that do not block the next pass, all, or medusa")
	c.Flags().StringVar(&quiet, "quiet-period", "", "shorten the present quiet period and all later ones to this")
	c.Flags().StringSliceVar(&nodes, "restart", []string{}, "restart this node once more, so that its links are dialled again")
	return c
}

type control = func(name string, body api.MigrationControl) op.Request[api.Migration]

// verbCommand builds a command that controls a migration.
func verbCommand(a *cli.App, verb, summary, example string, request control) *cobra.Command {
	c := &cobra.Command{Use: verb + " [MIGRATION]", Short: summary, Args: cobra.MaximumNArgs(1), Example: example,
		Long: "Without a name the command uses the newest migration of the cluster."}
	return a.Run(c, func(s *cli.Session, args []string) error { return sendVerb(s, args, verb, request) })
}

func sendVerb(s *cli.Session, args []string, verb string, request control) error {
	if err := s.NeedReason(); err != nil {
		return err
	}
	m, _, err := find(s, args)
	if err != nil {
		return err
	}

	m, raw, err := rolloutcli.SendVerb(s, verb, request(m.Name, api.MigrationControl{Reason: s.Reason}))
	if err != nil || s.DryRun {
		return err
	}
	return show(s, m, raw, verb)
}

// find reads the named migration, or the newest of the cluster.
func find(s *cli.Session, args []string) (m api.Migration, raw json.RawMessage, err error) {
	name := cli.First(args)
	if !strings.HasPrefix(name, "tenants/") {
		cluster, err := s.ClusterName("")
		if err != nil {
			return m, nil, err
		}
		if name, err = nameIn(s, cluster, name); err != nil {
			return m, nil, err
		}
	}
	return cli.Get(s, op.GetMigration(name))
}

func nameIn(s *cli.Session, cluster, id string) (string, error) {
	if id != "" {
		return cluster + "/migrations/" + id, nil
	}
	all, _, _, err := cli.List(s, op.ListMigrations(cluster), 0)
	if err != nil {
		return "", err
	}
	if len(all) == 0 {
		return "", fault.New(fault.NotFound, "no-migration", "%s has had no migration", resource.Last(cluster)).
			Do("plan one with `csm migration plan -c %s`", resource.Last(cluster))
	}
	return slices.MaxFunc(all, func(a, b api.Migration) int { return cmp.Compare(a.Revision, b.Revision) }).Name, nil
}

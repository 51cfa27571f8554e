package securingcli

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

func rollbackCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "rollback [MIGRATION]", Short: "Undo the passes in reverse order", Args: cobra.MaximumNArgs(1),
		Long: "Without a name the command uses the newest migration of the cluster.\n" +
			"With --all it undoes each of them, newest first, and waits for the end. After Ctrl-C, run it again.",
		Example: "  csm migration rollback -c prod-eu --reason 'latency' --wait\n  csm migration rollback -c dev --all --reason 'end of the trial'"}
	all := c.Flags().Bool("all", false, "undo every run that has changed the cluster's settings")

	return a.Run(c, func(s *cli.Session, args []string) error {
		switch {
		case !*all:
			return sendVerb(s, args, "rollback", op.BackMigration)
		case len(args) > 0:
			return fault.New(fault.Invalid, "usage", "--all takes no name of a migration").Do("name the cluster with -c")
		}
		return rollBackAll(s)
	})
}

func rollBackAll(s *cli.Session) error {
	if err := s.NeedReason(); err != nil {
		return err
	}
	cluster, err := s.ClusterName("")
	if err != nil {
		return err
	}
	if _, _, err := cli.Get(s, op.GetCluster(cluster)); err != nil { // a mistyped name has no runs either
		return err
	}

	runs, _, _, err := cli.List(s, op.ListMigrations(cluster), 0)
	if err != nil {
		return err
	}
	runs = slices.DeleteFunc(runs, func(m api.Migration) bool { return m.State == "rolled-back" || !changesSettings(m) })
	slices.SortFunc(runs, func(a, b api.Migration) int { return b.CreateTime.Compare(a.CreateTime) })
	if len(runs) == 0 {
		s.Say("%s has no run to undo", resource.Last(cluster))
		return nil
	}

	if err := s.Confirm(undoing(cluster, runs, restartOutage(s, cluster))); err != nil || s.DryRun {
		return err
	}

	var m api.Migration
	var raw json.RawMessage
	for i := range runs {
		m = runs[i]
		if raw, err = undo(s, &m); err == nil && m.State == "rolled-back" {
			continue
		}

		if older := len(runs) - 1 - i; older > 0 {
			s.Say("warning: older runs that stay in force until you run this command again: %d", older)
		}
		if err != nil {
			return err
		}
		return outcome(s, m, raw)
	}

	s.Say("All runs are undone. If that has ended the logins and CSM keeps running, run `csm db disconnect -c %s`.", resource.Last(cluster))
	return outcome(s, m, raw)
}

func changesSettings(m api.Migration) bool {
	return m.Goal != "restart" && slices.ContainsFunc(m.Passes, func(p api.MigrationPass) bool { return p.Number > 0 })
}

// assumedRestart is the time that the plans of migrations allow for one node.
const assumedRestart = 2 * time.Minute

// restartOutage says what one rolling restart costs now. A rollback must stay possible if the controller cannot tell.
func restartOutage(s *cli.Session, cluster string) string {
	p, _, err := cli.Get(s, op.PlanMigration(cluster, api.MigrationBody{Goal: "restart"}))
	if err != nil || p.Impact == nil || len(p.Passes) == 0 {
		return "unknown, because CSM cannot plan a restart now"
	}
	return p.Impact.Outage
}

// undoing describes the rollback of these runs for the user's confirmation.
func undoing(cluster string, runs []api.Migration, outage string) cli.Change {
	c, restarts := cli.Change{Verb: "roll back", Name: cluster}, 0
	for _, m := range runs {
		restarts += len(m.Passes) * len(m.Nodes)
		c.Etag += m.Name + " "
		c.Effects = append(c.Effects, fmt.Sprintf("%s is undone; rolling restarts: up to %d", resource.Last(m.Name), len(m.Passes)))
	}

	c.Effects = append(c.Effects,
		fmt.Sprintf("time: up to %s, if a restart takes %s", duration.Short(time.Duration(restarts)*assumedRestart), duration.Short(assumedRestart)),
		"outage: "+outage,
		"the cluster ends with the settings that it had before, which may be plaintext without logins; the roles stay",
		"CSM no longer requires the protections that these runs turned on")
	return c
}

// undo sends a run back unless it is on its way, and follows it until it stops.
func undo(s *cli.Session, m *api.Migration) (raw json.RawMessage, err error) {
	if !m.Back || m.State == "aborted" {
		*m, raw, err = cli.Send(s, op.BackMigration(m.Name, api.MigrationControl{Reason: s.Reason}))
		if err != nil {
			return nil, err
		}
	}

	s.Say("undoing %s", resource.Last(m.Name))
	again := commandFor(*m, "rollback") + " " + shell.Join("--all", "--reason", s.Reason)
	err = follow(s, m, &raw, again, noTask, &destination{})
	return raw, err
}

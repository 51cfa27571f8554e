package systemcli

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/ops/upgrade"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/supported"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// Upgrade returns the `csm system plan-upgrade` command.
func Upgrade(a *cli.App) *cobra.Command {
	var version string
	c := &cobra.Command{Use: "plan-upgrade", Short: "Show the steps of an upgrade for this system, and how far it is",
		Args: cobra.NoArgs,
		Long: "Reads the versions, leader, lag, clocks, disks and backups of the running system, and prints the steps\n" +
			"with their commands, the leader last. It changes nothing: run it again after each step. Exit code 0 when\n" +
			"the next step can be done, 10 when something should be corrected first.",
		Example: "  csm system plan-upgrade\n" +
			"  csm system plan-upgrade --release v1.3.0\n" +
			"  csm system plan-upgrade -o json | jq '.steps[] | select(.state==\"now\")'"}
	c.Flags().StringVar(&version, "release", "",
		"release to be installed; default: that of csm, or a newer one that a controller runs")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		p, raw, err := readPlanFor(s, cli.Pick(version, term.Version))
		if err != nil {
			return err
		}
		if raw, err = addTooOldAgents(s, &p, raw); err != nil {
			return err
		}
		if err := s.Print(term.View{Object: raw, Prose: true, Text: planText(p, s.Now())}); err != nil {
			return err
		}
		if len(p.Findings) > 0 {
			return fault.New(fault.Differs, "findings", "")
		}
		return nil
	})
}

func getUpgrade(version string) op.Request[upgrade.UpgradePlan] {
	return op.As[upgrade.UpgradePlan](op.GetUpgrade(op.GetUpgradeQuery{Version: version}))
}

var planStates = map[string]string{
	upgrade.Ready:      "no upgrade is under way; these are the steps of the next one",
	upgrade.Rolling:    "an upgrade is under way",
	upgrade.Waiting:    "every controller runs the new release; the upgrade waits to be finalized",
	upgrade.Finalizing: "the upgrade is being finalized: the schema of the state changes",
}

func planText(p upgrade.UpgradePlan, now time.Time) string {
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintln(&b, term.OneLine(fmt.Sprintf(format, args...))) }
	since := ""
	if !p.Since.IsZero() {
		since = ", since " + duration.Short(max(now.Sub(p.Since), 0))
	}
	switch {
	case p.Complete():
		line("the upgrade to %s is complete; to plan the next one, upgrade csm or use --release", p.Version)
	case p.OnlyAgentsRemain():
		line("the controllers are upgraded; the agents remain")
	default:
		line("%s%s", cli.Pick(planStates[p.State], p.State), since)
	}
	for _, f := range p.Findings {
		line("mend first: %s; next: %s", f.Message, f.Remedy)
	}
	fmt.Fprintln(&b)
	for i, s := range p.Steps {
		line("%d. %-5s %s", i+1, s.State, s.Title)
		if s.State == upgrade.Done {
			continue
		}
		if s.Controller != "" {
			fmt.Fprintf(&b, "         on %s:\n", term.OneLine(s.Controller))
		}
		for _, c := range s.Commands {
			fmt.Fprintf(&b, "         %s\n", term.OneLine(c))
		}
		if s.Wait != "" {
			fmt.Fprintf(&b, "         wait %s\n", term.OneLine(s.Wait))
		}
	}
	for i, e := range p.Effects() {
		if i == 0 {
			fmt.Fprint(&b, "\nFinalizing the upgrade:\n")
		}
		fmt.Fprintf(&b, "  - %s\n", term.OneLine(e))
	}
	return b.String()
}

func systemFinalize(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "finalize-upgrade", Short: "Enable a new release's features, once every controller runs it",
		Args: cobra.NoArgs,
		Long: "Until then you can go back to " + supported.Oldest + ". Refused while a controller runs the old release or does\n" +
			"not answer. The controllers change the schema of their state while requests go on; with --wait the command\n" +
			"returns after that. --dry-run shows what it enables and costs. Repeating it changes nothing.",
		Example: "  csm system finalize-upgrade --reason 'v1.3 stays' --dry-run\n" +
			"  csm system finalize-upgrade --reason 'v1.3 stays' --plan HASH --wait"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		p, _, err := cli.Get(s, getUpgrade(""))
		if err != nil {
			return err
		}
		send := cli.SendConfirmed[api.UpgradePlan]
		if p.State == upgrade.Ready || p.State == upgrade.Finalizing { // the request changes nothing
			send = cli.Send[api.UpgradePlan]
		}
		after, raw, err := send(s, op.FinalizeUpgrade(api.FinalizeUpgradeRequest{Reason: s.Reason}))
		if err != nil {
			return err
		}
		if s.DryRun {
			return s.Print(term.View{Object: raw})
		}
		if nothingFinalized(p.State, after.State) {
			return s.Print(term.View{Object: raw, Text: "nothing was changed: the schema of the running controllers is finalized already; " +
				"`csm system plan-upgrade` shows what remains\n"})
		}
		if s.Wait {
			if after, raw, err = awaitFinalized(s); err != nil {
				return err
			}
		}
		text := "the upgrade is finalized\n"
		if after.State != upgrade.Ready {
			text = "the upgrade is being finalized; `csm system plan-upgrade` shows how far it is\n"
		}
		return s.Print(term.View{Object: raw, Text: text})
	})
}

// nothingFinalized reports whether an accepted request found no schema change, from the plan's states around it. That
// happens before the first controller is upgraded, and in an upgrade to a release with the same schema.
func nothingFinalized(before, after string) bool {
	return before == after && (after == upgrade.Ready || after == upgrade.Rolling)
}

// awaitFinalized waits until all schema changes are in force.
func awaitFinalized(s *cli.Session) (api.UpgradePlan, json.RawMessage, error) {
	ctx, stop := s.WaitContext()
	defer stop()
	for {
		p, raw, err := cli.Get(s, op.GetUpgrade(op.GetUpgradeQuery{}))
		if err != nil || p.State == upgrade.Ready {
			return p, raw, err
		}
		if err := cli.NextPoll(ctx, "finalizing", "csm system plan-upgrade"); err != nil {
			return p, nil, err
		}
	}
}

package backupcli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func review(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "review", Short: "Show what differs after a restore, and what CSM would do next", Args: cobra.NoArgs,
		Long:    "With --wait-agents the command first waits until all agents have reconnected. When --timeout ends, it shows what is known.",
		Example: "  csm backup review\n  csm backup review --wait-agents --timeout 5m"}
	wait := c.Flags().Bool("wait-agents", false, "wait until all agents have reconnected")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		r, raw, err := cli.Get(s, op.GetRestore())
		if err != nil {
			return err
		}

		if *wait {
			if _, err := cli.Await(s, op.GetRestore(), &r, &raw, func() string { return awaitedAgents(r) }); err != nil {
				return err
			}
		}
		return s.Print(term.View{Object: raw, Prose: true, Text: reportText(r)})
	})
}

func awaitedAgents(r api.RestoreReport) string {
	if r.Disconnected == 0 {
		return ""
	}
	return fmt.Sprintf("agents to reconnect: %d left", r.Disconnected)
}

func resume(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "resume", Short: "Let a restored system continue its work", Args: cobra.NoArgs,
		Long:    "Does what `csm backup review` announces. Run it again for nodes that were not connected the first time.",
		Example: "  csm backup resume --dry-run\n  csm backup resume --plan HASH"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		_, raw, err := cli.SendConfirmed(s, op.ResumeRestore())
		if err != nil || s.DryRun {
			return err
		}
		return s.Print(term.View{Object: raw, Text: "the system has resumed its work\n"})
	})
}

func reportText(r api.RestoreReport) string {
	if r.State == "none" {
		return "this system was not restored\n"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s: restored from %s at %s\n", r.State, term.OneLine(r.Source), r.RestoreTime.Format("2006-01-02 15:04 MST"))
	findings := func(title string, list []api.RestoreFinding) {
		fmt.Fprintf(&b, "\n%s:\n", title)
		for _, f := range list {
			fmt.Fprintf(&b, "  %-7s %s\n          next: %s\n", f.Severity, term.OneLine(f.Message), term.OneLine(f.Next))
		}
		if len(list) == 0 {
			b.WriteString("  none found\n")
		}
	}
	findings("Access that ended after the backup", r.EndedAccess)
	findings("Differences from the backup", r.Differences)
	if r.State != "resumed" {
		findings("Unfinished in the backup", r.Unfinished)
		fmt.Fprintf(&b, "\nWork that waits:\n  %s\n", strings.Join(r.Waiting, "; "))
	}
	fmt.Fprintf(&b, "\nCSM cannot see these lost changes. Repeat them:\n  %s\n", strings.Join(r.Repeat, "\n  "))
	if r.State == "held" {
		b.WriteString("\nThen run: csm backup resume --dry-run\n")
	}
	return b.String()
}

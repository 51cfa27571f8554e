package systemcli

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Doctor returns the `csm doctor` command.
func Doctor(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "doctor", Short: "List problems, most serious first, each with the next command",
		Args: cobra.NoArgs,
		Long: "Checks every controller of the context, the quorum, CAs, nodes, freezes, clocks, policies and templates.\n" +
			"It changes nothing, and lists what it could not check. If the certificate of a running node is about to\n" +
			"expire, the first line says: do NOT restart that node. Exit code 0 when there is no problem, 10 otherwise.\n" +
			"If no controller answers, run `csm-agent doctor` on a node.",
		Example: "  csm doctor\n  csm doctor -c prod-eu\n  csm doctor -o json | jq '.[] | select(.severity==\"critical\")'"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		e, err := examine(s, doctor.DefaultLimits)
		if err != nil {
			return err
		}
		findings := e.findings()
		for _, err := range e.missing {
			cause := fault.From(err)
			findings = append(findings, doctor.Finding{Severity: doctor.Warning, Code: "not-asked",
				Check: health.CheckControllers, Message: cause.Message, Next: cause.Remedy})
		}
		if err := printFindings(s, findings); err != nil {
			return err
		}
		if slices.ContainsFunc(findings, func(f doctor.Finding) bool { return f.Severity != doctor.Info }) {
			return fault.New(fault.Differs, "findings", "")
		}
		if len(findings) == 0 {
			s.Say("no problems found")
		}
		return nil
	})
}

func printFindings(s *cli.Session, findings []doctor.Finding) error {
	if s.Machine() {
		return s.Print(ui.View{Object: findings})
	}
	for _, f := range findings {
		text := ui.OneLine(findingText(f))
		if ui.Terminal(s.Out) {
			text = s.Readable(text)
		}
		fmt.Fprintf(s.Out, "%-8s %s\n", f.Severity, text)
		if f.Next != "" {
			fmt.Fprintf(s.Out, "         next: %s\n", ui.OneLine(f.Next))
		}
		if f.Runbook != "" {
			fmt.Fprintf(s.Out, "         read: %s\n", ui.OneLine(f.Runbook))
		}
	}
	return nil
}

func findingText(f doctor.Finding) string {
	if f.Subject == "" {
		return f.Message
	}
	return f.Subject + ": " + f.Message
}

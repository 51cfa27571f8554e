package systemcli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Doctor is the command doctor.
func Doctor(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "doctor", Short: "List problems, most serious first, each with the next command", Args: cobra.NoArgs,
		Long: "Checks every controller of the context, the quorum, CAs, nodes, freezes, clocks, policies and templates.\n" +
			"It changes nothing, and lists what it could not check.\n" +
			"If the certificate of a running node is about to expire, the first line says: do NOT restart that node.\n" +
			"Exit code 0 when there is no problem, 10 otherwise. If no controller answers, run `csm-agent doctor` on a node.",
		Example: "  csm doctor\n  csm doctor -c prod-eu\n  csm doctor -o json | jq '.[] | select(.severity==\"critical\")'"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		cluster := ""
		if s.Cluster != "" {
			var err error
			if cluster, err = s.ClusterName(""); err != nil {
				return err
			}
		}
		f := gather(s, cluster)
		if f.status != nil {
			f.gatherStoredRules(s)
		}
		findings := judge(f, defaultLimits)
		for _, err := range f.missing {
			findings = append(findings, found(warning, "not-asked", "", remedyOf(err), fault.From(err).Message))
		}
		return printFindings(s, findings)
	})
}

func printFindings(s *cli.Session, findings []finding) error {
	if s.Machine() {
		if err := s.Print(ui.View{Object: findings}); err != nil {
			return err
		}
	} else {
		for _, f := range findings {
			fmt.Fprintf(s.Out, "%-8s %s%s\n", f.Severity, ui.OneLine(subjectOf(f)), ui.OneLine(f.Message))
			if f.Next != "" {
				fmt.Fprintf(s.Out, "         next: %s\n", ui.OneLine(f.Next))
			}
			if f.Runbook != "" {
				fmt.Fprintf(s.Out, "         read: %s\n", f.Runbook)
			}
		}
	}
	for _, f := range findings {
		if f.Severity != info {
			return fault.New(fault.Differs, "findings", "")
		}
	}
	if len(findings) == 0 {
		s.Say("no problems found")
	}
	return nil
}

func subjectOf(f finding) string {
	if f.Subject == "" {
		return ""
	}
	return f.Subject + ": "
}

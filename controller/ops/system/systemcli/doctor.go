package systemcli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Doctor returns the `csm doctor` command.
func Doctor(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "doctor", Short: "List problems, most serious first, each with the next command",
		Args: cobra.NoArgs,
		Long: "Checks every controller of the context, the quorum, CAs, nodes, freezes, clocks, policies and templates.\n" +
			"It changes nothing, and lists what it could not check. If the certificate of a running node is about to\n" +
			"expire, the first line says: do NOT restart that node. It exits with 10 if it finds a warning or worse.\n" +
			"The verdict on a cluster's safety leaves the exit code alone; `csm check safety` fails on it.\n" +
			"A cause that many nodes share is one paragraph; -o wide lists each node.\n" +
			"Last, it lists what production still lacks, such as a channel. That changes no exit code.\n" +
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
		if len(findings) == 0 {
			s.Say("no problems found")
		}
		sayLacks(s, e.diagnosis.Lacks)

		if slices.ContainsFunc(findings, failsDoctor) {
			return fault.New(fault.Differs, "findings", "")
		}
		return nil
	})
}

// sayLacks uses standard error, because scripts take an empty output for "no problems".
func sayLacks(s *cli.Session, lacks []doctor.Finding) {
	if len(lacks) == 0 || s.Machine() {
		return
	}

	s.Say("\nProduction still lacks:")
	for _, f := range lacks {
		s.Say("  - %s\n    do:  %s", term.OneLine(f.Message), term.OneLine(f.Next))
	}
}

func failsDoctor(f doctor.Finding) bool {
	return f.Severity != doctor.Info && f.Check != health.CheckSafety
}

func printFindings(s *cli.Session, findings []doctor.Finding) error {
	if s.Machine() {
		return s.Print(term.View{Object: findings})
	}

	var shown []api.DoctorFinding
	for _, f := range findings {
		shown = append(shown, api.DoctorFinding{Severity: f.Severity, Code: f.Code, Type: f.Type, CausedBy: f.CausedBy,
			Resource: f.Resource, Subject: f.Subject, Message: f.Message, Headline: f.Headline, Next: f.Next, Runbook: f.Runbook})
	}

	if s.Format() != "table" {
		_, err := fmt.Fprint(s.Out, cli.FindingsText(shown))
		return err
	}
	return s.Print(term.View{Prose: true, Text: strings.Join(cli.CauseParagraphs(shown), "")})
}

func findingText(f doctor.Finding) string {
	if f.Subject == "" {
		return f.Message
	}
	return f.Subject + ": " + f.Message
}

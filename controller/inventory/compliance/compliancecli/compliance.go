// Package compliancecli is `csm compliance` and `csm compliance finding`.
package compliancecli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobscli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command returns the `csm compliance` command.
func Command(a *cli.App) *cobra.Command {
	return cli.Group("compliance", "Assessments against PCI DSS, SOC 2, NIST and others; findings",
		assess(a), status(a), attest(a), configure(a), resume(a), profile(a))
}

func assess(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "assess", Short: "Assess the tenant now and show the results", Args: cobra.NoArgs,
		Long: "The controllers also assess every tenant every five minutes.", Example: "  csm compliance assess"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		job, _, err := cli.Send(s, op.RunAssessment(s.TenantName()))
		if err != nil || s.DryRun {
			return err
		}
		if err := jobscli.Await(s, job.Name); err != nil {
			return err
		}
		return showStatus(s, nil)
	})
}

func status(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "status [PROFILE [CONTROL]]", Short: "Show the results of the profiles, of one profile, or of one control",
		Args: cobra.MaximumNArgs(2), Long: "A control shows its rules and their evidence. -o json prints the whole assessment.",
		Example: "  csm compliance status\n  csm compliance status pci-dss\n  csm compliance status pci-dss 4.2.1"}
	return withFailOn(a, c)
}

func showStatus(s *cli.Session, args []string) error {
	v, raw, err := cli.Get(s, op.GetAssessment(s.TenantName()))
	if err != nil {
		return err
	}
	return printStatus(s, v, raw, args)
}

func printStatus(s *cli.Session, v api.Assessment, raw json.RawMessage, args []string) error {
	if v.Time.IsZero() {
		return fault.New(fault.NotFound, "no-assessment", "the tenant has not been assessed yet").Do("run `csm compliance assess`")
	}
	view := term.View{Object: raw, Table: profileTable(v.Profiles), Note: fmt.Sprintf("Assessed %s. %s", s.Ago(v.Time), v.Disclaimer)}
	if len(args) == 0 {
		return s.Print(view)
	}
	p, err := pick("profile", args[0], v.Profiles, func(p api.ProfileResult) string { return p.ID })
	if err != nil {
		return err
	}
	view.Table, view.Note = controlTable(p.Controls), strings.TrimSpace(p.Note+"\n"+view.Note)
	if len(args) == 2 {
		c, err := pick("control", args[1], p.Controls, func(c api.ControlResult) string { return c.ID })
		if err != nil {
			return err
		}
		view.Table, view.Pairs = nil, evidence(s, c, v.Rules)
	}
	return s.Print(view)
}

func pick[T any](what, id string, all []T, idOf func(T) string) (none T, err error) {
	var ids []string
	for _, v := range all {
		if strings.EqualFold(idOf(v), id) {
			return v, nil
		}
		ids = append(ids, idOf(v))
	}
	return none, fault.New(fault.NotFound, "no-"+what, "the latest assessment has no %s %.64q", what, id).
		Do("use %s", strings.Join(ids, ", "))
}

func profileTable(all []api.ProfileResult) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "PROFILE"}, {Name: "TITLE"}, {Name: "RESULT"}, {Name: "MET", Right: true},
		{Name: "NOT MET", Right: true}, {Name: "UNKNOWN", Right: true}, {Name: "ENFORCED"}}}
	for _, p := range all {
		t.Add(p.ID, p.Title, p.Result, strconv.Itoa(p.Tally.Met), strconv.Itoa(p.Tally.NotMet), strconv.Itoa(p.Tally.Unknown),
			cli.YesNo(p.Enforced))
	}
	return t
}

func controlTable(all []api.ControlResult) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "CONTROL"}, {Name: "RESULT"}, {Name: "TITLE"}, {Name: "REASON"}}}
	for _, c := range all {
		t.Add(c.ID, c.Result, c.Title, shortReason(c))
	}
	return t
}

func configure(a *cli.App) *cobra.Command {
	var given api.ComplianceChoices
	c := &cobra.Command{Use: "settings", Short: "Show or change the enforced profiles and the automatic remedies", Args: cobra.NoArgs,
		Long: "Without flags, it shows the settings. A list replaces the previous one, and none empties it.",
		Example: "  csm compliance settings --enforce baseline,pci-dss --yes\n" +
			"  csm compliance settings --automatic renew --budget 10 --yes"}
	f := c.Flags()
	f.StringSliceVar(&given.Enforced, "enforce", nil, "built-in profiles whose rules raise findings (at first baseline)")
	f.StringSliceVar(&given.Automatic, "automatic", nil, "remedies that run without a person: renew, rollout, revoke (at first none)")
	f.IntVar(&given.Budget, "budget", 0, "automatic remediations in 24 hours, 1 to 100 (at first 5)")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		read := op.GetComplianceSettings(s.TenantName())
		if !f.Changed("enforce") && !f.Changed("automatic") && !f.Changed("budget") {
			return cli.PrintGet(s, read, settingsView)
		}
		old, etag, err := cli.GetForUpdate(s, read)
		if err != nil {
			return err
		}
		isNone := func(word string) bool { return word == "none" }
		return cli.PrintConfirmed(s, op.SetComplianceSettings(s.TenantName(), api.ComplianceChoices{
			Enforced:  cli.Given(s, "enforce", slices.DeleteFunc(given.Enforced, isNone), old.Enforced),
			Automatic: cli.Given(s, "automatic", slices.DeleteFunc(given.Automatic, isNone), old.Automatic),
			Budget:    cli.Given(s, "budget", given.Budget, old.Budget)}).With(op.IfMatch(etag)), settingsView)
	})
}

func resume(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "resume", Short: "Resume automatic remediation after a failure", Args: cobra.NoArgs,
		Example: "  csm compliance resume"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintSend(s, op.ResumeRemediation(s.TenantName()), settingsView)
	})
}

func settingsView(_ *cli.Session, v api.ComplianceSettings) term.View {
	var p term.Pairs
	p.Add("enforced", "%s", cmp.Or(strings.Join(v.Enforced, ", "), "none"))
	p.Add("automatic", "%s", cmp.Or(strings.Join(v.Automatic, ", "), "none"))
	p.Add("budget", "%d in 24 hours", v.Budget)
	if v.NeedsApproval {
		p.Add("approval", "each remediation needs a second person, so none runs automatically")
	}
	if v.StoppedBy != "" {
		p.Add("stopped", "%s failed; continue with `csm compliance resume`", resource.Last(v.StoppedBy))
	}
	return term.View{Pairs: p}
}

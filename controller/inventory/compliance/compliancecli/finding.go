package compliancecli

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// FindingCommand returns the `csm compliance finding` command.
func FindingCommand(a *cli.App) *cobra.Command {
	get := a.Run(&cobra.Command{Use: "get FINDING", Short: "Show a finding, the reasons for its risk and its remedy",
		Args: cobra.ExactArgs(1), Example: "  csm compliance finding get 5f0c9a7e41d2b386"},
		func(s *cli.Session, args []string) error {
			return cli.PrintGet(s, op.GetFinding(findingName(s, args[0])), findingView)
		})
	assign := a.Run(&cobra.Command{Use: "assign FINDING OWNER", Short: "Set the owner of a finding", Args: cobra.ExactArgs(2),
		Long: "An empty owner restores the default.", Example: "  csm compliance finding assign 5f0c9a7e41d2b386 payments-team"},
		func(s *cli.Session, args []string) error {
			return cli.PrintSend(s, op.AssignFinding(findingName(s, args[0]), api.FindingOwner{Owner: args[1]}), findingView)
		})
	reopen := a.Run(&cobra.Command{Use: "reopen FINDING", Short: "Withdraw the exception of a finding", Args: cobra.ExactArgs(1),
		Example: "  csm compliance finding reopen 5f0c9a7e41d2b386"},
		func(s *cli.Session, args []string) error {
			return cli.PrintSend(s, op.ReopenFinding(findingName(s, args[0])), findingView)
		})
	return cli.Group("finding", "List, assign, accept and remedy what does not meet the enforced rules",
		listFindings(a), get, assign, accept(a), reopen, closeFinding(a), remediate(a), listRemediations(a))
}

func findingName(s *cli.Session, arg string) string { return s.NameIn("findings", arg) }

func listFindings(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List findings, the highest risk first", Args: cobra.NoArgs,
		Example: "  csm compliance finding list\n  csm compliance finding list --level critical --state open"}
	filters := [][2]string{{"state", "open or accepted"}, {"level", "low, medium, high or critical"}, {"rule", "ID of a rule"},
		{"owner", "a person or a team"}}
	for _, f := range filters {
		c.Flags().String(f[0], "", f[1])
	}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		var terms []string
		for _, f := range filters {
			if v := c.Flag(f[0]).Value.String(); v != "" {
				terms = append(terms, f[0]+"="+strconv.Quote(v))
			}
		}
		return cli.PrintItems(s, op.ListFindings(s.TenantName()).With(op.Filter(strings.Join(terms, " AND "))), 0, findingsView)
	})
}

func findingsView(s *cli.Session, all []api.RiskFinding) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "FINDING"}, {Name: "RISK", Right: true}, {Name: "RULE"}, {Name: "SUBJECT"},
		{Name: "OWNER"}, {Name: "STATE"}, {Name: "REMEDY"}, {Name: "PROBLEM"}}}
	for _, f := range all {
		remedy := cmp.Or(f.Remedy, &api.ProposedStep{Action: "-"})
		if f.Unconfirmed != "" {
			f.Problem += " (unconfirmed)"
		}
		t.Add(resource.Last(f.Name), strconv.Itoa(f.Risk), f.Rule, f.Label, cmp.Or(f.Owner, "-"), f.State, remedy.Action, f.Problem)
	}
	return term.View{Table: t, Note: listNote(s)}
}

// listNote says what the list lacks. It is empty if the assessment cannot be read, as for all tenants at once.
func listNote(s *cli.Session) string {
	v, _, err := cli.Get(s, op.GetAssessment(s.TenantName()))
	if err != nil {
		return ""
	}
	if v.Time.IsZero() {
		return "The tenant has not been assessed yet; run `csm compliance assess`."
	}
	var lines []string
	for _, r := range v.Rules {
		if r.Unlisted > 0 {
			lines = append(lines, fmt.Sprintf("%d more subjects do not meet %s; they appear as others are resolved.", r.Unlisted, r.ID))
		}
	}
	return strings.Join(lines, "\n")
}

func accept(a *cli.App) *cobra.Command {
	var span cli.Span
	c := &cobra.Command{Use: "accept FINDING", Short: "Grant an exception that expires", Args: cobra.ExactArgs(1),
		Long:    "The rule remains not met, but automatic remedies leave the finding alone.",
		Example: "  csm compliance finding accept 5f0c9a7e41d2b386 --ttl 30d --reason 'the host is retired in March'"}
	c.Flags().Var(&span, "ttl", "lifetime of the exception, at most 366d")
	_ = c.MarkFlagRequired("ttl") // the flag exists
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		body := api.FindingAcceptance{Duration: span.String(), Reason: s.Reason}
		return cli.PrintSend(s, op.AcceptFinding(findingName(s, args[0]), body), findingView)
	})
}

func closeFinding(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "close FINDING", Short: "Close a finding whose subject is no longer observed", Args: cobra.ExactArgs(1),
		Long:    "It deletes the finding with its owner and exception. If the subject returns, it gets a new finding.",
		Example: "  csm compliance finding close 5f0c9a7e41d2b386 --reason 'the host was retired'"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		return cli.PrintSend(s, op.CloseFinding(findingName(s, args[0]), api.FindingClosure{Reason: s.Reason}),
			func(_ *cli.Session, f api.RiskFinding) (v term.View) {
				v.Pairs.Add("closed", "%s (%s)", f.Problem, f.Label)
				return v
			})
	})
}

func findingView(s *cli.Session, f api.RiskFinding) term.View {
	var p term.Pairs
	p.Add("finding", "%s, %s, since %s", resource.Last(f.Name), f.State, s.At(f.CreateTime))
	p.Add("problem", "%s", f.Problem)
	p.Add("rule", "%s, which requires: %s", f.Rule, f.Title)
	p.Add("subject", "%s", f.Label)
	p.Add("resource", "%s", f.Resource)
	p.Add("evidence", "%s%s", f.Evidence, origin(s, f.Source, f.ObserveTime))
	if !f.MissingSince.IsZero() {
		p.Add("unconfirmed", "%s; if it is retired, run `csm compliance finding close %s --reason retired`", f.Unconfirmed, resource.Last(f.Name))
	} else if f.Unconfirmed != "" {
		p.Add("unconfirmed", "%s", f.Unconfirmed)
	}
	p.Add("risk", "%d (%s)", f.Risk, f.Level)
	for _, r := range f.Reasons {
		p.Add("  +"+strconv.Itoa(r.Points), "%s", r.Reason)
	}
	p.Add("owner", "%s", cmp.Or(f.Owner, "none"))
	if e := f.Exception; e != nil {
		p.Add("exception", "until %s, by %s: %s", s.At(e.ExpireTime), resource.ActorName(e.Actor), e.Reason)
	}
	if f.Advice != "" {
		p.Add("advice", "%s", f.Advice)
	}
	if f.Remedy != nil {
		p.Add("remedy", "%s, with `csm compliance finding remediate %s`", f.Remedy.Action, resource.Last(f.Name))
	}
	return term.View{Pairs: p}
}

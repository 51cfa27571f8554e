package compliancecli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type finding struct {
	Name, Rule, Title, Resource, Label, Evidence, Level, Owner, Advice, State string

	Risk    int
	Reasons []struct {
		Points int
		Reason string
	}
	Remedy    struct{ Action, Target string }
	Exception *struct {
		Actor, Reason string
		ExpireTime    time.Time
	}
	CreateTime time.Time
}

// FindingCommand returns the `csm finding` command.
func FindingCommand(a *cli.App) *cobra.Command {
	get := a.Run(&cobra.Command{Use: "get FINDING", Short: "Show a finding, the reasons for its risk and its remedy",
		Args: cobra.ExactArgs(1), Example: "  csm finding get 5f0c9a7e41d2b386"},
		func(s *cli.Session, args []string) error {
			answer, err := s.Get(findingName(s, args[0]), nil)
			if err != nil {
				return err
			}
			return printFinding(s, answer.Body)
		})
	assign := a.Run(&cobra.Command{Use: "assign FINDING OWNER", Short: "Set the owner of a finding", Args: cobra.ExactArgs(2),
		Long: "An empty owner restores the default.", Example: "  csm finding assign 5f0c9a7e41d2b386 payments-team"},
		func(s *cli.Session, args []string) error {
			return changeFinding(s, args[0], "assign", map[string]string{"owner": args[1]})
		})
	reopen := a.Run(&cobra.Command{Use: "reopen FINDING", Short: "Withdraw the exception of a finding", Args: cobra.ExactArgs(1),
		Example: "  csm finding reopen 5f0c9a7e41d2b386"},
		func(s *cli.Session, args []string) error { return changeFinding(s, args[0], "reopen", nil) })
	return cli.Group("finding", "List, assign, accept and remedy what does not meet the enforced rules",
		listFindings(a), get, assign, accept(a), reopen, remediate(a), listRemediations(a))
}

func findingName(s *cli.Session, arg string) string {
	if strings.HasPrefix(arg, "tenants/") {
		return arg
	}
	return s.TenantName() + "/findings/" + arg
}

func listFindings(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List findings, the highest risk first", Args: cobra.NoArgs,
		Example: "  csm finding list\n  csm finding list --level critical --state open"}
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
		all, items, raw, err := cli.List[finding](s, s.TenantName()+"/findings", url.Values{"filter": {strings.Join(terms, " AND ")}}, 0)
		if err != nil {
			return err
		}
		t := &ui.Table{Columns: []ui.Column{{Name: "FINDING"}, {Name: "RISK", Right: true}, {Name: "RULE"}, {Name: "SUBJECT"},
			{Name: "OWNER"}, {Name: "STATE"}, {Name: "REMEDY"}}}
		for _, f := range all {
			t.Add(resource.Last(f.Name), strconv.Itoa(f.Risk), f.Rule, f.Label, cmp.Or(f.Owner, "-"), f.State, cmp.Or(f.Remedy.Action, "-"))
		}
		return s.Print(ui.View{Object: raw, Items: items, Name: nameOf, Table: t, Note: listNote(s)})
	})
}

// listNote says what the list lacks. It is empty if the assessment cannot be read, as for all tenants at once.
func listNote(s *cli.Session) string {
	v, _, err := cli.Read[assessment](s, s.TenantName()+"/assessment", nil)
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
		Example: "  csm finding accept 5f0c9a7e41d2b386 --for 30d --reason 'the host is retired in March'"}
	c.Flags().Var(&span, "for", "lifetime of the exception, at most 366d")
	_ = c.MarkFlagRequired("for") // the flag exists
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		return changeFinding(s, args[0], "accept", map[string]string{"duration": span.String(), "reason": s.Reason})
	})
}

func changeFinding(s *cli.Session, arg, verb string, body any) error {
	answer, err := s.Post(findingName(s, arg)+":"+verb, body)
	if err != nil || s.DryRun {
		return err
	}
	return printFinding(s, answer.Body)
}

func printFinding(s *cli.Session, raw json.RawMessage) error {
	var f finding
	if err := cli.Decode(raw, &f); err != nil {
		return err
	}
	var p ui.Pairs
	p.Add("finding", "%s, %s, since %s", resource.Last(f.Name), f.State, s.At(f.CreateTime))
	p.Add("rule", "%s: %s", f.Rule, f.Title)
	p.Add("subject", "%s", f.Label)
	p.Add("resource", "%s", f.Resource)
	p.Add("evidence", "%s", f.Evidence)
	p.Add("risk", "%d (%s)", f.Risk, f.Level)
	for _, r := range f.Reasons {
		p.Add("  +"+strconv.Itoa(r.Points), "%s", r.Reason)
	}
	p.Add("owner", "%s", cmp.Or(f.Owner, "none"))
	if e := f.Exception; e != nil {
		p.Add("exception", "until %s, by %s: %s", s.At(e.ExpireTime), cli.ActorName(e.Actor), e.Reason)
	}
	if f.Advice != "" {
		p.Add("advice", "%s", f.Advice)
	}
	if f.Remedy.Action != "" {
		p.Add("remedy", "%s, with `csm finding remediate %s`", f.Remedy.Action, resource.Last(f.Name))
	}
	return s.Print(ui.View{Object: raw, Pairs: p})
}

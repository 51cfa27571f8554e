package compliancecli

import (
	"cmp"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

func attest(a *cli.App) *cobra.Command {
	var span cli.Span
	c := &cobra.Command{Use: "attest PROFILE CONTROL", Short: "Attest the part of a control that CSM cannot observe",
		Args: cobra.ExactArgs(2),
		Long: "The rules of the control must still be met. A new attestation replaces the previous one.",
		Example: "  csm compliance attest pci-dss 7.2.4 --ttl 180d --evidence 'Access review of 3 March, ticket SEC-412'\n" +
			"  csm compliance attest pci-dss 7.2.4 --withdraw"}
	f := c.Flags()
	f.Var(&span, "ttl", "lifetime of the attestation, at most 366d")
	text := f.String("evidence", "", "what you checked, and where the records are")
	withdraw := f.Bool("withdraw", false, "withdraw the attestation")
	view := func(s *cli.Session, v api.ControlResult) term.View { return term.View{Pairs: evidence(s, v, nil)} }
	return a.Run(c, func(s *cli.Session, args []string) error {
		if f.Changed("ttl") == *withdraw || f.Changed("evidence") == *withdraw {
			return fault.New(fault.Invalid, "usage", "give both --ttl and --evidence, or only --withdraw")
		}
		if *withdraw {
			control := api.ControlReference{Profile: args[0], Control: args[1]}
			return cli.PrintSend(s, op.WithdrawAttestation(s.TenantName(), control), view)
		}
		return cli.PrintSend(s, op.AttestControl(s.TenantName(),
			api.ControlAttestation{Profile: args[0], Control: args[1], Evidence: *text, Duration: span.String()}), view)
	})
}

// shortReason fits into a table.
func shortReason(c api.ControlResult) string {
	if c.Reason == "" && c.Attestation != nil {
		return "attested by " + resource.ActorName(c.Attestation.Actor)
	}
	if short := clip.Runes(c.Reason, 60); short != c.Reason {
		return short + "..."
	}
	return c.Reason
}

func evidence(s *cli.Session, c api.ControlResult, rules []api.RuleResult) (p term.Pairs) {
	p.Add("control", "%s: %s", c.ID, c.Title)
	p.Add("result", "%s", c.Result)
	if c.Reason != "" {
		p.Add("reason", "%s", c.Reason)
	}
	if c.Manual != "" {
		p.Add("manual part", "%s", c.Manual)
	}
	if a := c.Attestation; a != nil {
		p.Add("attested", "%s by %s: %s", s.At(a.AttestTime), resource.ActorName(a.Actor), a.Evidence)
		p.Add("  until", "%s", s.At(a.ExpireTime))
	} else if c.Manual != "" {
		p.Add("attested", "no; see `csm compliance attest --help`")
	}
	for _, r := range rules {
		if !slices.Contains(c.Rules, r.ID) {
			continue
		}
		p.Add("rule", "%s: %s", r.ID, r.Title)
		if r.Tally == (api.Tally{}) {
			p.Add("  "+r.Result, "%s", cmp.Or(r.Reason, "nothing to assess"))
			continue
		}
		p.Add("  subjects", "%d met, %d not met (%d with an exception), %d unknown", r.Tally.Met, r.Tally.NotMet, r.Excepted,
			r.Tally.Unknown)
		for _, e := range r.Evidence {
			p.Add("  "+e.Result, "%s: %s%s", e.Label, e.Detail, origin(s, e.Source, e.ObserveTime))
		}
	}
	return p
}

// origin returns the source and the age of evidence as a suffix.
func origin(s *cli.Session, source string, observed time.Time) string {
	switch {
	case source == "":
		return ""
	case observed.IsZero():
		return " [" + source + "]"
	}
	return " [" + source + ", " + s.Ago(observed) + "]"
}

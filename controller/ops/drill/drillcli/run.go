package drillcli

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/rotationcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func run(a *cli.App) *cobra.Command {
	var q api.DrillRequest
	var lasts, delay cli.Span
	c := &cobra.Command{Use: "run DRILL", Short: "Run a drill: simulate a fault on this system", Args: cobra.ExactArgs(1),
		Long: "The controllers simulate the failure of a part of the system for a limited time, and measure how long no write was acknowledged and whether an acknowledged write was lost. Each\n" +
			"controller puts its part back by itself. Look at the plan with --dry-run first. With --wait the command shows the report: exit code 0 if the drill passed, 1 if not.\n" +
			"It is refused (exit code 3) while the system lacks a controller, is frozen, is being upgraded, or changes a CA.",
		Example: "  csm system drill run leader-lost --dry-run\n  csm system drill run leader-lost --plan 8c1f0e5a99d0b3c7 --reason 'spring drill' --wait\n  csm system drill run region-cut-off --region us-east --for 1m --dry-run"}
	f := c.Flags()
	f.StringVar(&q.Region, "region", "", "region that fails")
	f.StringVar(&q.Controller, "controller", "", "controller that fails (default: the leader)")
	f.StringVar(&q.Token, "token", "", "HSM token that is lost, as 'csm key hsm list' names it: CONTROLLER.TOKEN")
	f.Var(&lasts, "for", "how long it fails, 1s to 1m")
	f.Var(&delay, "delay", "slow-link: how late each message comes, up to 500ms (default 100ms)")
	f.BoolVar(&q.HandOver, "hand-over", false, "leader-lost: the leader hands over, and nothing fails")
	a.Run(c, func(s *cli.Session, args []string) error {
		q.For, q.Delay = lasts.String(), delay.String()
		p, _, err := cli.Get(s, op.PlanDrillRun(drillName(args[0]), q))
		if err != nil {
			return err
		}
		if len(p.Blockers) > 0 {
			b := p.Blockers[0]
			for _, x := range p.Blockers[1:] {
				s.Say("also: %s (%s)", x.Message, x.Remedy)
			}
			return fault.New(fault.Refused, b.Reason, "the drill would not be safe now: %s", b.Message).Do("%s", b.Remedy)
		}
		if err := s.Confirm(cli.Change{Verb: "run " + p.Scenario.Drill + " on", Name: targetOf(p.Scenario), Etag: p.Hash,
			Grave: true, Effects: p.Effects}); err != nil || s.DryRun {
			return err
		}
		if err := s.NeedReason(); err != nil {
			return err
		}
		r, raw, err := cli.Send(s, op.StartDrillRun(drillName(args[0]), api.StartDrillRunRequest{PlanHash: p.Hash, Reason: s.Reason,
			Controller: q.Controller, Region: q.Region, Token: q.Token, For: q.For, Delay: q.Delay, HandOver: q.HandOver}))
		if err != nil {
			return err
		}
		return follow(s, r, raw, "%s runs as %s", "passed")
	})
	c.AddCommand(rotationcli.DrillRotation(a))
	return c
}

// follow prints a run. With --wait it waits for the run to end, skipping controllers that stop answering, and prints
// its report. headline is a format string for the drill's name and the run's ID. want is the expected final state.
func follow(s *cli.Session, r api.DrillRun, raw json.RawMessage, headline, want string) error {
	headline = fmt.Sprintf(headline, r.Scenario.Drill, r.UID)
	if !s.Wait {
		return s.Print(term.View{Object: raw, Text: fmt.Sprintf("%s; see `csm system drill report %s`\n", headline, r.UID)})
	}
	s.Say("%s", headline)
	ctx, stop := s.WaitContext()
	defer stop()
	for r.State == "running" {
		if err := cli.NextPoll(ctx, "the drill", "csm system drill report "+r.UID); err != nil {
			return err
		}
		within, cancel := context.WithTimeout(s.Cmd.Context(), 3*time.Second)
		err := cli.Refresh(within, s, op.GetDrillRun(r.Name), &r, &raw)
		cancel()
		if err != nil && !fault.Is(err, fault.Unavailable) {
			return err
		}
	}
	if err := s.Print(term.View{Object: raw, Prose: true, Text: runText(r, s)}); err != nil || r.State == want {
		return err
	}
	why := "see the report"
	if r.Report != nil && len(r.Report.Problems) > 0 {
		why = strings.Join(r.Report.Problems, "; ")
	}
	return fault.New(fault.Internal, "drill-"+r.State, "the drill was %s: %s", r.State, why).
		Do("see `csm system drill report %s` and `csm status`", r.UID)
}

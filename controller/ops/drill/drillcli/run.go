package drillcli

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/rotationcli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

type planView struct {
	Scenario scenarioView
	Effects  []string
	Hash     string
	Blockers []struct{ Reason, Message, Remedy string }
}

func run(a *cli.App) *cobra.Command {
	var controller, region, token string
	var lasts, delay cli.Span
	var handOver bool
	c := &cobra.Command{Use: "run DRILL", Short: "Run a drill: simulate a fault on this system", Args: cobra.ExactArgs(1),
		Long: "The controllers simulate the failure of a part of the system for a limited time, and measure how long no write was acknowledged and whether an acknowledged write was lost. Each\n" +
			"controller puts its part back by itself. Look at the plan with --dry-run first. With --wait the command shows the report: exit code 0 if the drill passed, 1 if not.\n" +
			"It is refused (exit code 3) while the system lacks a controller, is frozen, is being upgraded, or changes a CA.",
		Example: "  csm drill run leader-lost --dry-run\n  csm drill run leader-lost --plan 8c1f0e5a99d0b3c7 --reason 'spring drill' --wait\n  csm drill run region-cut-off --region us-east --for 1m --dry-run"}
	f := c.Flags()
	f.StringVar(&region, "region", "", "region that fails")
	f.StringVar(&controller, "controller", "", "controller that fails (default: the leader)")
	f.StringVar(&token, "token", "", "HSM token that is lost, as 'csm hsm list' names it: CONTROLLER.TOKEN")
	f.Var(&lasts, "for", "how long it fails, 1s to 1m")
	f.Var(&delay, "delay", "slow-link: how late each message comes, up to 500ms (default 100ms)")
	f.BoolVar(&handOver, "hand-over", false, "leader-lost: the leader hands over, and nothing fails")
	a.Run(c, func(s *cli.Session, args []string) error {
		path := "system/drills/" + args[0] + "/runs"
		body := map[string]any{"controller": controller, "region": region, "token": token, "for": lasts.String(),
			"delay": delay.String(), "handOver": handOver}
		p, err := plan(s, path, body)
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
		if err := s.Confirm(cli.Change{Verb: "run " + p.Scenario.Drill + " on", Name: p.Scenario.target(), Etag: p.Hash,
			Grave: true, Effects: p.Effects}); err != nil || s.DryRun {
			return err
		}
		if err := s.NeedReason(); err != nil {
			return err
		}
		body["planHash"], body["reason"] = p.Hash, s.Reason
		ans, err := s.Post(path, body)
		if err != nil {
			return err
		}
		return follow(s, ans.Body, "%s runs as %s", "passed")
	})
	c.AddCommand(rotationcli.DrillRotation(a))
	return c
}

func plan(s *cli.Session, path string, body any) (p planView, err error) {
	ctx, cancel := s.Global.Context(s.Cmd.Context())
	defer cancel()
	ans, err := s.Client.Do(ctx, cli.Call{Method: "POST", Path: "/v1/" + path + ":plan", Body: body})
	if err != nil {
		return p, err
	}
	return p, cli.Decode(ans.Body, &p)
}

// follow prints a run. With --wait it waits for the run to end, skipping controllers that stop answering, and prints
// its report. headline is a format string for the drill's name and the run's ID. want is the expected final state.
func follow(s *cli.Session, raw json.RawMessage, headline, want string) error {
	var r runView
	if err := cli.Decode(raw, &r); err != nil {
		return err
	}
	headline = fmt.Sprintf(headline, r.Scenario.Drill, r.UID)
	if !s.Wait {
		return s.Print(ui.View{Object: raw, Text: fmt.Sprintf("%s; see `csm drill report %s`\n", headline, r.UID)})
	}
	s.Say("%s", headline)
	for r.State == "running" {
		select {
		case <-s.Cmd.Context().Done():
			return s.Cmd.Context().Err()
		case <-time.After(500 * time.Millisecond):
		}
		within, cancel := context.WithTimeout(s.Cmd.Context(), 3*time.Second)
		x, b, err := cli.ReadIn[runView](within, s, r.Name, nil)
		cancel()
		switch {
		case err == nil:
			r, raw = x, b
		case !fault.Is(err, fault.Unavailable):
			return err
		}
	}
	if err := s.Print(ui.View{Object: raw, Text: r.text(s)}); err != nil || r.State == want {
		return err
	}
	why := "see the report"
	if r.Report != nil && len(r.Report.Problems) > 0 {
		why = strings.Join(r.Report.Problems, "; ")
	}
	return fault.New(fault.Internal, "drill-"+r.State, "the drill was %s: %s", r.State, why).
		Do("see `csm drill report %s` and `csm status`", r.UID)
}

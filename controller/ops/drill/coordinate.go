package drill

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	lookEvery = 200 * time.Millisecond
	askFor    = 2 * time.Second
	// calm is how recently a region must have acknowledged a write to count as healthy.
	calm = 500 * time.Millisecond
	// finishFor is how long a finished run may wait for a quorum to record its report.
	finishFor = 2 * time.Minute
)

// coordinator runs one drill: it starts every controller's part, monitors the run, and writes the report.
type coordinator struct {
	run     Run
	lines   map[string]*grpc.ClientConn
	aborted <-chan Moment

	report DrillReport
	leader string
	fails  string
	// told counts the steps that the working controller has reported. problem says why its work failed.
	told    int
	problem string
}

func (c *coordinator) happened(format string, args ...any) {
	if len(c.report.Timeline) < 200 {
		c.report.Timeline = append(c.report.Timeline, Moment{time.Now().UTC(), fmt.Sprintf(format, args...)})
	}
}

// each calls ask for all controllers concurrently, over connections that simulated faults do not affect.
func each[T any](ctx context.Context, lines map[string]*grpc.ClientConn, within time.Duration,
	ask func(ctx context.Context, name string, c clusterv1.DrillServiceClient) (T, error)) (map[string]T, map[string]error) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	var mu sync.Mutex
	var wg panics.WaitGroup
	answers, errs := map[string]T{}, map[string]error{}
	for name, line := range lines {
		wg.Go(func() {
			a, err := ask(ctx, name, clusterv1.NewDrillServiceClient(line))
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				errs[name] = fault.FromGRPC(err)
			} else {
				answers[name] = a
			}
		})
	}
	wg.Wait()
	return answers, errs
}

// drive runs the drill to its end and gives its result.
func (c *coordinator) drive(ctx context.Context) string {
	c.happened("%s begins on %d controllers", c.run.Scenario.Drill, len(c.run.Duties))
	defer c.end(ctx)
	_, errs := each(ctx, c.lines, knows+askFor,
		func(ctx context.Context, _ string, s clusterv1.DrillServiceClient) (*clusterv1.DrillTakeResponse, error) {
			return s.DrillTake(ctx, &clusterv1.DrillTakeRequest{Id: c.run.ID}, grpc.WaitForReady(true))
		})
	if len(errs) > 0 {
		c.report.Problems = []string{"not every controller could begin its part: " + joined(errs)}
		return Interrupted
	}
	began := time.Now()
	aborted := false
	every := time.NewTicker(lookEvery)
	defer every.Stop()
	for _, well := c.look(ctx, began); !well && time.Since(began) < c.run.Scenario.ends(); _, well = c.look(ctx, began) {
		select {
		case why := <-c.aborted:
			aborted = true
			c.report.Timeline = append(c.report.Timeline, why)
			began = began.Add(-c.run.Scenario.fails()) // the fault is over
		case <-every.C:
		case <-ctx.Done():
			return Interrupted
		}
	}
	return c.sum(ctx, began, aborted)
}

// look polls the controllers and records changes. It reports whether the fault is over and every region writes again.
func (c *coordinator) look(ctx context.Context, began time.Time) (map[string]*clusterv1.DrillLookResponse, bool) {
	looks, errs := each(ctx, c.lines, askFor,
		func(ctx context.Context, _ string, s clusterv1.DrillServiceClient) (*clusterv1.DrillLookResponse, error) {
			return s.DrillLook(ctx, &clusterv1.DrillLookRequest{Id: c.run.ID})
		})
	well := len(errs) == 0 && time.Since(began) > c.run.Scenario.fails()+calm
	votes := map[string]int{}
	var failing []string
	for _, p := range c.run.Duties {
		l := looks[p.Controller]
		votes[l.GetLeader()]++
		if l.GetFailing() {
			failing = append(failing, p.Controller)
		}
		for _, what := range l.GetTold()[min(c.told, len(l.GetTold())):] {
			c.told++
			c.happened("%s", what)
		}
		if l.GetProblem() != "" {
			c.problem = p.Controller + ": " + l.GetProblem()
		}
		well = well && !l.GetWorking()
		if p.Writes && (l.GetAcknowledgedMs() < 0 || l.GetAcknowledgedMs() > calm.Milliseconds()) {
			well = false
		}
	}
	if now := strings.Join(failing, ", "); now != c.fails {
		if c.fails = now; now == "" {
			c.happened("the fault is over")
		} else {
			c.happened("the fault lasts on %s", now)
		}
	}
	for name, n := range votes {
		if name != "" && name != c.leader && 2*n > len(c.run.Duties) {
			c.leader = name
			c.happened("%s leads", name)
		}
	}
	return looks, well && len(failing) == 0
}

// sum checks that every controller has all acknowledged marks, and returns the run's result.
func (c *coordinator) sum(ctx context.Context, began time.Time, aborted bool) string {
	looks, _ := c.look(ctx, began)
	c.end(ctx)
	held, errs := each(ctx, c.lines, settle,
		func(ctx context.Context, _ string, s clusterv1.DrillServiceClient) (map[string]map[uint32]bool, error) {
			r, err := s.DrillMarks(ctx, &clusterv1.DrillMarksRequest{Id: c.run.ID})
			out := map[string]map[uint32]bool{}
			for _, m := range r.GetMarks() {
				out[m.Writer] = map[uint32]bool{}
				for _, n := range m.Numbers {
					out[m.Writer][n] = true
				}
			}
			return out, err
		})
	var all []tally
	for _, p := range c.run.Duties {
		if l := looks[p.Controller]; p.Writes && l != nil {
			all = append(all, tally{duty: p, sent: int(l.Sent), acknowledged: l.Acknowledged,
				gap: time.Duration(l.GapMs) * time.Millisecond, after: time.Duration(l.GapAfterMs) * time.Millisecond})
		}
	}
	timeline := c.report.Timeline
	report, result := judge(c.run.Scenario, all, held)
	c.report, c.report.Timeline = report, timeline
	if len(errs) > 0 {
		c.report.Problems = append(c.report.Problems, "not compared: "+joined(errs))
		result = Failed
	}
	if c.problem != "" {
		c.report.Problems = append(c.report.Problems, c.problem)
		result = Failed
	}
	if aborted {
		return Aborted
	}
	return result
}

// end ends the run on all reachable controllers. The others end it on their own.
func (c *coordinator) end(ctx context.Context) { endParts(ctx, c.lines, c.run.ID, "", "") }

// endParts ends the run on each controller, and reports whether a coordinator will finish it.
func endParts(ctx context.Context, lines map[string]*grpc.ClientConn, id, actor, reason string) (finishing bool) {
	answers, _ := each(context.WithoutCancel(ctx), lines, askFor,
		func(ctx context.Context, _ string, s clusterv1.DrillServiceClient) (*clusterv1.DrillEndResponse, error) {
			return s.DrillEnd(ctx, &clusterv1.DrillEndRequest{Id: id, Actor: actor, Reason: reason})
		})
	for _, a := range answers {
		finishing = finishing || a.GetFinishing()
	}
	return finishing
}

func joined(errs map[string]error) string {
	var out []string
	for name, err := range errs {
		out = append(out, name+": "+err.Error())
	}
	slices.Sort(out)
	return strings.Join(out, "; ")
}

// finishRun records the result, waiting up to finishFor for a quorum.
func finishRun(ctx context.Context, log state.Log, id, result string, r DrillReport, actor string) error {
	b, err := json.Marshal(r)
	if err != nil {
		return err
	}
	_, err = log.Propose(ctx,
		state.Proposal{Actor: actor, Reason: "the drill has ended", Timeout: finishFor,
			Command: &clusterv1.FinishDrill{Id: id, State: result, Report: b}})
	return err
}

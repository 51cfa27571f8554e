//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/test/harness/fleetsim"
)

// A ringCost is one thing that a controller does for a ring. goal is the factor by which it may grow with ten times the nodes.
type ringCost struct {
	name, unit string
	goal       float64
	measure    func(*largeRing, context.Context) (float64, error)
}

var ringCosts = []ringCost{
	{"status after one report", "ms", 1.5, (*largeRing).statusCost},
	{"metrics after one report", "ms", 1.5, (*largeRing).metricsCost},
	{"a freeze, until its answer", "ms", 2, (*largeRing).freezeCost},
	{"allocations when one node goes down", "MB", 12, (*largeRing).nodeDownCost},
	{"Raft entries for one restart", "entries", 2, (*largeRing).restartEntries},
}

func (r *largeRing) measureCosts(ctx context.Context) (values []float64, _ error) {
	for _, c := range ringCosts {
		value, err := c.measure(r, ctx)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", c.name, err)
		}
		fmt.Fprintf(os.Stderr, "  %d nodes: %s: %.4g %s\n", r.agents, c.name, value, c.unit)
		values = append(values, value)
	}
	return values, nil
}

// medianCost returns the controller's processor time for do, in milliseconds. prepare runs before each call, and is not counted.
func (r *largeRing) medianCost(times int, prepare, do func() error) (float64, error) {
	var costs []time.Duration
	for range times {
		if err := prepare(); err != nil {
			return 0, err
		}

		before, err1 := processorTime(r.p.Controllers[0].Pid())
		err2 := do()
		after, err3 := processorTime(r.p.Controllers[0].Pid())
		if err := errors.Join(err1, err2, err3); err != nil {
			return 0, err
		}
		costs = append(costs, after-before)
	}

	slices.Sort(costs)
	return ms(costs[times/2]), nil
}

// touchNode changes one node's rows, as its report does.
func (r *largeRing) touchNode(ctx context.Context) error {
	node := r.path() + "/nodes/" + fleetsim.Name(1)
	return errors.Join(r.post(ctx, node+":cycleLinks", object{"reason": "a figure"}, nil), pause(ctx, 1500*time.Millisecond))
}

func (r *largeRing) statusCost(ctx context.Context) (float64, error) {
	return r.medianCost(9, func() error { return r.touchNode(ctx) }, func() error { return r.get(ctx, "/v1/system", nil) })
}

func (r *largeRing) metricsCost(ctx context.Context) (float64, error) {
	return r.medianCost(9, func() error { return r.touchNode(ctx) }, func() error {
		_, err := r.metric(ctx, "go_goroutines")
		return err
	})
}

func (r *largeRing) freezeCost(ctx context.Context) (float64, error) {
	why := object{"reason": "a figure"}
	thaw := func() error {
		return errors.Join(r.post(ctx, "/v1/system:unfreeze", why, nil), pause(ctx, 4*time.Second), r.get(ctx, "/v1/system", nil))
	}

	cost, err := r.medianCost(5, thaw, func() error { return r.post(ctx, "/v1/system:freeze", why, nil) })
	return cost, errors.Join(err, thaw())
}

// metric scrapes the controller and returns one value.
func (r *largeRing) metric(ctx context.Context, name string) (float64, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+r.p.Controllers[0].Address(9644)+"/metrics", nil)
	if err != nil {
		return 0, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()

	page, err := io.ReadAll(response.Body)
	_, rest, found := strings.Cut(string(page), "\n"+name+" ")
	if err != nil || !found {
		return 0, errors.Join(err, fmt.Errorf("no metric %s", name))
	}
	value, _, _ := strings.Cut(rest, "\n")
	return strconv.ParseFloat(value, 64)
}

func (r *largeRing) applied(ctx context.Context) (float64, error) {
	var status struct{ Applied float64 }
	err := r.get(ctx, "/v1/system", &status)
	return status.Applied, err
}

// askRing sends a health request, and waits until the agents have answered it. They spread their answers.
func (r *largeRing) askRing(ctx context.Context) error {
	spread := min(time.Duration(r.agents)*5*time.Millisecond, 15*time.Second)
	if err := errors.Join(r.post(ctx, r.path()+":askHealth", object{}, nil), pause(ctx, spread+3*time.Second)); err != nil {
		return err
	}
	return awaitRest(ctx, r.p, 0.3)
}

// reportCost returns the controller's processor time for one answer to a health request, in milliseconds.
func (r *largeRing) reportCost(ctx context.Context) (float64, error) {
	if err := r.askRing(ctx); err != nil {
		return 0, err
	}
	cost, err := r.medianCost(3, func() error { return nil }, func() error { return r.askRing(ctx) })
	return cost / float64(r.agents), err
}

// nodeDownCost returns the megabytes that the controller allocates while all agents report that one node is down.
func (r *largeRing) nodeDownCost(ctx context.Context) (float64, error) {
	const allocated = "go_memstats_alloc_bytes_total"
	turn := func(stopped bool) error {
		if err := r.specs[0].SetStopped(r.ring, 2, stopped); err != nil {
			return err
		}
		return r.until(ctx, time.Minute, func(a fleetsim.Agent) bool { return a.Node != fleetsim.Name(2) || a.Running != stopped })
	}

	if err := turn(true); err != nil {
		return 0, err
	}
	before, err1 := r.metric(ctx, allocated)
	err2 := r.askRing(ctx)
	after, err3 := r.metric(ctx, allocated)

	return (after - before) / 1e6, errors.Join(err1, err2, err3, turn(false), r.askRing(ctx))
}

// startRestarts starts a rolling restart. abort ends it.
func (r *largeRing) startRestarts(ctx context.Context, windows ...string) (name string, abort func() error, _ error) {
	body := object{"goal": securing.Restart, "windows": append([]string{}, windows...)}
	var started struct{ Name string }

	err := every(ctx, 2*time.Second, 30*time.Second, func() error {
		var plan securing.MigrationPlan
		if err := r.post(ctx, r.path()+"/migrations:plan", body, &plan); err != nil {
			return err
		}
		if len(plan.Blockers) > 0 {
			return fmt.Errorf("the plan is blocked: %s", plan.Blockers[0].Message)
		}

		return r.post(ctx, r.path()+"/migrations:start",
			object{"goal": body["goal"], "windows": body["windows"], "planHash": plan.Hash, "reason": "a figure"}, &started)
	})

	name = "/v1/" + started.Name
	return name, func() error { return r.post(ctx, name+":abort", object{"reason": "measured"}, nil) }, err
}

// restartEntries leaves out the first restarts, for which all nodes prepare and answer.
func (r *largeRing) restartEntries(ctx context.Context) (float64, error) {
	const skipped, counted = 3, 5

	name, abort, err := r.startRestarts(ctx)
	if err != nil {
		return 0, err
	}

	var applied [2]float64
	for i, restarts := range []int{skipped, skipped + counted} {
		err := every(ctx, 200*time.Millisecond, 5*time.Minute, func() error { return r.hasRestarted(ctx, restarts) })
		if err != nil {
			var m securing.Migration
			return 0, errors.Join(err, r.get(context.WithoutCancel(ctx), name, &m), fmt.Errorf("%s, awaits %+v", m.State, m.Awaits))
		}
		if applied[i], err = r.applied(ctx); err != nil {
			return 0, err
		}
	}
	return (applied[1] - applied[0]) / counted, abort()
}

func (r *largeRing) hasRestarted(ctx context.Context, want int) error {
	all, err := r.all(ctx)
	restarts := 0
	for _, a := range all {
		restarts += a.Restarts
	}

	if err == nil && restarts < want {
		err = fmt.Errorf("%d of %d restarts", restarts, want)
	}
	return err
}

// entriesOutsideWindow also counts what the controller and the agents write at rest.
func (r *largeRing) entriesOutsideWindow(ctx context.Context) (float64, error) {
	opens := time.Now().UTC().Add(6 * time.Hour)
	_, abort, err := r.startRestarts(ctx, opens.Format("15:04")+"-"+opens.Add(time.Hour).Format("15:04"))
	if err != nil {
		return 0, err
	}

	err1 := pause(ctx, 30*time.Second)
	before, err2 := r.applied(ctx)
	err3 := pause(ctx, time.Minute)
	after, err4 := r.applied(ctx)
	return after - before, errors.Join(err1, err2, err3, err4, abort())
}

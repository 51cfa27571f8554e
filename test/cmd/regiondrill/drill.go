//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/fleetsim"
	"github.com/cassandra-security-manager/csm/test/harness/netlab"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

var regions = []string{"eu-west", "us-east", "ap-south"}

const (
	// oneWay makes 20 ms there and back between regions.
	oneWay = 10 * time.Millisecond
	// away is how long each fault lasts.
	away = 25 * time.Second
	// readers look for certificates at once at the end.
	readers = 16
)

type drill struct {
	began          time.Time
	lab            *netlab.Lab
	plane          *controllers.Plane
	fleets         []*fleetsim.Fleet
	ring           *ring.Ring
	agent          *controllers.Agent
	load           *load
	checks, broken int
}

func (d *drill) api() *controllers.API { return d.plane.API }

func (d *drill) say(format string, args ...any) {
	fmt.Printf("%6.1fs  %s\n", time.Since(d.began).Seconds(), fmt.Sprintf(format, args...))
}

// check counts what must hold.
func (d *drill) check(held bool, format string, args ...any) {
	d.checks++
	mark := "ok"
	if !held {
		d.broken++
		mark = "FAILED"
	}
	d.say("  %-6s  %s", mark, fmt.Sprintf(format, args...))
}

func (d *drill) close() {
	for _, f := range d.fleets {
		f.Kill()
	}
	if d.agent != nil && d.agent.Process != nil {
		d.agent.Process.Kill()
	}
	if d.ring != nil {
		d.ring.Kill()
	}
	if d.plane != nil {
		d.plane.Stop()
	}
	if d.lab != nil {
		d.lab.Close()
	}
}

func (d *drill) run(ctx context.Context, bin, dir, cache string) error {
	err := prepare(&dir, &bin, &cache)
	if err != nil {
		return err
	}
	// Each region has a host for its controller and one for its nodes; the administrator sits elsewhere.
	if d.lab, err = netlab.New(append(slices.Concat(regions, regions), "office")...); err != nil {
		return err
	}
	all := d.lab.Hosts(regions...)
	for _, r := range regions {
		others := slices.DeleteFunc(slices.Clone(all), func(h *netlab.Host) bool { return h.Region == r })
		d.lab.Shape(d.lab.Hosts(r), others, netlab.Link{Delay: oneWay})
	}
	d.plane, err = controllers.Start(ctx,
		controllers.Options{Dir: dir, Bin: bin, Place: d.lab.Host, From: d.lab.Host(2*len(regions) + 1), Regions: regions, Root: "lab"})
	if err != nil {
		return err
	}
	d.say("three controllers run, %s between their regions", 2*oneWay)
	if err := d.populate(ctx, bin, dir); err != nil {
		return err
	}
	if err := d.cassandra(ctx, regions[1], bin, dir, cache); err != nil {
		return err
	}
	d.say("a real Cassandra runs with its agent, and its certificate is proved")
	took, err := d.gathered(ctx, 4*time.Minute, regions, atHome)
	d.check(err == nil, "the %d simulated agents are at the controllers of their own regions (waited %s)",
		len(regions)*simulated, took.Round(time.Second))
	loading, stop := context.WithCancel(ctx)
	defer stop()
	if d.load, err = startLoad(loading, d.plane); err != nil {
		return err
	}
	time.Sleep(3 * time.Second)

	leader, err := d.plane.Leader(ctx)
	if err != nil {
		return err
	}
	d.say("%s loses its controllers, the leader among them; its nodes stay", leader.Region)
	if err := d.lose(ctx, leader, d.lab.Hosts(leader.Region)[:1], true); err != nil {
		return err
	}
	second := d.plane.Controllers[(slices.Index(d.plane.Controllers, leader)+1)%len(regions)]
	d.say("%s is cut off with all that is in it", second.Region)
	if err := d.lose(ctx, second, d.lab.Hosts(second.Region), false); err != nil {
		return err
	}

	stop()
	d.load.done.Wait()
	if err := d.node(ctx, time.Minute, "proven"); err != nil {
		d.check(false, "the real Cassandra: %v", err)
	} else {
		d.check(true, "the real Cassandra serves a proved certificate, and its agent is connected")
	}
	return d.nothingLost(ctx)
}

func atHome(home, at string) bool { return home == at }

// lose cuts hosts off for a while and watches what becomes of requests and agents. leaves: the region's agents are not cut off with them.
func (d *drill) lose(ctx context.Context, c *controllers.Controller, hosts []*netlab.Host, leaves bool) error {
	others := slices.DeleteFunc(d.lab.Hosts(), func(h *netlab.Host) bool { return slices.Contains(hosts, h) })
	cut := time.Now()
	d.lab.Part(hosts, others)
	if leaves {
		took, err := d.gathered(ctx, away, []string{c.Region}, func(home, at string) bool { return at != home && at != "none" })
		at, _ := d.where(ctx, c.Region)
		d.check(err == nil, "its agents went elsewhere within %s: %v", took.Round(100*time.Millisecond), at)
	}
	time.Sleep(time.Until(cut.Add(away)))
	if state, err := d.stateOf(ctx, c.Region); err != nil {
		return err
	} else {
		d.check(state == "unreachable", "`csm status` shows it as %s", state)
	}
	back := time.Now()
	d.lab.Heal()
	all := d.load.requests()
	first, found := next(all, cut, c.Name)
	d.check(found && first < 4*time.Second, "the next certificate came after %s", first.Round(10*time.Millisecond))
	bad, last := failed(all, cut, back, c.Name)
	d.check(bad == 0, "%d requests to the other regions failed", bad)
	if bad > 0 {
		d.say("          the last one: %v", last)
	}
	err := controllers.Eventually(ctx, time.Minute, func() error {
		state, err := d.stateOf(ctx, c.Region)
		if err == nil && state != "issuing" {
			err = fmt.Errorf("%s is %s", c.Region, state)
		}
		return err
	})
	d.check(err == nil, "%s is back and issues again after %s", c.Region, time.Since(back).Round(100*time.Millisecond))
	_, err = d.gathered(ctx, 3*time.Minute, regions, atHome)
	d.check(err == nil, "all agents are in their own regions again after %s", time.Since(back).Round(time.Second))
	if err != nil {
		d.say("          %v", err)
	}
	return nil
}

// stateOf is what a controller of another region says of a region.
func (d *drill) stateOf(ctx context.Context, region string) (string, error) {
	for _, c := range d.plane.Controllers {
		if c.Region == region {
			continue
		}
		var v struct{ State string }
		err := d.api().On(ctx, c.Address(9640), http.MethodGet, "/v1/system/regions/"+region, nil, &v)
		return v.State, err
	}
	return "", fmt.Errorf("there is no other region than %s", region)
}

// patient asks again while the controllers answer that one administrator asks too often.
func patient(ctx context.Context, ask func() error) error {
	for {
		err := ask()
		var p *controllers.Problem
		if !errors.As(err, &p) || p.Status != http.StatusTooManyRequests {
			return err
		}
		select {
		case <-time.After(200 * time.Millisecond):
		case <-ctx.Done():
			return err
		}
	}
}

// nothingLost looks for each acknowledged certificate at each controller.
func (d *drill) nothingLost(ctx context.Context) error {
	if err := d.plane.Ready(ctx); err != nil {
		return err
	}
	acknowledged := slices.DeleteFunc(d.load.requests(), func(r request) bool { return r.err != nil })
	var missing atomic.Int64
	var wg sync.WaitGroup
	for part := range slices.Chunk(acknowledged, len(acknowledged)/readers+1) {
		wg.Go(func() {
			for _, r := range part {
				for _, c := range d.plane.Controllers {
					if err := patient(ctx, func() error {
						return d.api().On(ctx, c.Address(9640), http.MethodGet, "/v1/"+r.name, nil, nil)
					}); err != nil {
						missing.Add(1)
					}
				}
			}
		})
	}
	wg.Wait()
	var sums struct{ Consistent bool }
	if err := patient(ctx, func() error { return d.api().Do(ctx, http.MethodPost, "/v1/system:verify", struct{}{}, &sums) }); err != nil {
		return err
	}
	d.check(missing.Load() == 0 && sums.Consistent,
		"%d certificates were acknowledged, %d are missing at a controller; all hold the same state: %v", len(acknowledged),
		missing.Load(), sums.Consistent)
	return nil
}

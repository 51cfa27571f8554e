//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/netlab"
)

// clients of each run; they use all controllers.
const clients = 6

// Result of a run in which everything held.
type Result struct {
	// Certificates were issued, Revocations and Rotations acknowledged.
	Requests, Certificates, Revocations, Rotations, Statuses int
	// Ended accesses were acknowledged. Their uses, before and after, were Accepted or Unaccepted.
	Ended, Accepted, Unaccepted int
	// Due are the requests that a healthy quorum could serve, Missed those of them that had no answer in time.
	Due, Missed int
	// Took is the wall time.
	Took time.Duration
}

// run puts a copy of the system through a schedule.
func (e *deployment) run(ctx context.Context, s Schedule, bin string) (r Result, err error) {
	began := time.Now()
	if err := e.begin(ctx, bin); err != nil {
		return r, fmt.Errorf("starting: %w", err)
	}
	var ring []node
	if s.Clocks() {
		if err = e.startAgents(ctx, s.Seed, bin); err == nil {
			ring, err = e.servingNodes(ctx)
		}
		if err != nil {
			return r, fmt.Errorf("start the agents: %w", err)
		}
	}
	l, err := newLoad(e.plane)
	if err != nil {
		return r, err
	}
	l.clocks = s.Clocks()
	working, stop := context.WithCancel(ctx)
	var busy, keeping sync.WaitGroup
	kept, release := context.WithCancel(ctx)
	defer keeping.Wait()
	defer release()
	for _, k := range e.keepers {
		keeping.Go(func() { k.keep(kept) })
	}
	for n := range clients {
		busy.Go(func() { l.client(working, n+1, rand.New(rand.NewPCG(s.Seed, uint64(n)))) })
	}
	busy.Go(func() { l.operator(working, rand.New(rand.NewPCG(s.Seed, clients))) })
	busy.Go(func() { l.keepGate(working, rand.New(rand.NewPCG(s.Seed, gatekeeper))) })
	busy.Go(func() { l.visit(working, rand.New(rand.NewPCG(s.Seed, guest))) })
	for _, host := range l.hosts {
		busy.Go(func() { l.observe(working, host) })
	}
	err = e.strike(ctx, s, ring)
	sleep(ctx, time.Second)
	stop()
	busy.Wait()
	if err != nil {
		return r, err
	}
	if s.Clocks() {
		if err := e.checkRecovery(ctx, l); err != nil {
			return r, err
		}
	}
	if err := errors.Join(e.check(ctx, l), e.checkSurvivors(s), judgeClaims(l.observed.claims, l.observed.writes)); err != nil {
		return r, err
	}
	r = Result{Requests: len(l.asked), Certificates: len(l.issued), Revocations: len(l.revoked), Rotations: len(l.rotations),
		Ended: l.guests.ended, Accepted: l.guests.accepted, Unaccepted: len(l.guests.unaccepted), Statuses: len(l.observed.claims),
		Took: time.Since(began)}
	for _, q := range l.asked {
		if s.Served(q.at) {
			r.Due++
			if !q.answered {
				r.Missed++
				fmt.Printf("no answer to %s at %s within %s: %v\n", q.what, q.at.Round(time.Millisecond),
					q.took.Round(time.Millisecond), q.last)
			}
		}
	}
	return r, nil
}

// strike makes the faults happen and end.
func (e *deployment) strike(ctx context.Context, s Schedule, ring []node) error {
	began := time.Now()
	var net network
	failed := make(chan error, len(s.Faults))
	for _, f := range s.Faults {
		if f.Kind == LostTail {
			continue
		}
		go func() {
			sleep(ctx, time.Until(began.Add(f.At)))
			if f.network() {
				net.change(e.lab, f, true)
				sleep(ctx, f.For)
				net.change(e.lab, f, false)
				failed <- nil
				return
			}
			if f.Kind == SharedJump {
				failed <- e.jumpTogether(ctx, f, ring)
				return
			}
			if err := e.keepers[f.Controller-1].suffer(ctx, f); err != nil {
				failed <- fmt.Errorf("%s: %w", f, err)
				return
			}
			failed <- nil
		}()
	}
	var errs []error
	for _, f := range s.Faults {
		if f.Kind != LostTail {
			errs = append(errs, <-failed)
		}
	}
	sleep(ctx, time.Until(began.Add(s.Length)))
	if err := errors.Join(errs...); err != nil {
		return err
	}
	for _, f := range s.Faults {
		if f.Kind != LostTail {
			continue
		}
		if err := e.plane.Ready(ctx); err != nil {
			return fmt.Errorf("healed, but not whole again: %w", err)
		}
		if err := e.keepers[f.Controller-1].loseTail(ctx, e.plane); err != nil {
			return fmt.Errorf("%s: %w", f, err)
		}
	}
	return nil
}

// suffer a fault of one controller until it is over.
func (k *keeper) suffer(ctx context.Context, f Fault) error {
	switch f.Kind {
	case Kill:
		k.hold()
		sleep(ctx, f.For)
		return k.release()
	case Pause:
		return k.pause(ctx, f.For)
	case SlowDisk:
		return k.disk.slow(ctx, f.For)
	case HungDisk:
		return k.disk.hang(ctx, f.For)
	case FullDisk:
		return k.disk.fill(ctx, f.For)
	case ClockJump:
		return k.jump(ctx, f.By, f.For)
	}
	return fmt.Errorf("unknown step %q", f.Kind)
}

// network holds the faults that are in force; they may overlap.
type network struct {
	mu    sync.Mutex
	force []Fault
}

func (n *network) change(l *netlab.Lab, f Fault, begins bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if begins {
		n.force = append(n.force, f)
	} else {
		n.force = slices.DeleteFunc(n.force, func(g Fault) bool { return g.At == f.At && g.Shape == f.Shape && g.Kind == f.Kind })
	}
	l.Heal()
	l.Shape(l.Hosts(), l.Hosts(), netlab.Link{Delay: near})
	for _, f := range n.force {
		for _, link := range f.Links {
			from, to := []*netlab.Host{l.Host(link[0])}, []*netlab.Host{l.Host(link[1])}
			if f.Kind == Cut {
				l.Cut(from, to)
			} else {
				l.Shape(from, to, netlab.Link{Delay: near + f.By, Loss: 0.01})
			}
		}
	}
}

// restarted lists the controllers that ended by themselves, with their last words.
func (e *deployment) restarted() string {
	var b strings.Builder
	for _, k := range e.keepers {
		k.mu.Lock()
		for _, last := range k.restarts {
			fmt.Fprintf(&b, "%s ended by itself: %s\n", k.Name, last)
		}
		k.mu.Unlock()
	}
	return b.String()
}

// checkSurvivors fails if a controller ended that was only slow or cut off.
func (e *deployment) checkSurvivors(s Schedule) (err error) {
	for i, k := range e.keepers {
		k.mu.Lock()
		if len(k.restarts) > 0 && !s.MayEnd(i+1) {
			err = errors.Join(err, fmt.Errorf("%s ended, although it only had to wait", k.Name))
		}
		k.mu.Unlock()
	}
	return err
}

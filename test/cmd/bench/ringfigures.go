//go:build linux

package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"time"
)

// largeRingNodes is the most that a rotation handles.
const largeRingNodes = 1000

// ringFigures is what one ring costs.
type ringFigures struct {
	// report is the processor time for one answer to a health request, in milliseconds. costs has a value for each of ringCosts.
	report  float64
	costs   []float64
	routine rotationCost
}

// compareRings compares a large ring with a tenth of it. Each ring serves for all its figures, because the large one takes minutes to join.
func (b *bench) compareRings(ctx context.Context) error {
	nodes := cmp.Or(b.agents, largeRingNodes)

	var small ringFigures
	var withoutClients float64
	err := b.withRing(ctx, ringShape{nodes: nodes / 10, controllers: 1}, func(r *largeRing) (err error) {
		withoutClients, err = r.reportCost(ctx)
		return err
	})
	if err != nil {
		return err
	}

	err = b.withRing(ctx, ringShape{nodes: nodes / 10, clients: clientHosts, controllers: 1}, func(r *largeRing) (err error) {
		if small.report, err = r.reportCost(ctx); err != nil {
			return err
		}
		if small.costs, err = r.measureCosts(ctx); err != nil {
			return err
		}
		small.routine, err = r.replaceRoot(ctx, false)
		return err
	})
	if err != nil {
		return err
	}

	b.add(figure{Name: "a report with unchanged clients", Value: small.report, Unit: "ms", Peer: "without clients", PeerValue: num(withoutClients),
		Goal: "< 1.2 x", Holds: yes(small.report < 1.2*withoutClients), Load: ringLoad(nodes / 10)})

	return b.withRing(ctx, ringShape{nodes: nodes, clients: clientHosts, controllers: 1}, func(r *largeRing) error {
		if err := b.addRingCosts(ctx, r, small.costs); err != nil {
			return err
		}
		if err := b.addRoutineRotation(ctx, r, small.routine); err != nil {
			return err
		}
		return b.addEmergency(ctx, r)
	})
}

// rootCost measures only the routine rotation, but with three controllers, because each of them applies every command.
func (b *bench) rootCost(ctx context.Context) error {
	shape := ringShape{nodes: cmp.Or(b.agents, largeRingNodes), clients: clientHosts, controllers: 3}
	return b.withRing(ctx, shape, func(r *largeRing) error {
		cost, err := r.replaceRoot(ctx, false)
		if err != nil {
			return err
		}

		b.add(figure{Name: fmt.Sprintf("three controllers' processor time to replace the root of %d nodes", r.agents),
			Value: cost.processor.Seconds(), Unit: "s", Load: ringLoad(r.agents)})
		return nil
	})
}

func (b *bench) withRing(ctx context.Context, shape ringShape, use func(*largeRing) error) error {
	r, err := b.openRing(ctx, shape)
	defer r.release()
	if err == nil {
		err = use(r)
	}

	if err != nil {
		return fmt.Errorf("%d nodes: %w", shape.nodes, err)
	}
	return nil
}

func (b *bench) addRingCosts(ctx context.Context, r *largeRing, small []float64) error {
	costs, err := r.measureCosts(ctx)
	if err != nil {
		return err
	}
	for i, c := range ringCosts {
		b.addGrowth(c.name, c.unit, c.goal, small[i], costs[i], ringLoad(r.agents))
	}

	written, err := r.entriesOutsideWindow(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "  %g entries outside the window\n", written)
	b.add(figure{Name: "Raft entries in a minute outside a migration's window", Value: written, Unit: "entries", Load: ringLoad(r.agents)})
	return nil
}

func (b *bench) addRoutineRotation(ctx context.Context, r *largeRing, small rotationCost) error {
	cost, err := r.replaceRoot(ctx, false)
	if err != nil {
		return err
	}

	load := ringLoad(r.agents)
	b.add(figure{Name: fmt.Sprintf("root of %d simulated nodes replaced", r.agents), Value: cost.took.Minutes(), Unit: "min",
		Peer: "a tenth of the nodes", PeerValue: num(small.took.Minutes()),
		Goal: "< 30 min, <= 12 x", Holds: yes(cost.took < 30*time.Minute && cost.took <= 12*small.took), Load: load})
	b.addGrowth("controller's processor time for that", "s", 12, small.processor.Seconds(), cost.processor.Seconds(), load)
	b.addGrowth("links closed in a routine rotation", "links", 10, float64(small.closedLinks), float64(cost.closedLinks), load)
	return nil
}

// addEmergency measures how long a ring needs to end every connection that predates its new leaves.
func (b *bench) addEmergency(ctx context.Context, r *largeRing) error {
	cost, err := r.replaceRoot(ctx, true)
	if err != nil {
		return err
	}
	if all := int64(r.agents * (r.agents - 1)); cost.closedLinks < all {
		return fmt.Errorf("closed links: got %d, want at least %d", cost.closedLinks, all)
	}

	b.add(figure{Name: "emergency: every old connection ended", Value: cost.closing.Minutes(), Unit: "min", Goal: "< 60 min",
		Holds: yes(cost.closing < time.Hour), Load: ringLoad(r.agents)})
	b.add(figure{Name: "emergency: root replaced", Value: cost.took.Minutes(), Unit: "min", Load: ringLoad(r.agents)})
	return nil
}

func (b *bench) addGrowth(name, unit string, goal, small, large float64, load string) {
	b.add(figure{Name: name, Value: large, Unit: unit, Peer: "a tenth of the nodes", PeerValue: num(small),
		Goal: fmt.Sprintf("<= %g x", goal), Holds: yes(large <= goal*small), Load: load})
}

func ringLoad(nodes int) string {
	return fmt.Sprintf("%d simulated nodes with %d client hosts and required protections, in three data centres with three racks each; "+
		"a reload takes 3 s, no rest between waves", nodes, clientHosts)
}

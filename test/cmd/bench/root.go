//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/phases"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/fleetsim"
)

// rootNodes is the size of the ring whose root is replaced.
const rootNodes = 1000

// change is the replacement of the root of one cluster.
type change struct {
	control *controllers.Plane
	cluster string
	// isEmergency relaxes all that can be relaxed.
	isEmergency bool
}

func (c change) path() string {
	return "/v1/tenants/default/trustDomains/" + c.cluster + "/rotations"
}

// next makes the authority that the cluster is rotated to.
func (c change) next(ctx context.Context) error {
	base := "/v1/tenants/default/authorities"
	if err := c.control.API.Do(ctx, http.MethodPost, base, map[string]string{"id": nextAuthority, "algorithm": "P-384"}, nil); err != nil {
		return err
	}
	return c.control.API.Do(ctx, http.MethodPost, base+"/"+nextAuthority+"/issuers", map[string]string{"region": "eu-west"}, nil)
}

// begin starts the rotation without rests between waves.
func (c change) begin(ctx context.Context) error {
	var plan rotation.RotationPlan
	if err := c.control.API.Do(ctx, http.MethodPost, c.path()+":plan", object{"authority": nextAuthority, "emergency": c.isEmergency},
		&plan); err != nil {
		return err
	}
	return c.control.API.Do(ctx, http.MethodPost, c.path(),
		map[string]any{"authority": nextAuthority, "emergency": c.isEmergency, "planHash": plan.Hash, "bake": "0s", "reason": "measured"}, nil)
}

// now is the one rotation that there is.
func (c change) now(ctx context.Context) (r rotation.Rotation, err error) {
	var list struct{ Items []rotation.Rotation }
	if err := c.control.API.Do(ctx, http.MethodGet, c.path(), nil, &list); err != nil {
		return r, err
	}
	if len(list.Items) != 1 {
		return r, fmt.Errorf("%d rotations", len(list.Items))
	}
	err = c.control.API.Do(ctx, http.MethodGet, "/v1/"+list.Items[0].Name, nil, &r)
	return r, err
}

// retire withdraws the old root as soon as the gates allow it, but for what except names.
func (c change) retire(ctx context.Context, except ...string) error {
	r, err := c.now(ctx)
	if err != nil {
		return err
	}
	return controllers.Eventually(ctx, 5*time.Minute, func() error {
		var plan rotation.RetirePlan
		if err := c.control.API.Do(ctx, http.MethodPost, "/v1/"+r.Name+":planRetire", map[string]any{}, &plan); err != nil {
			return err
		}
		return c.control.API.Do(ctx, http.MethodPost, "/v1/"+r.Name+":retire",
			map[string]any{"planHash": plan.Hash, "except": except, "reason": "measured"}, nil)
	})
}

// A rotationCost is what the replacement of one ring's root took.
type rotationCost struct {
	took, closing, processor time.Duration
	closedLinks              int64
}

// root compares a routine replacement of the root in a large ring and in a tenth of it.
func (b *bench) root(ctx context.Context) error {
	large := cmp.Or(b.agents, rootNodes)

	var costs [2]rotationCost
	for i, nodes := range []int{large / 10, large} {
		err := b.withRing(ctx, nodes, clientHosts, 3, func(r *largeRing) (err error) {
			costs[i], err = r.replaceRoot(ctx, false)
			return err
		})
		if err != nil {
			return fmt.Errorf("%d nodes: %w", nodes, err)
		}
	}

	small, took, load := costs[0], costs[1].took, rotationLoad(large)
	b.add(figure{Name: fmt.Sprintf("root of %d simulated nodes replaced", large), Value: took.Minutes(), Unit: "min",
		Peer: "a tenth of the nodes", PeerValue: num(small.took.Minutes()),
		Goal: "< 30 min, <= 12 x", Holds: yes(took < 30*time.Minute && took <= 12*small.took), Load: load})
	b.addGrowth("controllers' processor time for that", "s", 12, small.processor.Seconds(), costs[1].processor.Seconds(), load)
	b.addGrowth("links closed in a routine rotation", "links", 10, float64(small.closedLinks), float64(costs[1].closedLinks), load)
	return nil
}

// emergency measures how long a large ring needs to end every connection that predates its new leaves.
func (b *bench) emergency(ctx context.Context) error {
	nodes := cmp.Or(b.agents, rootNodes)
	return b.withRing(ctx, nodes, clientHosts, 3, func(r *largeRing) error {
		cost, err := r.replaceRoot(ctx, true)
		if err != nil {
			return err
		}
		if all := int64(nodes * (nodes - 1)); cost.closedLinks < all {
			return fmt.Errorf("closed links: got %d, want at least %d", cost.closedLinks, all)
		}

		b.add(figure{Name: "emergency: every old connection ended", Value: cost.closing.Minutes(), Unit: "min", Goal: "< 60 min",
			Holds: yes(cost.closing < time.Hour), Load: rotationLoad(nodes)})
		b.add(figure{Name: "emergency: root replaced", Value: cost.took.Minutes(), Unit: "min", Load: rotationLoad(nodes)})
		return nil
	})
}

func rotationLoad(nodes int) string {
	return fmt.Sprintf("%d simulated nodes with %d client hosts, in three data centres with three racks each; a reload takes 3 s, "+
		"no rest between waves; three controllers", nodes, clientHosts)
}

// proven asks whether each store of a ring is in use. An agent may not hear the answer to its last report on a busy machine.
func proven(ctx context.Context, p *controllers.Plane, r fleetsim.Ring) error {
	in := 0
	for token := ""; ; {
		var page struct {
			Items []struct {
				Name   string
				Stores []struct{ State string }
			}
			NextPageToken string
		}
		if err := p.API.Do(ctx, http.MethodGet, filepath.Dir(clusterPath)+"/"+r.Cluster+"/nodes?pageSize=500&pageToken="+token,
			nil, &page); err != nil {
			return err
		}
		for _, n := range page.Items {
			if len(n.Stores) == 0 || n.Stores[0].State != "proven" {
				return fmt.Errorf("%s is not proven", n.Name)
			}
			in++
		}
		if token = page.NextPageToken; token == "" {
			break
		}
	}
	if in != r.Nodes {
		return fmt.Errorf("%d of %d nodes are known", in, r.Nodes)
	}
	return nil
}

// replaceRoot runs a whole rotation, and says how long each phase took.
func (r *largeRing) replaceRoot(ctx context.Context, isEmergency bool) (cost rotationCost, _ error) {
	c := change{control: r.p, cluster: r.ring.Cluster, isEmergency: isEmergency}
	if err := c.next(ctx); err != nil {
		return cost, err
	}

	before, err := r.usage()
	if err != nil {
		return cost, err
	}
	began := time.Now()
	if err := every(ctx, 2*time.Second, 5*time.Minute, func() error { return c.begin(ctx) }); err != nil {
		return cost, err
	}

	for _, phase := range []phases.Phase{phases.Distribute, phases.Reissue, phases.Reissued, phases.Retire} {
		since := time.Now()
		if err := every(ctx, 5*time.Second, time.Hour, func() error { return c.hasLeft(ctx, phase) }); err != nil {
			return cost, err
		}

		fmt.Fprintf(os.Stderr, "  %s took %s\n", phase, time.Since(since).Round(time.Second))
		if phase == phases.Reissued {
			cost.closing = time.Since(since)
		}
	}

	after, err1 := r.usage()
	closed, err2 := r.closedLinks(ctx)
	cost.took, cost.processor, cost.closedLinks = time.Since(began), after.CPU-before.CPU, closed
	return cost, errors.Join(err1, err2)
}

// hasLeft returns nil once the rotation is past a phase. It retires the old root when nothing else is in the way.
func (c change) hasLeft(ctx context.Context, phase phases.Phase) error {
	var list struct{ Items []rotation.Rotation }
	if err := c.control.API.Do(ctx, http.MethodGet, c.path(), nil, &list); err != nil {
		return err
	}

	order := []phases.Phase{phases.Distribute, phases.Reissue, phases.Reissued, phases.Retire, phases.Done}
	if len(list.Items) == 1 && slices.Index(order, list.Items[0].Phase) > slices.Index(order, phase) {
		return nil
	}
	if phase != phases.Reissued || c.isEmergency {
		return fmt.Errorf("still in phase %s", phase)
	}

	r, err := c.now(ctx)
	if err != nil || len(r.Reasons) > 1 { // the last reason is that a person must retire
		return errors.Join(err, fmt.Errorf("phase %s: %d reasons", r.Phase, len(r.Reasons)))
	}
	return c.retire(ctx)
}

//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/fleetsim"
)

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

// authority returns the CA that the cluster is rotated to. An emergency can follow a routine rotation.
func (c change) authority() string {
	if c.isEmergency {
		return "after-leak"
	}
	return nextAuthority
}

// next makes the authority that the cluster is rotated to.
func (c change) next(ctx context.Context) error {
	base := "/v1/tenants/default/authorities"
	if err := c.control.API.Do(ctx, http.MethodPost, base, map[string]string{"id": c.authority(), "algorithm": "P-384"}, nil); err != nil {
		return err
	}
	return c.control.API.Do(ctx, http.MethodPost, base+"/"+c.authority()+"/issuers", map[string]string{"region": "eu-west"}, nil)
}

// begin starts the rotation without rests between waves.
func (c change) begin(ctx context.Context) error {
	var plan rotation.RotationPlan
	if err := c.control.API.Do(ctx, http.MethodPost, c.path()+":plan", object{"authority": c.authority(), "emergency": c.isEmergency},
		&plan); err != nil {
		return err
	}
	return c.control.API.Do(ctx, http.MethodPost, c.path(),
		map[string]any{"authority": c.authority(), "emergency": c.isEmergency, "planHash": plan.Hash, "bake": "0s", "reason": "measured"}, nil)
}

// listed returns the rotation as a list shows it, without its gates.
func (c change) listed(ctx context.Context) (rotation.Rotation, error) {
	var list struct{ Items []rotation.Rotation }
	if err := c.control.API.Do(ctx, http.MethodGet, c.path(), nil, &list); err != nil {
		return rotation.Rotation{}, err
	}

	i := slices.IndexFunc(list.Items, func(r rotation.Rotation) bool { return filepath.Base(r.After) == c.authority() })
	if i < 0 {
		return rotation.Rotation{}, fmt.Errorf("no rotation to %s", c.authority())
	}
	return list.Items[i], nil
}

// now returns the whole rotation.
func (c change) now(ctx context.Context) (rotation.Rotation, error) {
	r, err := c.listed(ctx)
	if err != nil {
		return r, err
	}
	err = c.control.API.Do(ctx, http.MethodGet, "/v1/"+r.Name, nil, &r)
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

	before, err1 := r.usage()
	closedBefore, err2 := r.closedLinks(ctx)
	if err := errors.Join(err1, err2); err != nil {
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
		if phase == phases.Reissued || phase == phases.Retire { // an emergency closes most connections after the retire
			cost.closing += time.Since(since)
		}
	}

	after, err1 := r.usage()
	closed, err2 := r.closedLinks(ctx)
	cost.took, cost.processor, cost.closedLinks = time.Since(began), after.CPU-before.CPU, closed-closedBefore
	fmt.Fprintf(os.Stderr, "  %d nodes: %s, %s of processor time, %d links\n", r.agents, cost.took, cost.processor, cost.closedLinks)
	return cost, errors.Join(err1, err2)
}

// hasLeft returns nil once the rotation is past a phase. It retires the old root when nothing else is in the way.
func (c change) hasLeft(ctx context.Context, phase phases.Phase) error {
	listed, err := c.listed(ctx)
	if err != nil {
		return err
	}

	order := []phases.Phase{phases.Distribute, phases.Reissue, phases.Reissued, phases.Retire, phases.Done}
	if slices.Index(order, listed.Phase) > slices.Index(order, phase) {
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

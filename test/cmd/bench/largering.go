//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/fleetsim"
)

// clientHosts is how many client hosts are connected to each node of a simulated ring.
const clientHosts = 200

// A largeRing is one lifelike simulated ring with its own controllers.
type largeRing struct {
	*crowd
	ring    fleetsim.Ring
	release func()
}

func (r *largeRing) path() string { return filepath.Dir(clusterPath) + "/" + r.ring.Cluster }

func (r *largeRing) get(ctx context.Context, path string, out any) error {
	return r.p.API.Do(ctx, http.MethodGet, path, nil, out)
}

func (r *largeRing) post(ctx context.Context, path string, in, out any) error {
	return r.p.API.Do(ctx, http.MethodPost, path, in, out)
}

// A ringShape says how large a ring is. clients counts the client hosts of each node.
type ringShape struct{ nodes, clients, controllers int }

// openRing starts a secured ring in three data centres with three racks each. The caller calls release, also after an error.
func (b *bench) openRing(ctx context.Context, shape ringShape) (r *largeRing, err error) {
	nodes := shape.nodes
	r = &largeRing{crowd: &crowd{b: b, agents: nodes}, release: func() {},
		ring: fleetsim.Ring{Cluster: "large", First: 1, Nodes: nodes, Datacenters: 3, Racks: 3}}

	dir, err := os.MkdirTemp("/dev/shm", "csm-ring-")
	if err != nil {
		return r, fmt.Errorf("agents' folders are kept in memory: %w", err)
	}

	var stopPlane func()
	if r.p, stopPlane, err = b.plane(ctx, filepath.Base(dir), shape.controllers); err != nil {
		return r, errors.Join(err, os.RemoveAll(dir))
	}
	r.release = func() {
		r.stop()
		stopPlane()
		_ = os.RemoveAll(dir) // it is in memory
	}

	if err := b.authority(ctx, r.p); err != nil {
		return r, err
	}
	if err := r.join(ctx, dir, shape.clients); err != nil {
		return r, fmt.Errorf("join %d nodes: %w", nodes, err)
	}
	return r, r.protect(ctx)
}

func (r *largeRing) join(ctx context.Context, dir string, clients int) error {
	body := map[string]string{"id": r.ring.Cluster, "authority": authorityID, "cassandraName": r.ring.Cluster, "region": "eu-west"}
	if err := r.post(ctx, filepath.Dir(clusterPath), body, nil); err != nil {
		return err
	}

	pace := fleetsim.Pace{Reload: 3 * time.Second, Ask: 20 * time.Millisecond, Handshake: 20 * time.Millisecond, Boot: time.Second}
	s, err := fleetsim.Over(r.p, dir, 1, pace, r.ring)
	if err != nil {
		return err
	}
	s.Lifelike, s.Clients, s.Ramp = true, clients, fleetRamp/2
	if err := fleetsim.Lay(ctx, s, fleetsim.TokensOf(r.p)); err != nil {
		return err
	}

	began := time.Now()
	r.specs = []fleetsim.Spec{s}
	if err := r.start(ctx, func(a fleetsim.Agent) bool { return a.Open && a.Moves > 0 }); err != nil {
		return err
	}

	err = every(ctx, 5*time.Second, time.Minute+time.Duration(r.agents)*time.Second, func() error { return proven(ctx, r.p, r.ring) })
	fmt.Fprintf(os.Stderr, "  %d nodes joined and were proved in %s\n", r.agents, time.Since(began).Round(time.Second))
	return err
}

// protect requires the protections that the nodes have, and waits until all have tried them.
func (r *largeRing) protect(ctx context.Context) error {
	err := every(ctx, 5*time.Second, 3*time.Minute, func() error { return r.post(ctx, r.path()+":keepProtections", object{}, nil) })
	if err != nil {
		return fmt.Errorf("keep the protections: %w", err)
	}

	return every(ctx, 5*time.Second, 3*time.Minute+time.Duration(r.agents)*time.Second, func() error {
		var status struct {
			Protections []struct{ Name, Untested string }
		}
		err := r.get(ctx, r.path()+"/protections", &status)
		for _, p := range status.Protections {
			if p.Untested != "" {
				err = fmt.Errorf("the protection %s is not tried: %s", p.Name, p.Untested)
			}
		}
		return err
	})
}

// every is controllers.Eventually with a pause, for questions that would disturb a measurement.
func every(ctx context.Context, interval, within time.Duration, try func() error) error {
	return controllers.Eventually(ctx, within, func() error {
		err := try()
		if err != nil {
			err = errors.Join(err, pause(ctx, interval))
		}
		return err
	})
}

// closedLinks counts the internode connections that the agents have closed.
func (r *largeRing) closedLinks(ctx context.Context) (closed int64, _ error) {
	all, err := r.all(ctx)
	for _, a := range all {
		closed += a.ClosedLinks
	}
	return closed, err
}

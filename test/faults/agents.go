//go:build linux

package main

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/fleetsim"
)

const (
	ringNodes = 3
	nodes     = "/v1/tenants/default/clusters/ring/nodes"
)

// node is what the controllers say of a simulated node.
type node struct {
	Name   string
	Agent  struct{ Connected bool }
	Stores []struct{ State, LeafSHA256 string }
}

func (e *deployment) agentsDir() string { return filepath.Join(e.dir, "agents") }

// startAgents joins a ring of real agents beside simulated nodes, and waits for their certificates. They sit with the clients.
func (e *deployment) startAgents(ctx context.Context, seed uint64, bin string) error {
	cluster := map[string]any{"id": "ring", "authority": "root", "cassandraName": "ring", "region": regions[0]}
	if err := e.plane.API.Do(ctx, http.MethodPost, "/v1/tenants/default/clusters", cluster, nil); err != nil {
		return fmt.Errorf("create the cluster: %w", err)
	}
	if err := os.Mkdir(e.agentsDir(), 0o700); err != nil {
		return err
	}

	ring := fleetsim.Ring{Cluster: "ring", First: 1, Nodes: ringNodes, Datacenters: 1, Racks: ringNodes}
	s, err := fleetsim.Over(e.plane, e.agentsDir(), seed, fleetsim.Pace{}, ring)
	if err != nil {
		return err
	}
	s.Sources, s.Listen = e.office.Range, netip.AddrPortFrom(e.office.Address, 9000).String()
	if err := fleetsim.Lay(ctx, s, fleetsim.TokensOf(e.plane)); err != nil {
		return fmt.Errorf("lay out the ring: %w", err)
	}
	if e.agents, err = fleetsim.StartIn(e.office, s, bin, e.agentsHand.Entry()); err != nil {
		return err
	}

	return controllers.Eventually(ctx, recovery, func() error {
		_, err := e.servingNodes(ctx)
		return err
	})
}

func (e *deployment) stopAgents() error {
	if e.agents != nil {
		e.agents.Kill()
		e.agents = nil
	}
	return os.RemoveAll(e.agentsDir())
}

// servingNodes returns the nodes, if each is connected and has proved certificates that are valid now.
func (e *deployment) servingNodes(ctx context.Context) ([]node, error) {
	var list struct{ Items []node }
	if err := e.plane.API.Do(ctx, http.MethodGet, nodes, nil, &list); err != nil {
		return nil, err
	}
	if len(list.Items) != ringNodes {
		return nil, fmt.Errorf("%d of %d nodes have joined", len(list.Items), ringNodes)
	}

	for _, n := range list.Items {
		if !n.Agent.Connected || len(n.Stores) == 0 {
			return nil, fmt.Errorf("%s is not connected, or has no store", n.Name)
		}
		for _, s := range n.Stores {
			if s.State != "proven" {
				return nil, fmt.Errorf("a store of %s is %s", n.Name, s.State)
			}

			var leaf validity
			if err := e.plane.API.Do(ctx, http.MethodGet, certificates+"/"+s.LeafSHA256, nil, &leaf); err != nil {
				return nil, err
			}
			if err := leaf.check(time.Now()); err != nil {
				return nil, fmt.Errorf("%s: %w", n.Name, err)
			}
		}
	}
	return list.Items, nil
}

// renewAll asks each node for new certificates.
func (e *deployment) renewAll(ctx context.Context, all []node) error {
	for _, n := range all {
		if err := e.plane.API.Do(ctx, http.MethodPost, "/v1/"+n.Name+":renew", map[string]string{"reason": "a fault"}, nil); err != nil {
			return fmt.Errorf("renew %s: %w", n.Name, err)
		}
	}
	return nil
}

// checkRenewals waits until the nodes are well, and then until each has renewed.
func (e *deployment) checkRenewals(ctx context.Context) error {
	var before []node
	err := controllers.Eventually(ctx, recovery, func() (err error) {
		if before, err = e.servingNodes(ctx); err != nil {
			return err
		}
		return e.renewAll(ctx, before)
	})
	if err != nil {
		return err
	}

	return controllers.Eventually(ctx, recovery, func() error {
		after, err := e.servingNodes(ctx)
		for k, n := range after {
			if slices.Equal(n.Stores, before[k].Stores) {
				return fmt.Errorf("%s has not renewed", n.Name)
			}
		}
		return err
	})
}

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
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// simulated is how many agents each region has besides the one of the real Cassandra.
const simulated = 12

// populate starts the simulated agents of each region, in a host of their own beside its controller.
func (d *drill) populate(ctx context.Context, bin, dir string) error {
	for k, region := range regions {
		cluster := "sim-" + region
		if err := d.api().Do(ctx, http.MethodPost, "/v1/tenants/default/clusters",
			map[string]any{"id": cluster, "authority": "root", "cassandraName": cluster, "region": region}, nil); err != nil {
			return err
		}
		host := d.lab.Hosts(region)[1]
		folder := filepath.Join(dir, cluster)
		if err := os.Mkdir(folder, 0o700); err != nil {
			return err
		}
		r := fleetsim.Ring{Cluster: cluster, First: 1 + k*simulated, Nodes: simulated, Datacenters: 1, Racks: 3, Datacenter: region}
		s, err := fleetsim.Over(d.plane, folder, uint64(k+1), fleetsim.Pace{}, r)
		if err != nil {
			return err
		}
		// Their agent.yaml names one controller; they learn of the others.
		s.Controllers = []string{d.plane.Controllers[k].Address(9641)}
		s.Mode, s.Sources, s.Listen, s.Ramp = "observe", host.Range, netip.AddrPortFrom(host.Address, 9000).String(), 10
		if err := fleetsim.Lay(ctx, s, fleetsim.TokensOf(d.plane)); err != nil {
			return err
		}
		f, err := fleetsim.StartIn(host, s, bin)
		if err != nil {
			return err
		}
		d.fleets = append(d.fleets, f)
	}
	return nil
}

// cassandra starts a real Cassandra with its agent in the region, and waits until its certificate is proved.
func (d *drill) cassandra(ctx context.Context, region, bin, dir, cache string) error {
	dist, err := ring.Prepare(ctx, filepath.Join(cache, ring.Version), true, func(what string) { d.say("%s", what) })
	if err != nil {
		return err
	}
	host := d.lab.Hosts(region)[1]
	r, err := ring.New(dist,
		ring.Options{Dir: filepath.Join(dir, "cassandra"), Cluster: "real", Addresses: []netip.Addr{host.Address},
			Datacenters: []string{region}})
	if err != nil {
		return err
	}
	d.ring = r
	n := r.Nodes[0]
	n.Enter = host.Enter()
	clusters := "/v1/tenants/default/clusters"
	if err := d.api().Do(ctx, http.MethodPost, clusters,
		map[string]any{"id": "real", "authority": "root", "cassandraName": "real", "region": region}, nil); err != nil {
		return err
	}
	d.agent = controllers.NewAgent(filepath.Join(dir, "agent"), bin, n)
	if err := d.agent.Write(d.plane.Fleet("real"), "manage"); err != nil {
		return err
	}
	dns, ips := d.agent.Names("real.example")
	var token struct{ Token string }
	if err := d.api().Do(ctx, http.MethodPost, clusters+"/real/joinTokens",
		map[string]any{"node": n.Name, "dns": dns, "ips": ips}, &token); err != nil {
		return err
	}
	if err := os.WriteFile(d.agent.Token, []byte(token.Token+"\n"), 0o600); err != nil {
		return err
	}
	if err := d.agent.Start(); err != nil {
		return err
	}
	if err := d.node(ctx, time.Minute, "installed-unproven", "proven"); err != nil {
		return err
	}
	if err := r.Start(ctx); err != nil {
		return err
	}
	return d.node(ctx, 2*time.Minute, "proven")
}

// node waits until the store of the real Cassandra is in one of some states, with its agent connected.
func (d *drill) node(ctx context.Context, within time.Duration, states ...string) error {
	return controllers.Eventually(ctx, within, func() error {
		var v struct {
			Why    string
			Agent  struct{ Connected bool }
			Stores []struct{ State string }
		}
		if err := d.api().Do(ctx, http.MethodGet, "/v1/tenants/default/clusters/real/nodes/n1", nil, &v); err != nil {
			return err
		}
		if len(v.Stores) == 0 || !v.Agent.Connected ||
			slices.ContainsFunc(v.Stores, func(s struct{ State string }) bool { return !slices.Contains(states, s.State) }) {
			return fmt.Errorf("the real Cassandra is not %v: %s", states, v.Why)
		}
		return nil
	})
}

// where counts the simulated agents of a region by the region of the controller at which their stream is open; "none"
// are those without one.
func (d *drill) where(ctx context.Context, region string) (map[string]int, error) {
	agents, err := d.fleets[slices.Index(regions, region)].Agents(ctx)
	out := map[string]int{}
	for _, a := range agents {
		at := "none"
		for _, c := range d.plane.Controllers {
			if a.Open && a.Controller == c.Address(9641) {
				at = c.Region
			}
		}
		out[at]++
	}
	return out, err
}

// gathered waits until the agents of some regions are where they are to be, and gives the time that it took.
func (d *drill) gathered(ctx context.Context, within time.Duration, of []string, right func(home, at string) bool) (time.Duration, error) {
	began := time.Now()
	err := controllers.Eventually(ctx, within, func() error {
		for _, region := range of {
			at, err := d.where(ctx, region)
			if err != nil {
				return err
			}
			for a := range at {
				if !right(region, a) {
					return fmt.Errorf("the agents of %s are at %v", region, at)
				}
			}
		}
		return nil
	})
	return time.Since(began), err
}

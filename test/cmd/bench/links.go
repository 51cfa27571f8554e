//go:build linux

package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/links"
	"github.com/cassandra-security-manager/csm/test/harness/handmade"
	"github.com/cassandra-security-manager/csm/test/harness/netlab"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

const (
	// linkNodes is one more than the replicas, so that some coordinators hold none.
	linkNodes = 4
	linkDelay = 20 * time.Millisecond
)

// closingMethod is how the nodes close connections during one period of the load.
type closingMethod struct {
	name                   string
	closes, resets, spaced bool
}

// closingMethods are ordered by harm, so that no period inherits the missed writes of a worse one.
var closingMethods = []closingMethod{
	{name: "control"},
	{name: "drained", closes: true},
	{name: "spaced resets", closes: true, resets: true, spaced: true},
	{name: "unspaced resets", closes: true, resets: true},
}

// linkRing is a real ring with delay between its nodes.
type linkRing struct {
	*ring.Ring
	lab    *netlab.Lab
	client *tls.Config
}

// closingLinks counts the queries that fail under each method of closing internode connections.
func (b *bench) closingLinks(ctx context.Context) error {
	period := time.Minute
	if b.short {
		period /= 10
	}

	lab, err := netlab.New(append(slices.Repeat([]string{"ring"}, linkNodes), "client")...)
	if err != nil {
		return fmt.Errorf("create the network: %w", err)
	}
	defer lab.Close()
	lab.Shape(lab.Hosts("ring"), lab.Hosts("ring"), netlab.Link{Delay: linkDelay})

	r, err := newLinkRing(ctx, lab, b.work)
	if err != nil {
		return fmt.Errorf("set up the ring: %w", err)
	}
	defer r.Kill()

	load, err := r.start(ctx)
	if err != nil {
		return fmt.Errorf("start the ring: %w", err)
	}
	defer load.session.Close()

	load.capacity(ctx, period*2/3) // warms the JVMs
	rate := load.capacity(ctx, period/6) / 2
	if rate < 1 {
		return errors.New("the ring answers no queries")
	}

	for _, m := range closingMethods {
		stop := load.start(ctx, rate)
		cuts, err := r.closeUntil(ctx, m, time.Now().Add(period))
		counts := stop()
		if err != nil {
			return fmt.Errorf("%s: %w", m.name, err)
		}
		b.addLinkFigures(m, cuts, counts,
			fmt.Sprintf("%d nodes %s apart, %.0f queries/s for %s, %d cuts", linkNodes, linkDelay, rate, period, cuts))
	}
	return nil
}

func (b *bench) addLinkFigures(m closingMethod, cuts int, counts []queryCount, load string) {
	var sent, failed, atQuorum float64
	for _, c := range counts {
		b.add(figure{Name: fmt.Sprintf("%s: failed %s", m.name, c.kind), Value: c.failed, Unit: fmt.Sprintf("of %.0f", c.sent), Load: load})
		if c.lastError != nil {
			fmt.Fprintln(os.Stderr, "   ", c.lastError)
		}

		sent, failed = sent+c.sent, failed+c.failed
		if c.kind.isQuorumOfThree() {
			atQuorum += c.failed
		}
	}

	total := figure{Name: m.name + ": failed queries", Value: failed, Unit: fmt.Sprintf("of %.0f in %d cuts", sent, cuts),
		Peer: "at a quorum of three", PeerValue: num(atQuorum), Load: load}
	if !m.resets {
		total.Goal, total.Holds = "0 at a quorum of three", yes(atQuorum == 0)
	}
	b.add(total)
}

// newLinkRing writes the configuration and the stores of each node.
func newLinkRing(ctx context.Context, lab *netlab.Lab, dir string) (*linkRing, error) {
	dist, err := ring.Prepare(ctx, filepath.Join("build/cassandra", ring.Version), true, func(s string) { fmt.Fprintln(os.Stderr, " ", s) })
	if err != nil {
		return nil, err
	}

	var addresses []netip.Addr
	for _, h := range lab.Hosts("ring") {
		addresses = append(addresses, h.Address)
	}
	r := &linkRing{lab: lab}
	if r.Ring, err = ring.New(dist, ring.Options{Dir: dir, Cluster: "links", Addresses: addresses}); err != nil {
		return nil, err
	}

	testing.Init() // package handmade needs a testing.TB
	testing.Benchmark(func(t *testing.B) {
		if r.client != nil {
			return
		}
		ca := handmade.New(t)
		for i, n := range r.Nodes {
			n.Enter = lab.Host(i + 1).Enter()
			ca.Equip(n)
		}
		cert, roots := ca.Client("load")
		r.client = &tls.Config{Certificates: []tls.Certificate{cert}, RootCAs: roots}
	})
	if r.client == nil {
		return nil, errors.New("failed to write the stores")
	}
	return r, nil
}

// start starts the nodes and connects to them.
func (r *linkRing) start(ctx context.Context) (*mixedLoad, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()

	if err := r.Start(ctx); err != nil {
		return nil, err
	}
	if err := r.WaitUp(ctx); err != nil {
		return nil, err
	}
	return openMixedLoad(ctx, r.Hosts(), r.lab.Hosts("client")[0], r.client)
}

// closeUntil lets the nodes take turns at closing all their connections. It returns how often a pair of nodes was cut.
func (r *linkRing) closeUntil(ctx context.Context, m closingMethod, end time.Time) (cuts int, err error) {
	if !m.closes {
		return 0, sleepUntil(ctx, end)
	}

	for turn := 0; time.Now().Before(end); turn++ {
		more, err := r.cycle(ctx, turn%linkNodes, m, end)
		if err != nil {
			return 0, fmt.Errorf("node %d: %w", turn%linkNodes+1, err)
		}
		cuts += more
	}
	return cuts, nil
}

// cycle carries out one request on one node, with the agent's decisions and system calls.
func (r *linkRing) cycle(ctx context.Context, node int, m closingMethod, end time.Time) (cuts int, err error) {
	instance, _, err := cassandra.Read(r.Nodes[node].Config)
	if err != nil {
		return 0, err
	}
	port, table := links.PortOf(instance), links.KernelOf(r.lab.Host(node+1).Namespace)
	book := links.Open(filepath.Join(r.Nodes[node].Dir, "links.json"), table, clockwork.NewRealClock())

	v := links.View{Request: 1, Until: end, MustReset: m.resets, Settled: time.Now()}
	if m.spaced {
		v.Spacing = instance.RequestTimeout
	}

	for err = book.Record(port); err == nil; {
		v.Present, v.Unread = book.Look(port, true)
		v.Now, v.Memory = time.Now(), book.Memory()

		switch a := links.Decide(v); a.Step {
		case links.CloseLinks:
			cuts++
			err = errors.Join(book.Begin(links.Cut{Peer: a.Peer, Links: a.Links, At: v.Now, Drained: a.Drain}),
				links.Close(table, port, a.Links, a.Drain))
		case links.PeerReconnected:
			v.Settled, err = v.Now, book.Back()
		case links.Finish:
			if a.Code != links.ResultDone && a.Code != links.ResultLapsed {
				return cuts, errors.New(a.Message)
			}
			return cuts, nil
		default:
			err = sleepUntil(ctx, a.Again)
		}
	}
	return cuts, err
}

func sleepUntil(ctx context.Context, t time.Time) error {
	select {
	case <-ctx.Done():
	case <-time.After(time.Until(t)):
	}
	return ctx.Err()
}

package proxy

import (
	"context"
	"crypto/x509"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const (
	// refreshEvery is the longest time between two reads of the routes. An unknown host ID shortens it to refreshRest.
	refreshEvery = 5 * time.Second
	refreshRest  = 500 * time.Millisecond
	// sourceTimeout limits each call of the Source.
	sourceTimeout = 15 * time.Second
	// newNodeWait is how long a client with an unknown host ID waits for the next routes.
	newNodeWait = 2 * time.Second
)

// routes is an indexed RoutingTable. It does not change once it is published. Its Host is empty if there is no gateway.
type routes struct {
	RoutingTable
	byHostID map[string]NodeRoute
	// contactPoints are the local nodes of the best rank.
	contactPoints    []NodeRoute
	anchors, issuers []*x509.Certificate
	readTime         time.Time
	// replaced is closed when the next routes are published.
	replaced chan struct{}
}

// rank is higher for a node that is more likely to serve a new driver. Other data centres have 0.
func (n NodeRoute) rank() int {
	switch {
	case !n.Local:
		return 0
	case !n.Running:
		return 1
	case n.LacksName:
		return 2
	}
	return 3
}

func index(t RoutingTable, now time.Time) (r *routes, err error) {
	r = &routes{RoutingTable: t, byHostID: map[string]NodeRoute{}, readTime: now, replaced: make(chan struct{})}
	best := 1
	for _, n := range t.Routes {
		best = max(best, n.rank())
	}
	for _, n := range t.Routes {
		r.byHostID[n.HostID] = n
		if n.rank() == best {
			r.contactPoints = append(r.contactPoints, n)
		}
	}
	if r.issuers, err = certificate.ParseAll(t.Issuers); err != nil {
		return r, err
	}
	r.anchors, err = certificate.ParseAll(t.Anchors)
	return r, err
}

// someContactPoints returns up to n contact points in random order, which spreads clients over the nodes.
func (r *routes) someContactPoints(n int) (some []NodeRoute) {
	for _, i := range rand.Perm(len(r.contactPoints))[:min(n, len(r.contactPoints))] {
		some = append(some, r.contactPoints[i])
	}
	return some
}

// match returns the nodes to try for a server name. Clients such as cqlsh send none, or the gateway's own.
func (r *routes) match(serverName string) []NodeRoute {
	serverName = strings.ToLower(serverName)
	if n, ok := r.byHostID[serverName]; ok {
		return []NodeRoute{n}
	}
	if serverName == "" || serverName == r.Host {
		return r.someContactPoints(dialAttempts)
	}
	return nil
}

// lookUp is match on the newest routes. A driver may learn of a new node from the ring before the gateway does.
func (p *Proxy) lookUp(serverName string) []NodeRoute {
	r := p.routes.Load()
	if nodes := r.match(serverName); len(nodes) > 0 {
		return nodes
	}
	signal(p.refreshNow)
	select {
	case <-r.replaced:
	case <-time.After(newNodeWait):
	}
	return p.routes.Load().match(serverName)
}

func (p *Proxy) followRoutes(ctx context.Context) {
	failures := failureLog{log: p.Logger, failed: "failed to read the routes", recovered: "read the routes again"}
	for ctx.Err() == nil {
		failures.note(ctx, p.refresh(ctx))
		p.pause(ctx, refreshRest, nil)
		p.pause(ctx, refreshEvery-refreshRest, p.refreshNow)
	}
}

func (p *Proxy) refresh(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	t, sourceErr := p.Source.Routes(ctx)
	if sourceErr != nil && !fault.HasReason(sourceErr, "no-gateway") {
		return sourceErr
	}
	next, err := index(t, p.Clock.Now())
	if err != nil {
		return err
	}
	previous := p.routes.Swap(next)
	close(previous.replaced)
	signal(p.routesRead)
	p.save(ctx)
	if !slices.Equal(previous.Routes, next.Routes) {
		p.Logger.Info("routes changed", "nodes", len(next.Routes), "contact_points", len(next.contactPoints))
	}
	if next.Host == "" && previous.Host != "" {
		p.cql.closeOpen()
	}
	return sourceErr
}

// pause returns after d, or earlier if wake is signalled or ctx ends.
func (p *Proxy) pause(ctx context.Context, d time.Duration, wake <-chan struct{}) {
	t := p.Clock.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.Chan():
	case <-wake:
	case <-ctx.Done():
	}
}

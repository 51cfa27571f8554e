package ringdb

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxParallelNodes limits the nodes that are asked at once.
const maxParallelNodes = 32

// ErrClosed means that a pool was closed while it was in use, as for a new login or CA. It says nothing about the ring.
var ErrClosed = errors.New("the controller closed its sessions")

// Pool keeps one session for each node of a ring, because each login costs the node a bcrypt hash.
type Pool struct {
	login Login

	mu     sync.Mutex
	conns  map[string]*Conn
	failed map[string]bool
	closed bool
}

// NewPool returns a pool without sessions.
func NewPool(login Login) *Pool {
	return &Pool{login: login, conns: map[string]*Conn{}, failed: map[string]bool{}}
}

// Close ends all sessions. Later calls fail.
func (p *Pool) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.conns {
		c.Close()
	}
	p.closed = true
}

// Err returns a fault that wraps ErrClosed after Close, and nil before.
func (p *Pool) Err() error {
	p.mu.Lock()
	defer p.mu.Unlock()

	if !p.closed {
		return nil
	}
	return fault.Wrap(ErrClosed, fault.Unavailable, "ring-sessions-closed", "the work on the ring was interrupted").Do("try again")
}

// Retain closes the sessions on all other nodes, which have left the ring.
func (p *Pool) Retain(nodes []Node) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for address := range p.failed { // it has an entry for every address that was dialled
		if slices.ContainsFunc(nodes, func(n Node) bool { return n.Address == address }) {
			continue
		}
		if c := p.conns[address]; c != nil {
			c.Close()
		}
		delete(p.conns, address)
		delete(p.failed, address)
	}
}

func (p *Pool) conn(ctx context.Context, node Node) (c *Conn, reused bool, err error) {
	p.mu.Lock()
	c = p.conns[node.Address]
	p.mu.Unlock()
	if c != nil {
		return c, true, nil
	}
	if ctx.Err() != nil {
		return nil, false, fault.From(ctx.Err())
	}
	c, err = Dial(node, p.login)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failed[node.Address] = err != nil; err != nil {
		return nil, false, err
	}
	if other := p.conns[node.Address]; other != nil {
		c.Close()
		return other, false, nil
	}
	if p.conns[node.Address] = c; p.closed {
		c.Close()
	}
	return c, false, nil
}

// On runs work on one node. If a kept session turns out to be dead, work runs again on a new one.
func (p *Pool) On(ctx context.Context, node Node, work func(*Conn) error) error {
	if err := p.Err(); err != nil {
		return err
	}

	c, reused, err := p.conn(ctx, node)
	if err != nil {
		return cmp.Or(p.Err(), err)
	}
	if err = work(c); !fault.HasReason(err, reasonBroken) {
		return err
	}

	p.mu.Lock()
	if p.conns[node.Address] == c {
		delete(p.conns, node.Address)
	}
	p.mu.Unlock()
	c.Close()
	if reused {
		return p.On(ctx, node, work)
	}
	return cmp.Or(p.Err(), err)
}

// Any runs work on one node after another, until a node is available. Nodes that answered before come first.
func (p *Pool) Any(ctx context.Context, nodes []Node, work func(*Conn) error) error {
	p.mu.Lock()
	rank := func(n Node) int {
		switch {
		case p.conns[n.Address] != nil:
			return 0
		case p.failed[n.Address]:
			return 2
		}
		return 1
	}
	nodes = slices.SortedStableFunc(slices.Values(nodes), func(a, b Node) int { return cmp.Compare(rank(a), rank(b)) })
	p.mu.Unlock()
	var first error
	for _, node := range nodes {
		err := p.On(ctx, node, work)
		if !fault.Is(err, fault.Unavailable) {
			return err
		}
		if LacksReplicas(err) && !LacksReplicas(first) { // an answer says more than a node that is down
			first = err
		}
		if first = cmp.Or(first, err); ctx.Err() != nil {
			break
		}
	}
	return first
}

// Each runs work on all nodes, and returns the error of each.
func (p *Pool) Each(ctx context.Context, nodes []Node, work func(i int, c *Conn) error) []error {
	errs := make([]error, len(nodes))
	var g panics.ErrGroup
	g.SetLimit(maxParallelNodes)
	for i, node := range nodes {
		g.Go(func() error {
			errs[i] = p.On(ctx, node, func(c *Conn) error { return work(i, c) })
			return nil
		})
	}
	_ = g.Wait() // the goroutines return no error
	return errs
}

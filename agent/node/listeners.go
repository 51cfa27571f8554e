package node

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/observe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// listeners are the ports of the running Cassandra. The health goroutine lists and tries them.
type listeners struct {
	known  observe.Listeners
	listed time.Time
	// request is the last request to prove that they were tried for.
	request uint64

	// listing holds while the same sockets listen. Node.mu guards both.
	listing *observe.Listing
	sockets string
}

// listListeners precedes the attempts on the protections, so that no report has newer proofs than ports.
func (n *Node) listListeners(ctx context.Context, inst *cassandra.Instance, up bool, request uint64) {
	l, sockets := &n.listeners, observe.Sockets(inst)
	if sockets == "" && !up { // a node that has only turned off CQL still has its other ports
		return
	}

	isAsked, hasRestarted := request != l.request, l.listing == nil || sockets != l.sockets
	if !isAsked && !hasRestarted && n.o.Clock.Since(l.listed) < tick {
		return
	}
	if hasRestarted {
		l.known = observe.Listeners{}
	}

	listing := l.known.List(ctx, inst, n.now(), isAsked)
	if ctx.Err() != nil {
		return
	}
	l.listed, l.request = n.o.Clock.Now(), request
	if !hasRestarted && listing.Unseen == l.listing.Unseen && slices.Equal(listing.Listeners, l.listing.Listeners) {
		return
	}

	n.mu.Lock()
	l.listing, l.sockets = &listing, sockets
	n.mu.Unlock()
	n.poke()
}

// listenerFacts is never nil, because the controllers read nil as ports that were not examined. The caller holds n.mu.
func (n *Node) listenerFacts(inst *cassandra.Instance) *agentv1.ListenerFacts {
	l := &n.listeners
	switch {
	case !n.o.Examine:
		return observe.Listing{Unseen: "its agent runs only for a push, and tries no port"}.Facts(inst)
	case l.listing == nil || l.sockets != observe.Sockets(inst):
		return observe.Listing{Unseen: "the first attempt is pending"}.Facts(inst)
	}
	return l.listing.Facts(inst)
}

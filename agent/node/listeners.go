package node

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/observe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// listeners are the ports of the running Cassandra.
type listeners struct {
	known observe.Listeners
	at    time.Time
	// request is the last request to prove that they were tried for.
	request uint64
}

// listListeners precedes the attempts on the protections, so that no report has newer proofs than ports.
func (hc *healthChecker) listListeners(ctx context.Context, inst *cassandra.Instance, up bool, request uint64) {
	l, sockets := &hc.listeners, observe.Sockets(inst)
	if sockets == "" && !up { // a node that has only turned off CQL still has its other ports
		return
	}

	isAsked, hasRestarted := request != l.request, hc.listed.result == nil || sockets != hc.listed.sockets
	if !isAsked && !hasRestarted && hc.o.Clock.Since(l.at) < tick {
		return
	}
	if hasRestarted {
		l.known = observe.Listeners{}
	}

	listing := l.known.List(ctx, inst, hc.now(), isAsked)
	if ctx.Err() != nil {
		return
	}
	l.at, l.request = hc.o.Clock.Now(), request
	if !hasRestarted && listing.Unseen == hc.listed.result.Unseen && slices.Equal(listing.Listeners, hc.listed.result.Listeners) {
		return
	}

	hc.mu.Lock()
	hc.listed.result, hc.listed.sockets = &listing, sockets
	hc.mu.Unlock()
	hc.poke()
}

// listenerFacts is never nil, because the controllers read nil as ports that were not examined. The caller holds mu.
func (ck *configKeeper) listenerFacts(inst *cassandra.Instance) *agentv1.ListenerFacts {
	l := ck.listed
	switch {
	case !ck.o.Examine:
		return observe.Listing{Unseen: "its agent runs only for a push, and tries no port"}.Facts(inst)
	case l.result == nil || l.sockets != observe.Sockets(inst):
		return observe.Listing{Unseen: "the first attempt is pending"}.Facts(inst)
	}
	return l.result.Facts(inst)
}

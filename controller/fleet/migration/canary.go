package migration

import (
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// planCanary gives each data centre one quiet period: while its first node asks for logins, or before its only node does.
func (s step) planCanary(w *watch) {
	next := s.node(s.subjects[0].node)
	w.before = resource.Last(next.Node) + " asks for logins"
	if !s.addsLogins() {
		return
	}

	d := s.datacenterOf(s.facts, next)
	w.datacenter, w.hasCanary = next.Datacenter, len(d.canaries) > 0
	if (w.hasCanary || len(d.open) == 1) && !slices.Contains(s.Secure.Cleared, w.datacenter) {
		w.period = s.Spec.Quiet
	}
}

// clientsWithoutCanary names the clients that have not shown a password where a canary could see it.
func (s step) clientsWithoutCanary() []Reason {
	if !s.addsLogins() {
		return nil
	}

	since, clients := time.UnixMilli(s.Asked).Add(-s.Spec.Quiet), s.recentClients(s.clients(), s.Allowed)
	for i, c := range clients {
		clients[i].Sights = slices.DeleteFunc(slices.Clone(c.Sights), func(x ring.ClientSight) bool { return x.Last.Before(since) })
	}
	return s.datacenterOf(s.facts, s.node(s.subjects[0].node)).unprovedClients(clients)
}

// A datacenter is the unit in which client lists are compared, because a driver connects to all nodes of its own one only.
type datacenter struct {
	// next restarts next. It is among open, the nodes that ask for no login. canaries are the others.
	next           string
	open, canaries []string
}

func (r *run) datacenterOf(f facts, next *move.Standing) datacenter {
	d := datacenter{next: next.Node}
	for _, m := range r.members {
		switch {
		case f.node(m.node).Datacenter != next.Datacenter:
		case m.Done || m.Origin.HasLogins():
			d.canaries = append(d.canaries, m.node)
		default:
			d.open = append(d.open, m.node)
		}
	}
	return d
}

// A program stands for the connections from one address with one driver. That is all that an open node shows of a client.
type program struct {
	ring.Client
	// open and loggedIn count its connections by node.
	open, loggedIn map[string]int
}

// programs returns the programs that use the open nodes.
func (d datacenter) programs(clients []ring.Client) (out []*program) {
	byKey := map[[2]string]*program{}
	for _, c := range clients {
		key := [2]string{c.Address, driverOf(c)}
		if byKey[key] == nil {
			byKey[key] = &program{open: map[string]int{}, loggedIn: map[string]int{}}
			out = append(out, byKey[key])
		}
		p := byKey[key]
		for _, s := range c.Sights {
			if _, open := slices.BinarySearch(d.open, s.Node); open {
				p.Client, p.open[s.Node] = c, max(p.open[s.Node], s.Connections)
			} else if isLoggedIn(c) && (len(d.canaries) == 0 || slices.Contains(d.canaries, s.Node)) {
				p.loggedIn[s.Node] += s.Connections
			}
		}
	}
	return slices.DeleteFunc(out, func(p *program) bool { return len(p.open) == 0 })
}

// unprovedClients names each client that may lose its access. A client without a valid password shows no error while any node
// is open: it only stays away from the canary.
func (d datacenter) unprovedClients(clients []ring.Client) (out []Reason) {
	for _, p := range d.programs(clients) {
		open, loggedIn := 0, 0
		for _, count := range p.open {
			open += count
		}
		for _, count := range p.loggedIn {
			loggedIn = max(loggedIn, count)
		}
		_, usesNext := p.open[d.next]
		switch {
		case len(d.canaries) == 0:
			if loggedIn == 0 && usesNext && len(p.open) == 1 {
				out = append(out, clientReason(p.Client, "client-unproved",
					"uses only "+resource.Last(d.next)+", so no canary can show that it has a password", givePassword+"; then allow it"))
			}
		case loggedIn == 0:
			out = append(out, clientReason(p.Client, "client-avoids-canary",
				"avoids "+resource.Last(d.canaries[0])+", which asks for a login", givePassword))
		case open > loggedIn*(len(p.open)+1): // each session has the same pool on every node, and one control connection
			out = append(out, clientReason(p.Client, "client-avoids-canary",
				fmt.Sprintf("has %d connections without a login and only %d to %s, so a second program at that address may have no password",
					open, loggedIn, resource.Last(d.canaries[0])), givePassword))
		}
	}
	return out
}

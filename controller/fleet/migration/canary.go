package migration

import (
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// anonymous is the user of every client on a node without logins, whether or not the client has a password.
const anonymous = "anonymous"

func isLoggedIn(c ring.Client) bool { return c.User != "" && c.User != anonymous }

// restrictsAccess reports whether the current pass turns on logins or permissions.
func (r *run) restrictsAccess() bool {
	s := r.Secure
	return s != nil && !r.Back && r.Level == tlschange.Require && (s.runs(StageLogins) || s.runs(StagePermissions))
}

// accessReasons returns why the next member must not get logins or permissions yet.
func (r *run) accessReasons(f facts, next *member) []Reason {
	if !r.restrictsAccess() || slices.Contains(r.Allowed, allClients) {
		return nil
	}
	s, n := r.Secure, f.node(next.node)
	out, period := r.rolesWithoutRights(f), time.Duration(0)
	if s.runs(StageLogins) && !next.Origin.HasLogins() {
		d := r.datacenterOf(f, n)
		out = append(out, d.unprovedClients(r.blockingClients(f))...)
		if len(d.canaries) > 0 && !slices.Contains(s.Canaries, n.Datacenter) {
			s.Canaries, r.Watched, r.Listed = append(s.Canaries, n.Datacenter), 0, 0
		}
		if (len(d.canaries) > 0 || len(d.open) == 1) && !slices.Contains(s.Cleared, n.Datacenter) {
			period = r.Spec.Quiet
		}
	}
	if period == 0 && r.needsNoNewLists(f) {
		return append(out, blindNodes(f, true)...)
	}
	watching := r.watchAllClients(f, period, resource.Last(n.Node)+" asks for logins")
	if len(watching) == 0 && period > 0 {
		s.Cleared = append(s.Cleared, n.Datacenter)
	}
	return append(out, watching...)
}

// watchAllClients also waits for the newest lists, because recentClients counts from the time of their request.
func (r *run) watchAllClients(f facts, period time.Duration, before string) []Reason {
	waits := r.watchClients(f, true, period, before)
	if len(waits) == 0 && !(r.hasRecentRequest(f) && f.allAnswered(r.Look)) {
		return []Reason{checkingReason}
	}
	return waits
}

// blockingClients returns the recent clients that the operator has not allowed, each with only its recent sights.
func (r *run) blockingClients(f facts) (out []ring.Client) {
	since := time.UnixMilli(r.Asked).Add(-r.Spec.Quiet)
	for _, c := range r.recentClients(f) {
		if !r.allowsClient(c.Address) {
			c.Sights = slices.DeleteFunc(slices.Clone(c.Sights), func(s ring.ClientSight) bool { return s.Last.Before(since) })
			out = append(out, c)
		}
	}
	return out
}

// rolesWithoutRights names the clients whose role was created after the grants were written.
func (r *run) rolesWithoutRights(f facts) (out []Reason) {
	for _, c := range r.blockingClients(f) {
		if r.Secure.runs(StagePermissions) && isLoggedIn(c) && !slices.Contains(r.Secure.Covered, c.User) {
			out = append(out, clientReason(c, "role-without-rights", "has a new role, which may have no permissions",
				"run "+r.secureCommand()+" again, which grants them"))
		}
	}
	return out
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
	const remedy = "give it a role and a password (--app), and restart it"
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
					"uses only "+resource.Last(d.next)+", so no canary can show that it has a password", remedy+"; then allow it"))
			}
		case loggedIn == 0:
			out = append(out, clientReason(p.Client, "client-avoids-canary",
				"avoids "+resource.Last(d.canaries[0])+", which asks for a login", remedy))
		case open > loggedIn*(len(p.open)+1): // each session has the same pool on every node, and one control connection
			out = append(out, clientReason(p.Client, "client-avoids-canary",
				fmt.Sprintf("has %d connections without a login and only %d to %s, so a second program at that address may have no password",
					open, loggedIn, resource.Last(d.canaries[0])), remedy))
		}
	}
	return out
}

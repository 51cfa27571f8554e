package securing

import (
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
)

// A client without a password shows no error while any node is open: it only stays away from the others. This file finds
// such clients by comparing the nodes that ask for a login with those that do not.

// anonymousUser is the user of every client on a node without logins, whether or not the client has a password.
const anonymousUser = "anonymous"

// isLoggedIn reports whether a node has checked the client's password.
func isLoggedIn(c ring.Client) bool { return c.User != "" && c.User != anonymousUser }

// A canaryDatacenter is the unit in which client lists are compared, because a driver connects to all nodes of its own one only.
type canaryDatacenter struct {
	// Next restarts next. It is among Open, the sorted nodes that ask for no login. Canaries are the others.
	Next           string
	Open, Canaries []string
}

// A suspect stands for the connections from one address with one driver. That is all that an open node shows of a client.
type suspect struct {
	ring.Client
	// Open counts its connections to all open nodes, and LoggedIn those to the canary that has most.
	Open, LoggedIn int
}

type clientProgram struct {
	client ring.Client
	// open and loggedIn count its connections by node.
	open, loggedIn map[string]int
}

// Suspects returns the programs that may lose their access. It counts what the nodes have seen since a time.
func (d canaryDatacenter) Suspects(clients []ring.Client, since time.Time) (out []suspect) {
	for _, p := range d.programs(clients, since) {
		s := suspect{Client: p.client}
		for _, count := range p.open {
			s.Open += count
		}
		for _, count := range p.loggedIn {
			s.LoggedIn = max(s.LoggedIn, count)
		}

		// Each session has the same pool on every node, and one control connection.
		isSuspect := s.LoggedIn == 0 || s.Open > s.LoggedIn*(len(p.open)+1)
		if len(d.Canaries) == 0 {
			_, usesNext := p.open[d.Next]
			usesOnlyNext := usesNext && len(p.open) == 1
			isSuspect = s.LoggedIn == 0 && usesOnlyNext
		}

		if isSuspect {
			out = append(out, s)
		}
	}
	return out
}

// programs returns the programs that use the open nodes.
func (d canaryDatacenter) programs(clients []ring.Client, since time.Time) (out []*clientProgram) {
	byKey := map[[3]string]*clientProgram{}
	for _, c := range clients {
		key := [3]string{c.Address, c.Driver, c.DriverVersion}
		if byKey[key] == nil {
			byKey[key] = &clientProgram{open: map[string]int{}, loggedIn: map[string]int{}}
			out = append(out, byKey[key])
		}

		p := byKey[key]
		for _, s := range c.Sights {
			switch _, isOpen := slices.BinarySearch(d.Open, s.Node); {
			case s.Last.Before(since):
			case isOpen:
				p.client, p.open[s.Node] = c, max(p.open[s.Node], s.Connections)
			case isLoggedIn(c) && (len(d.Canaries) == 0 || slices.Contains(d.Canaries, s.Node)):
				p.loggedIn[s.Node] += s.Connections
			}
		}
	}
	return slices.DeleteFunc(out, func(p *clientProgram) bool { return len(p.open) == 0 })
}

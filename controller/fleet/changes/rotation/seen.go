package rotation

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// exceptSeen is the exception for all unregistered clients that agents have reported. exceptUnseen is the exception for
// the clients of nodes whose agents cannot report them.
const (
	exceptSeen   = "seen"
	exceptUnseen = "unseen"
)

// seenWindow is how recently a client must have been seen for a rotation to wait for it. `csm app clients` also shows
// older ones.
const seenWindow = 24 * time.Hour

// Seen is a TLS client that has not reconnected since its node began to serve a leaf of the new CA. An older connection
// does not show what the client trusts.
type Seen struct {
	Client
	// Nodes holds the full names of the nodes that saw the client.
	Nodes []string
}

// awaitedClients returns the seen clients without an exception: those of one node, or all if node is empty.
func (v View) awaitedClients(node string) (out []Seen) {
	for _, x := range v.Seen {
		if !x.Named && (node == "" || slices.Contains(x.Nodes, node)) {
			out = append(out, x)
		}
	}
	return out
}

// seenClients returns View.Seen.
func (s *viewLoader) seenClients(members []Member, bundles []bundle.Bundle) ([]Seen, error) {
	speak := cqlNodes(members)
	switch {
	case s.r.kind == Rekey, s.r.phase.Undo(): // clients already trust the root
		return nil, nil
	case s.r.phase == phases.Retire: // no gate waits for them any more
		return nil, nil
	case len(speak) == 0: // no client sees a leaf
		return nil, nil
	}

	all, err := s.applicationClients()
	if err != nil {
		return nil, err
	}
	named, err := exceptionsOf(s.ctx, s.q, s.r.name)
	if err != nil {
		return nil, err
	}
	out, err := s.mergeSightings(withoutBundles(all.Clients, bundles), named)
	if x := unseenClients(all.Looks, speak); x != nil {
		x.Named = named[exceptUnseen]
		out = append(out, *x)
	}
	return out, err
}

// applicationClients returns the cluster's clients without the controllers. Their sessions trust the cluster's current CAs,
// and have no reason to reconnect.
func (s *viewLoader) applicationClients() (ring.SeenClients, error) {
	all, err := ring.Clients(s.ctx, s.q, s.r.cluster)
	if err != nil {
		return all, err
	}
	all.Clients = slices.DeleteFunc(all.Clients, func(c ring.Client) bool { return c.Driver == ring.ControllerDriver })
	return all, nil
}

// cqlNodes returns the nodes that serve applications over TLS.
func cqlNodes(members []Member) map[string]bool {
	speak := make(map[string]bool, len(members))
	for _, m := range members {
		if m.hasPort(func(p Port) bool { return p.CQL }) {
			speak[m.Node] = true
		}
	}
	return speak
}

// mergeSightings merges the nodes' reports of each client across TLS versions, and drops clients that have reconnected.
func (s *viewLoader) mergeSightings(clients []ring.Client, named map[string]bool) ([]Seen, error) {
	since := s.now
	if !s.r.created.IsZero() {
		since = s.r.created
	}
	since = since.Add(-seenWindow)
	back, err := s.reconnectedClients(clients)
	if err != nil {
		return nil, err
	}
	var out []Seen
	var distinct []ring.Client
	index := map[string]int{}
	for _, c := range clients {
		who := clientKey(c)
		switch {
		case c.TLS == "": // it verifies no certificate
			continue
		case c.Last.Before(since): // it may never connect again
			continue
		case back[who]:
			continue
		}

		i, ok := index[who]
		if !ok {
			i = len(out)
			index[who] = i
			distinct = append(distinct, c)
			id := fmt.Sprintf("seen-%.8x", sha256.Sum256([]byte(who)))
			out = append(out, Seen{Client: Client{Name: id, Named: named[id] || named[exceptSeen]}})
		}
		before := slices.Sorted(slices.Values(out[i].Nodes))
		out[i].Nodes = slices.Grow(out[i].Nodes, len(c.Sights))
		for _, x := range c.Sights {
			if _, listed := slices.BinarySearch(before, x.Node); !listed && !x.Last.Before(since) {
				out[i].Nodes = append(out[i].Nodes, x.Node)
			}
		}
	}
	for i := range out {
		out[i].Detail, out[i].cause = s.describeSeen(distinct[i], out[i].Nodes)
	}
	return out[:min(len(out), maxClients)], nil
}

func clientKey(c ring.Client) string { return c.Address + "\x00" + c.User + "\x00" + c.Driver }

// reconnectedClients returns the clients that have connected to a node since it began to serve a leaf of the new CA.
func (s *viewLoader) reconnectedClients(clients []ring.Client) (map[string]bool, error) {
	back := map[string]bool{}
	for _, c := range clients {
		for _, x := range c.Sights {
			side, err := s.sideOfLeaf(x.FreshLeaf)
			if err != nil {
				return nil, err
			}
			if side == phases.After {
				back[clientKey(c)] = true
				break
			}
		}
	}
	return back, nil
}

func (s *viewLoader) describeSeen(c ring.Client, nodes []string) (detail string, _ cause.Cause) {
	who := c.Address
	if c.User != "" {
		who += " as " + c.User
	}
	if c.Driver != "" {
		who += " (" + c.Driver + ")"
	}
	to := shortNameList(nodes)
	if s.r.phase == phases.Distribute {
		return who + " speaks TLS to " + to + ": whether it trusts the new CA shows when it connects to a node that serves a leaf of it",
			cause.Cause{Code: cause.ClientUntested, Client: who, Others: to}
	}
	return who + " speaks TLS to " + to + ", and was not seen to connect since a node serves a leaf of the new CA",
		cause.Cause{Code: cause.ClientNotBack, Client: who, Others: to}
}

func shortNameList(nodes []string) string {
	names := few.Items(slices.Clone(nodes), 3)
	for i := range min(len(nodes), 3) {
		names[i] = shortName(names[i])
	}
	return strings.Join(names, ", ")
}

// unseenClients returns one entry that stands for the clients of all nodes that cannot list their clients, or cannot
// tell when they connected. It returns nil if there is no such node.
func unseenClients(looks []ring.Look, speak map[string]bool) *Seen {
	x := Seen{Client: Client{Name: exceptUnseen}}
	reason := ""
	for _, l := range looks {
		if !speak[l.Node] {
			continue
		}

		why := cmp.Or(l.Unseen, l.FreshUnseen)
		if l.Truncated {
			why = cmp.Or(l.Unseen, "it has more clients than are told")
		}
		if why == "" {
			continue
		}
		if x.Nodes = append(x.Nodes, l.Node); reason == "" {
			reason, x.cause = why, whyUnknown(l)
		}
	}
	if len(x.Nodes) == 0 {
		return nil
	}
	x.Detail = fmt.Sprintf("who speaks TLS to %s cannot be seen, or not since when: %s", shortNameList(x.Nodes), reason)
	x.cause.Others = shortNameList(x.Nodes)
	return &x
}

// canaryGate lets only one node get a new leaf until all its clients have reconnected to it. Drivers keep their connections open, so
// only a new connection shows that a client trusts the new CA. A client that does not would otherwise lose every node at its next
// start.
func canaryGate(v View, who string) (out []Reason) {
	switch {
	case v.Phase != phases.Reissue:
		return nil
	case v.Expired: // no client can connect under the old CA either
		return nil
	case v.relaxes(relaxCanary):
		return nil
	case len(v.awaitedClients("")) == 0:
		return nil
	case v.isCanary(who):
		return nil
	}

	if !v.canaryUp() {
		return []Reason{{Cause: cause.Cause{Code: cause.NoCanary}}}
	}
	for _, x := range v.awaitedClients(v.Canary) {
		r := x.reason(cause.CanaryWaits, v.Phase)
		r.Node = shortName(v.Canary)
		out = append(out, r)
	}
	return out
}

func (v View) isCanary(node string) bool { return node != "" && node == v.Canary }

// servingCanary returns false if no canary is chosen, or if it is down.
func (v View) servingCanary() (Member, bool) {
	for _, m := range v.Members {
		if v.isCanary(m.Node) && m.isServing() {
			return m, true
		}
	}
	return Member{}, false
}

func (v View) canaryUp() bool {
	_, isUp := v.servingCanary()
	return isUp
}

// seenGate waits for seen clients before the retire makes the rotation irreversible.
func seenGate(v View, _ string) (out []Reason) {
	if v.relaxes(relaxSeen) {
		return nil
	}
	for _, x := range v.awaitedClients("") {
		out = append(out, x.reason(cause.MayLoseAccess, v.Phase))
	}
	return out
}

// waitsForCanary explains why the other nodes' waves have not started.
func (g Gates) waitsForCanary(v View) (out []Reason) {
	canary, isUp := v.servingCanary()
	if !isUp || memberNeedsMove(v, canary) { // a wave must choose a canary, or move it again
		return nil
	}
	return g.only("canary").Ask(StepLeaf, v, "")
}

// chooseCanary chooses the first node to get a leaf: the previous choice, or else the node with the most clients. It returns
// "" if there is no client to wait for.
func chooseCanary(v View, lacking []string) string {
	if len(canaryGate(v, "")) == 0 {
		return ""
	}

	weights := map[string]int{}
	for _, x := range v.awaitedClients("") {
		weight := 2
		if x.Name == exceptUnseen {
			weight = -1
		}
		for _, n := range x.Nodes {
			weights[n] += weight
		}
	}

	best, most := "", -1
	for _, n := range lacking {
		if n == v.Canary {
			return n
		}
		if best == "" || weights[n] > most {
			best, most = n, weights[n]
		}
	}
	return best
}

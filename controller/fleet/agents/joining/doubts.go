package joining

import (
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// uncoveredNames returns the names that the rule does not cover.
func uncoveredNames(r nodenames.Rule, n nodenames.Names) (out nodenames.Names) {
	for _, d := range n.DNS {
		if !slices.ContainsFunc(r.DNS, func(p string) bool { return matchesDNS(p, d) }) {
			out.DNS = append(out.DNS, d)
		}
	}
	for _, i := range n.IPs {
		a, err := netip.ParseAddr(i)
		if err != nil || !slices.ContainsFunc(r.Networks, func(p string) bool {
			n, err := netip.ParsePrefix(p)
			return err == nil && n.Contains(a)
		}) {
			out.IPs = append(out.IPs, i)
		}
	}
	return out
}

// matchesDNS reports whether a DNS name matches a pattern. It compares label by label, so a star never spans a dot.
func matchesDNS(pattern, name string) bool {
	p, n := strings.Split(pattern, "."), strings.Split(name, ".")
	if len(p) != len(n) {
		return false
	}
	for i := range p {
		if ok, err := path.Match(p[i], n[i]); err != nil || !ok {
			return false
		}
	}
	return true
}

// claimant holds the facts for judging a join by possession.
type claimant struct {
	// names are the requested names, attested those in Cassandra's current certificate, and recorded those that an operator
	// set, if any.
	names, attested, recorded nodenames.Names
	// peer is the source address of the request.
	peer string
	// incarnation is that of the existing node with this name, or 0 if none has joined.
	incarnation uint64
	// sharedWith is another node that joined with the same Cassandra key.
	sharedWith string
	// taken maps addresses and DNS names to the other nodes of the cluster that have them.
	taken map[string]string
	// enrolled counts the other enrolled nodes. seenBy counts, per address, those whose gossip contains it.
	enrolled int
	seenBy   map[string]int
}

// possessionDoubts returns the reasons why an operator must decide. There are none if the rule and the peers cover the join. It
// is pure.
func possessionDoubts(rule nodenames.Rule, c claimant) (out []string) {
	say := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	if c.incarnation > 0 {
		say("a node of this name has joined before (incarnation %d): approving replaces it and revokes its identity", c.incarnation)
	}
	if c.sharedWith != "" {
		say("the same private key was used by %s: a shared key proves no single node", resource.Short(c.sharedWith))
	}
	if len(c.names.IPs) == 0 {
		say("the node names no address of its own, so its peers cannot confirm it")
	}
	for _, n := range slices.Concat(c.names.DNS, c.names.IPs) {
		if other := c.taken[n]; other != "" && !isLoopback(n) {
			say("%s is a name of %s", n, resource.Short(other))
		}
	}
	if c.recorded.Empty() {
		for _, n := range uncoveredNames(rule, c.names).All() {
			say("the rule does not cover %s", n)
		}
		for _, d := range without(c.names.DNS, c.attested.DNS) {
			say("the certificate in use does not carry the DNS name %s, and gossip knows none", d)
		}
	} else {
		for _, n := range append(without(c.names.DNS, c.recorded.DNS), without(c.names.IPs, c.recorded.IPs)...) {
			say("%s is not one of the names that were set for this node", n)
		}
	}
	if !rule.AnySource && !slices.Contains(c.names.IPs, c.peer) {
		say("the request came from %s, which is none of the node's addresses", c.peer)
	}
	if c.enrolled < nodenames.EnoughPeers && c.enrolled < rule.FirstNodes {
		return out
	}
	for _, i := range c.names.IPs {
		if i == "127.0.0.1" && len(c.names.IPs) > 1 {
			continue // source address of connections within one machine, not a member's address
		}
		if k := c.seenBy[i]; k < nodenames.EnoughPeers {
			say("%s is known to the gossip of %d enrolled peers, %d are needed", i, k, nodenames.EnoughPeers)
		}
	}
	return out
}

// isLoopback reports whether name is a loopback address. Such an address identifies no single host: nodes on one machine
// share it.
func isLoopback(name string) bool {
	a, err := netip.ParseAddr(name)
	return err == nil && a.IsLoopback()
}

func without(all, known []string) (out []string) {
	for _, a := range all {
		if !slices.Contains(known, a) {
			out = append(out, a)
		}
	}
	return out
}

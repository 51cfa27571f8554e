package nodenames

import (
	"encoding/json"
	"net/netip"
	"path"
	"slices"
	"strings"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Rule defines which names a node that joins by proof of possession may get without an operator's approval. The zero
// Rule allows none.
type Rule struct {
	DNS        []string `json:"dns,omitempty" maxItems:"64" doc:"patterns of DNS names, label by label; * stands for any part of one label"`
	Networks   []string `json:"networks,omitempty" maxItems:"64" doc:"networks of addresses, like 10.1.0.0/16"`
	FirstNodes int      `json:"firstNodes,omitempty" minimum:"0" maximum:"2" doc:"so many nodes may join by this rule alone while fewer than two peers of the ring can be asked"`
	AnySource  bool     `json:"anySource,omitempty" doc:"the join may come from an address that is not one of the node's"`
}

// EnoughPeers is the number of peers that must have an address in their gossip.
const EnoughPeers = 2

// Normalise validates the rule and returns its canonical form.
func (r Rule) Normalise() (Rule, error) {
	out := Rule{FirstNodes: r.FirstNodes, AnySource: r.AnySource}
	for _, d := range r.DNS {
		d = strings.ToLower(strings.TrimSuffix(d, "."))
		if _, err := path.Match(d, ""); err != nil || d == "" || len(d) > 253 || strings.ContainsAny(d, "/ \\[]?") {
			return Rule{}, fault.New(fault.Invalid, "bad-rule", "%.100q is not a pattern of DNS names", d).
				Do("write it like *.prod.example or n*.prod.example")
		}
		out.DNS = append(out.DNS, d)
	}
	for _, n := range r.Networks {
		p, err := netip.ParsePrefix(n)
		if err != nil {
			return Rule{}, fault.New(fault.Invalid, "bad-rule", "%.100q is not a network", n).Do("write it like 10.1.0.0/16")
		}
		out.Networks = append(out.Networks, p.Masked().String())
	}
	if r.FirstNodes < 0 || r.FirstNodes > EnoughPeers {
		return Rule{}, fault.New(fault.Invalid, "bad-rule", "%d first nodes may join alone, at most %d make sense",
			r.FirstNodes, EnoughPeers)
	}
	slices.Sort(out.DNS)
	slices.Sort(out.Networks)
	out.DNS, out.Networks = slices.Compact(out.DNS), slices.Compact(out.Networks)
	return out, nil
}

// ToWire returns the rule as commands carry it.
func (r Rule) ToWire() *clusterv1.JoinRule {
	return &clusterv1.JoinRule{Dns: r.DNS, Networks: r.Networks, FirstNodes: uint32(r.FirstNodes), AnySource: r.AnySource}
}

// RuleFromWire is the inverse of ToWire.
func RuleFromWire(w *clusterv1.JoinRule) Rule {
	return Rule{DNS: w.GetDns(), Networks: w.GetNetworks(), FirstNodes: int(w.GetFirstNodes()), AnySource: w.GetAnySource()}
}

// RuleFromColumn reads a rule as the state stores it.
func RuleFromColumn(column string) (r Rule, err error) {
	if err := json.Unmarshal([]byte(column), &r); err != nil {
		return Rule{}, fault.Wrap(err, fault.Internal, "bad-row", "a rule in the state cannot be read")
	}
	return r, nil
}

// All returns the DNS names, then the addresses.
func (n Names) All() []string { return slices.Concat(n.DNS, n.IPs) }

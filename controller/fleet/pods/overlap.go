package pods

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Overlaps returns a warning for each of a cluster's rules that competes with r for a pod, and would give it other names.
func (r PodRule) Overlaps(rules []PodRule) (warnings []string) {
	for _, other := range rules {
		if other.Name == r.Name || !r.competesWith(other.RuleSpec) || r.grantsSameNames(other.RuleSpec) {
			continue
		}

		first, second := resource.Last(min(r.Name, other.Name)), resource.Last(max(r.Name, other.Name))
		warnings = append(warnings, fmt.Sprintf("the pod rules %s and %s cover the same pods, so a pod that is meant for %[2]s can get the "+
			"DNS names of %[1]s; give each rule its own --pod-prefix", first, second))
	}
	return warnings
}

// competesWith reports whether only their names decide between two rules. It ignores the keys, because two different
// sources can hold the same key.
func (s RuleSpec) competesWith(other RuleSpec) bool {
	sameAccount := s.Issuer == other.Issuer && s.Namespace == other.Namespace && s.ServiceAccount == other.ServiceAccount
	return sameAccount && s.PodPrefix == other.PodPrefix && slices.ContainsFunc(s.Networks, other.overlapsNetwork)
}

func (s RuleSpec) overlapsNetwork(network string) bool {
	wanted, err := netip.ParsePrefix(network)
	return err == nil && slices.ContainsFunc(s.Networks, func(own string) bool {
		prefix, err := netip.ParsePrefix(own)
		return err == nil && prefix.Overlaps(wanted)
	})
}

func (s RuleSpec) grantsSameNames(other RuleSpec) bool {
	names := func(s RuleSpec) []string { return slices.Sorted(slices.Values(s.dnsNames("pod"))) }
	return slices.Equal(names(s), names(other))
}

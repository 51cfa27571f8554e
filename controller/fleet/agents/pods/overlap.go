package pods

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var rulesOverlap = health.Define(health.Kind{Type: "pod-rules-overlap", Scope: health.Cluster, Severity: health.Info,
	Check: health.CheckRules, Alerting: health.AdvanceNotice, Doc: "Two pod rules cover the same pods, and give them different DNS names."})

// Conditions reports each rule that loses pods to another. The users of Terraform and the operator see no other warning.
func (p Pods) Conditions(ctx context.Context) (conditions []health.Condition, err error) {
	rules, err := Rules.Select(ctx, p.Store, `cluster IN (SELECT cluster FROM pod_rules GROUP BY cluster HAVING count(*) > 1)`)
	if err != nil {
		return nil, fmt.Errorf("list the pod rules: %w", err)
	}

	earlier := map[string][]PodRule{}
	for _, r := range rules {
		cluster := resource.Parent(r.Name)
		if warnings := r.Overlaps(earlier[cluster]); len(warnings) > 0 {
			conditions = append(conditions,
				rulesOverlap.On(r.Name, "in cluster %s, %s", resource.Last(cluster), warnings[0]).
					Fix("compare them with {}", "csm cluster pod-rule list -o wide").Via(health.OpenCluster))
		}
		earlier[cluster] = append(earlier[cluster], r)
	}
	return conditions, nil
}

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

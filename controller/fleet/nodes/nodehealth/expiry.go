package nodehealth

import (
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

var expiresFrozen = health.Define(health.Kind{Type: "expires-frozen", Scope: health.Anywhere,
	Severity: health.Warning, Worst: health.Error, Check: health.CheckAgents, Runbook: "frozen-too-long",
	Causes: []*health.Kind{health.LeafExpires},
	Doc:    "Certificates will expire during a freeze. It is an error on their last day."})

// JudgeFrozenExpiry returns the condition of a resource whose first certificate expires after left, under the freeze of scope.
func JudgeFrozenExpiry(name, scope, message string, left time.Duration) health.Condition {
	return expiresFrozen.On(name, "%s", message).WorstIf(left < 24*time.Hour).
		Fix("run {} in time: nothing is renewed before; do not restart a node whose certificate has expired", UnfreezeCommand(scope)).
		Via(health.Unfreeze.On(scope))
}

// UnfreezeCommand returns the command that lifts the freeze of a scope.
func UnfreezeCommand(scope string) string {
	switch {
	case resource.Segment(scope, "nodes") != "":
		return "csm node unfreeze " + resource.Short(scope) + " --reason WHY"
	case resource.Segment(scope, "clusters") != "":
		return "csm cluster unfreeze " + resource.Last(scope) + " --reason WHY"
	case resource.Segment(scope, "tenants") != "":
		return "csm tenant unfreeze " + resource.Last(scope) + " --reason WHY"
	}
	return "csm system unfreeze --reason WHY"
}

// RenewCommand returns the command that gets a node a new certificate. CSM renews only the stores that it has taken over.
func RenewCommand(node string, foreign bool) (line string, _ health.Action) {
	if foreign {
		return "csm cluster adopt " + resource.Segment(node, "clusters"), health.AdoptCluster
	}
	return "csm node renew " + resource.Short(node) + " --wait", health.RenewNode
}

func (n Facts) expiryConditions(now time.Time) (out []health.Condition) {
	for _, s := range n.Stores {
		if !s.ExpiresWithin(health.LeafWarning, now) {
			continue
		}

		left, format := s.NotAfter.Sub(now), "the certificate of store %s expires at %s and was not renewed in time"
		if left <= 0 {
			format = "the certificate of store %s expired at %s: do NOT restart Cassandra on this node"
		}
		renew, action := RenewCommand(n.Name, s.Foreign)
		c := health.LeafExpires.On(n.Name, format, s.ID, duration.FormatTime(s.NotAfter)).WorstIf(left <= health.LeafError).
			Fix("`csm why "+n.shortName()+"` says why; {} replaces it", renew).Via(action)
		if f, blocked := n.blockerOf(s); blocked && n.isCondition(f) {
			c.CausedBy = f.Code
		}
		out = append(out, c)
	}
	return out
}

// escalateOverdue turns the warnings that stop renewal into errors once a renewal is overdue, because they end in an outage.
func (n Facts) escalateOverdue(all []health.Condition, now time.Time) {
	overdue := slices.IndexFunc(n.Stores, func(s Store) bool { return !s.OverdueAt().IsZero() && !now.Before(s.OverdueAt()) })
	if overdue < 0 {
		return
	}

	for i, c := range all {
		if c.Kind().StopsRenewal || slices.ContainsFunc(n.Findings, func(f Finding) bool { return f.Blocks && f.Code == c.Type }) {
			all[i] = c.As(health.Error)
			all[i].Message += "; renewal is overdue, and the certificate is valid until " + duration.FormatTime(n.Stores[overdue].NotAfter)
		}
	}
}

package ring

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// overview summarises all views of a ring, for gates that then read only a subset of the nodes.
type overview struct {
	notable []string
	// unseen is true if a view lacks a member that has not left the ring.
	unseen bool
}

func overviewOf(ctx context.Context, q state.Querier, cluster string) (overview, error) {
	return derived.Summary[overview]{Name: "overview", From: []derived.Source{viewRows, enrolledNodes, joinedNodes},
		Build: func(ctx context.Context, q state.Querier) (o overview, err error) {
			r, err := membershipOf(ctx, q, cluster)
			if err != nil {
				return o, err
			}
			members, err := membersHealth(ctx, q, cluster, nil) // health reports do not change which views lack a member
			for _, m := range members {
				if !m.Outside && slices.ContainsFunc(m.Witnesses, func(w Witness) bool { return w.Lacks }) {
					o.unseen = true
				}
				if m.Node != "" && len(r.byNode[m.Node]) == 0 {
					o.notable = append(o.notable, m.Node)
				}
			}
			o.notable = append(o.notable, notableMembers(r.Members)...)
			return o, err
		}}.Of(ctx, q, cluster)
}

// notableMembers returns each node that is down, not normal or not active. It adds one healthy node of each Cassandra version.
func notableMembers(members []Member) (nodes []string) {
	versions := map[string]bool{}
	for _, m := range members {
		switch {
		case m.Node == "":
		case !m.Up || m.State != "normal" || !m.Active:
			nodes = append(nodes, m.Node)
		case !versions[m.Version]:
			nodes, versions[m.Version] = append(nodes, m.Node), true
		}
	}
	return nodes
}

// NotableNodes returns the nodes that a derived.Excerpt must include for gates on the membership. Every other joined node is
// a member that is up, normal and active, and runs the same Cassandra version as one of these.
func NotableNodes(ctx context.Context, q state.Querier, cluster string) ([]string, error) {
	o, err := overviewOf(ctx, q, cluster)
	return slices.Clone(o.notable), err
}

// IsCalm returns true only if Weighed.Holds cannot return member-unseen, quorum-failed or busy, for any node and Need. A
// result of false proves nothing.
func IsCalm(ctx context.Context, q state.Querier, cluster string) (bool, error) {
	o, err := overviewOf(ctx, q, cluster)
	if err != nil || o.unseen {
		return false, err
	}

	holds := func(w Work) bool { return !w.isRepair() }
	troubled, err := derived.Index{Name: "troubled", From: healthReports.From,
		Mark: func(ctx context.Context, q state.Querier) (marks []derived.Mark, err error) {
			reports, err := healthReports.Of(ctx, q, cluster)
			for _, t := range reports {
				isTroubled := slices.ContainsFunc(worksOf(t.facts), holds) || slices.ContainsFunc(t.facts.Probes, failedQuorum)
				if t.counts && isTroubled {
					marks = append(marks, derived.Mark{Child: t.node})
				}
			}
			return marks, err
		}}.Of(ctx, q, cluster)
	return len(troubled) == 0, err
}

func failedQuorum(p *agentv1.RangeProbe) bool {
	return slices.ContainsFunc(p.Answers, func(a *agentv1.ProbeAnswer) bool { return !a.Ok && a.Consistency != "ALL" })
}

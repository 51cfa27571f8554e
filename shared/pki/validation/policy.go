package validation

import "slices"

// policyGraph is the valid_policy_graph of RFC 9618: the valid policies at each depth of the path. A policy has at most
// one node per depth, which lists all its parents. The graph therefore grows with the number of certificates, not with
// the number of paths through it.
type policyGraph struct{ levels []map[oid]*policyNode }

type policyNode struct {
	expected []oid // policies of the next certificate that this one allows
	parents  []oid // policies of the level above
}

func newPolicyGraph() *policyGraph {
	return &policyGraph{levels: []map[oid]*policyNode{{anyPolicy: {expected: []oid{anyPolicy}}}}}
}

// null says whether no policy is valid any more.
func (g *policyGraph) null() bool { return len(g.levels) == 0 }

func (g *policyGraph) last() map[oid]*policyNode { return g.levels[len(g.levels)-1] }

// add processes the policies of the next certificate (6.1.3 (d) and (e), as updated by RFC 9618). withAny says whether
// its anyPolicy counts.
func (g *policyGraph) add(c *Certificate, withAny bool) {
	if !c.hasPolicies {
		g.levels = nil
	}
	if g.null() {
		return
	}
	above, next := g.last(), map[oid]*policyNode{}
	expecting := map[oid][]oid{} // policy → nodes above that expect it
	for p, n := range above {
		for _, e := range n.expected {
			expecting[e] = append(expecting[e], p)
		}
	}
	for _, p := range c.policies {
		switch {
		case p == anyPolicy:
		case expecting[p] != nil:
			next[p] = &policyNode{[]oid{p}, expecting[p]}
		case above[anyPolicy] != nil:
			next[p] = &policyNode{[]oid{p}, []oid{anyPolicy}}
		}
	}
	if withAny && slices.Contains(c.policies, anyPolicy) {
		for p, parents := range expecting {
			if next[p] == nil {
				next[p] = &policyNode{[]oid{p}, parents}
			}
		}
	}
	g.levels = append(g.levels, next)
	g.prune()
}

// mapPolicies processes the policy mappings of the last added certificate (6.1.4 (b)). If mapping is inhibited, it
// removes the mapped policies.
func (g *policyGraph) mapPolicies(mappings []mapping, allowed bool) {
	if g.null() || len(mappings) == 0 {
		return
	}
	to, seen := map[oid][]oid{}, map[mapping]bool{}
	for _, m := range mappings {
		if !seen[m] {
			seen[m] = true
			to[m.issuer] = append(to[m.issuer], m.subject)
		}
	}
	level := g.last()
	for from, subjects := range to {
		switch {
		case !allowed:
			delete(level, from)
		case level[from] != nil:
			level[from].expected = subjects
		case level[anyPolicy] != nil:
			level[from] = &policyNode{subjects, []oid{anyPolicy}}
		}
	}
	g.prune()
}

// prune removes nodes without children, from the last level upwards.
func (g *policyGraph) prune() {
	if len(g.last()) == 0 {
		g.levels = nil
		return
	}
	for i := len(g.levels) - 1; i > 0; i-- {
		used := map[oid]bool{}
		for _, n := range g.levels[i] {
			for _, p := range n.parents {
				used[p] = true
			}
		}
		for p := range g.levels[i-1] {
			if !used[p] {
				delete(g.levels[i-1], p)
			}
		}
	}
}

// valid returns the policies, in the anchor's domain, under which the path is valid and that are in accepted (6.1.5
// (g)). An empty accepted, or one with anyPolicy, accepts all.
func (g *policyGraph) valid(accepted []oid) []oid {
	if g.null() {
		return nil
	}
	var out []oid
	for _, level := range g.levels[1:] {
		for p, n := range level {
			if p != anyPolicy && len(n.parents) == 1 && n.parents[0] == anyPolicy {
				out = append(out, p)
			}
		}
	}
	_, any := g.last()[anyPolicy]
	if len(accepted) == 0 || slices.Contains(accepted, anyPolicy) {
		if any {
			out = append(out, anyPolicy)
		}
	} else {
		out = slices.DeleteFunc(out, func(p oid) bool { return !slices.Contains(accepted, p) })
		if any {
			out = append(out, accepted...)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

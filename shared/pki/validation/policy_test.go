package validation

import (
	"fmt"
	"slices"
	"testing"
)

func policiesOf(names ...string) (out []oid) {
	for _, n := range names {
		if n == "any" {
			out = append(out, anyPolicy)
		} else {
			out = append(out, known("1.2."+n))
		}
	}
	slices.Sort(out)
	return out
}

func TestPoliciesAreFollowedThroughMappings(t *testing.T) {
	type level struct {
		has      []string
		mappings [][2]string
		noAny    bool
		noMap    bool
	}
	for what, x := range map[string]struct {
		levels         []level
		accepted, want []string
	}{
		"one policy":              {[]level{{has: []string{"1"}}, {has: []string{"1", "2"}}}, nil, []string{"1"}},
		"no common policy":        {[]level{{has: []string{"1"}}, {has: []string{"2"}}}, nil, nil},
		"none in one certificate": {[]level{{has: []string{"1"}}, {}}, nil, nil},
		"any above":               {[]level{{has: []string{"any"}}, {has: []string{"2"}}}, nil, []string{"2"}},
		"any below":               {[]level{{has: []string{"1"}}, {has: []string{"any"}}}, nil, []string{"1"}},
		"any below, inhibited":    {[]level{{has: []string{"1"}}, {has: []string{"any"}, noAny: true}}, nil, nil},
		"any all the way":         {[]level{{has: []string{"any"}}, {has: []string{"any"}}}, []string{"7"}, []string{"7"}},
		"not accepted":            {[]level{{has: []string{"1"}}, {has: []string{"1"}}}, []string{"2"}, nil},
		"mapped": {[]level{{has: []string{"1"}, mappings: [][2]string{{"1", "5"}}}, {has: []string{"5"}}},
			nil, []string{"1"}},
		"mapped, old name below": {[]level{{has: []string{"1"}, mappings: [][2]string{{"1", "5"}}}, {has: []string{"1"}}}, nil, nil},
		"mapped from any": {[]level{{has: []string{"any"}, mappings: [][2]string{{"1", "5"}}}, {has: []string{"5"}}},
			[]string{"1"}, []string{"1"}},
		"mapped where it is inhibited": {[]level{{has: []string{"1", "2"}, mappings: [][2]string{{"1", "5"}}, noMap: true},
			{has: []string{"5", "2"}}}, nil, []string{"2"}},
		"two policies mapped to one": {[]level{{has: []string{"1", "2"}, mappings: [][2]string{{"1", "5"}, {"2", "5"}}},
			{has: []string{"5"}}}, nil, []string{"1", "2"}},
		"one policy mapped to two": {[]level{{has: []string{"1"}, mappings: [][2]string{{"1", "5"}, {"1", "6"}}},
			{has: []string{"6"}}}, nil, []string{"1"}},
		"mapped twice on one way down": {[]level{{has: []string{"1"}, mappings: [][2]string{{"1", "5"}}},
			{has: []string{"5"}, mappings: [][2]string{{"5", "6"}}}, {has: []string{"6"}}}, nil, []string{"1"}},
		"pruned from below, twice": {[]level{{has: []string{"1", "2"}}, {has: []string{"1", "2"}}, {has: []string{"2"}}},
			nil, []string{"2"}},
		"any stays beside named policy": {[]level{{has: []string{"any", "1"}}, {has: []string{"any"}}}, nil, []string{"1", "any"}},
	} {
		g := newPolicyGraph()
		for _, l := range x.levels {
			c := &Certificate{hasPolicies: l.has != nil, policies: policiesOf(l.has...)}
			for _, m := range l.mappings {
				c.mappings = append(c.mappings, mapping{policiesOf(m[0])[0], policiesOf(m[1])[0]})
			}
			g.add(c, !l.noAny)
			g.mapPolicies(c.mappings, !l.noMap)
		}
		if got := g.valid(policiesOf(x.accepted...)); !slices.Equal(got, policiesOf(x.want...)) {
			t.Errorf("%s: %v, want %v", what, got, x.want)
		}
	}
}

// CVE-2023-0464: with a tree, this path needs 20 to the power of 20 nodes.
func TestMappingsDoNotMakePoliciesGrow(t *testing.T) {
	const width, depth = 20, 20
	c := &Certificate{hasPolicies: true}
	for i := range width {
		c.policies = append(c.policies, known(fmt.Sprint("1.2.", i)))
		for j := range width {
			c.mappings = append(c.mappings, mapping{known(fmt.Sprint("1.2.", i)), known(fmt.Sprint("1.2.", j))})
		}
	}
	g := newPolicyGraph()
	for range depth {
		g.add(c, true)
		g.mapPolicies(c.mappings, true)
	}
	nodes := 0
	for _, l := range g.levels {
		nodes += len(l)
	}
	if nodes != 1+width*depth || len(g.valid(nil)) != width {
		t.Errorf("%d nodes", nodes)
	}
}

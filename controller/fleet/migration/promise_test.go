package migration

import "testing"

func TestThePlanPromisesAQuorumFromThreeNodesOn(t *testing.T) {
	for name, c := range map[string]struct {
		size           int
		asksRing, want bool
	}{
		"three nodes":       {size: 3, asksRing: true, want: true},
		"two nodes":         {size: 2, asksRing: true},
		"older controllers": {size: 3},
	} {
		r := &run{members: []*member{{node: "a"}}}
		r.promiseQuorum(facts{rules: rules{asksRing: c.asksRing}, datacenterSizes: map[string]int{"a": c.size}})

		if got := r.members[0].KeepsQuorum; got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

package securing

import "testing"

func TestThePlanPromisesAQuorumFromThreeNodesOn(t *testing.T) {
	for size, want := range map[int]bool{2: false, 3: true} {
		r := &run{members: []*member{{node: "a"}}}
		r.promiseQuorum(facts{datacenterSizes: map[string]int{"a": size}})

		if got := r.members[0].KeepsQuorum; got != want {
			t.Errorf("%d nodes: got %t, want %t", size, got, want)
		}
	}
}

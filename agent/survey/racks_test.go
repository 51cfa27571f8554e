package survey

import "testing"

func TestWhichKeyspacesSurviveANodeDownInEachDatacenter(t *testing.T) {
	for _, c := range []struct {
		class   string
		factors map[string]int
		isThin  bool
		byRack  int
	}{
		{topologyStrategy, map[string]int{"a": 3}, false, 3},
		{topologyStrategy, map[string]int{"a": 3, "b": 3}, false, 3},
		{topologyStrategy, map[string]int{"a": 3, "b": 2}, false, 2},
		{topologyStrategy, map[string]int{"a": 3, "b": 1}, true, 1},
		{topologyStrategy, map[string]int{"a": 2, "b": 2}, true, 2},
		{topologyStrategy, map[string]int{"a": 3, "b": 3, "c": 3}, false, 3},
		{simpleStrategy, map[string]int{"replication_factor": 1}, false, 1},
		{simpleStrategy, map[string]int{"replication_factor": 3}, true, 1},
		{"OwnStrategy", nil, true, 1},
	} {
		r := replication{c.class, c.factors}
		if got := r.isThin(); got != c.isThin {
			t.Errorf("%v is thin: got %t, want %t", r, got, c.isThin)
		}
		if got := r.fewestByRack(); got != c.byRack {
			t.Errorf("the fewest replicas by rack of %v: got %d, want %d", r, got, c.byRack)
		}
	}
}

package node

import (
	"slices"
	"testing"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestAWatchReportsOnlyWhatARestartDependsOn(t *testing.T) {
	type facts struct {
		*agentv1.HealthFacts
		*agentv1.ClientFacts
	}
	usual := func() facts {
		answers := []*agentv1.ProbeAnswer{{Consistency: "QUORUM", Ok: true}, {Consistency: "ALL", Ok: true}}
		return facts{&agentv1.HealthFacts{Probes: []*agentv1.RangeProbe{{Answers: answers}}},
			&agentv1.ClientFacts{Seen: []*agentv1.SeenClient{{User: "shop", Connections: 2}}}}
	}

	for name, c := range map[string]struct {
		change func(facts)
		want   bool
	}{
		"a repair begins":          {func(f facts) { f.Works = []*agentv1.Work{{Kind: "repair"}} }, true},
		"operations are unknown":   {func(f facts) { f.WorksUnseen = "no answer" }, true},
		"a quorum fails":           {func(f facts) { f.Probes[0].Answers[0].Ok = false }, true},
		"a new client":             {func(f facts) { f.Seen = append(f.Seen, &agentv1.SeenClient{User: "anonymous"}) }, true},
		"one replica is down":      {func(f facts) { f.Probes[0].Answers[1].Ok = false }, false},
		"a client has more to ask": {func(f facts) { f.Seen[0].Connections = 3 }, false},
	} {
		before, after := usual(), usual()
		c.change(after)

		got := !slices.Equal(restartConcerns(before.HealthFacts, before.ClientFacts), restartConcerns(after.HealthFacts, after.ClientFacts))
		if got != c.want {
			t.Errorf("%s: reported: got %t, want %t", name, got, c.want)
		}
	}
}

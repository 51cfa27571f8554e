package node

import (
	"maps"
	"slices"
	"testing"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
)

func TestARestartWaitsForEveryClientButTheControllers(t *testing.T) {
	address := []byte{10, 0, 0, 7}
	got := countDrivers(&agentv1.ClientFacts{Seen: []*agentv1.SeenClient{
		{Address: address, Driver: "java", Connections: 2},
		{Address: address, Connections: 1},
		{Address: address, Driver: cql.ControllerDriverName, Connections: 1},
	}})

	want := map[string]int{"10.0.0.7 (java)": 2, "10.0.0.7 (unnamed driver)": 1}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestOnlyTheFirstSelfChecksOfARestartComeAtOnce(t *testing.T) {
	var c selfChecks
	now := time.Unix(1e9, 0)

	for restart := range 2 {
		var got []int
		for tenth := range 50 {
			if now = now.Add(time.Second / 10); c.hasRested(now) {
				c.noteStart(now)
				c.ended, got = now, append(got, tenth)
			}
		}

		if want := []int{0, 1, 2, 22, 42}; !slices.Equal(got, want) {
			t.Errorf("restart %d: got checks at %v tenths of a second, want %v", restart, got, want)
		}
		now = now.Add(time.Minute)
	}
}

func TestAChangedSchemaHasTheKeyspacesReadAgain(t *testing.T) {
	n := &healthChecker{shared: sharing(Options{})}

	for _, step := range []struct {
		version string
		want    int
	}{{"first", 0}, {"first", 0}, {"", 0}, {"second", 1}} {
		if n.noteSchema(step.version); len(n.healthAsked) != step.want {
			t.Errorf("at the version %q: got %d health checks, want %d", step.version, len(n.healthAsked), step.want)
		}
	}
}

package node

import (
	"maps"
	"testing"

	"github.com/cassandra-security-manager/csm/internal/cql"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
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

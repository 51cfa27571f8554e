package readiness_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/readiness"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestClosedPathsAreGroupedAndLimited(t *testing.T) {
	instance := &agentv1.InstanceFacts{Findings: []*agentv1.Finding{{Code: "other", Message: "another finding"}}}
	for i := range 7 {
		instance.Findings = append(instance.Findings,
			&agentv1.Finding{Code: "peer-unreachable", Message: fmt.Sprintf("the agent cannot reach 10.1.0.%d:7000: timed out", i+3)})
	}
	nodes := facts{{Name: "n1", State: fleetdb.Active, Instance: instance}, {Name: "n2", State: fleetdb.Active, Instance: instance},
		{Name: "n3", State: "revoked", Instance: instance}, {Name: "n4"}}

	got := readiness.Sources{Fleet: nodes}.ClosedPaths(t.Context(), "tenants/t/clusters/c")
	if len(got) != 6 {
		t.Fatalf("got %+v, want five paths and a count", got)
	}
	if want := "the agent cannot reach 10.1.0.3:7000: timed out"; got[0].Message != want || got[0].Severity != "warning" {
		t.Errorf("got %+v, want the warning %q", got[0], want)
	}
	if want := []string{"n1", "n2"}; !slices.Equal(got[0].Nodes, want) {
		t.Errorf("got nodes %v, want %v", got[0].Nodes, want)
	}
	if want := "at least 2 more paths to internode ports are closed"; got[5].Message != want {
		t.Errorf("got %q, want %q", got[5].Message, want)
	}
}

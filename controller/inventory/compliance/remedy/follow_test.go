package remedy

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
)

func TestARenewalEndsWithItsProofOrItsFailure(t *testing.T) {
	proven := func(installed uint64) registry.Node {
		return registry.Node{Stores: []registry.Store{{Name: "tenants/default/clusters/prod/nodes/n1/stores/node", State: "proven",
			Installed: installed}}}
	}
	rolledBack := func(generation uint64) []registry.Move {
		return []registry.Move{{Store: "node", Generation: generation, Outcome: "rolled-back"}}
	}
	for name, c := range map[string]struct {
		node  registry.Node
		moves []registry.Move
		age   time.Duration
		want  string
	}{
		"proved":             {proven(7), nil, 0, compliance.Succeeded},
		"an earlier proof":   {proven(6), nil, 0, compliance.Running},
		"rolled back":        {proven(6), rolledBack(7), 0, compliance.Failed},
		"an earlier failure": {proven(5), rolledBack(6), 0, compliance.Running},
		"late":               {proven(6), nil, 7 * time.Hour, compliance.Failed},
		"late but frozen":    {registry.Node{Frozen: &freeze.Freeze{}}, nil, 7 * time.Hour, compliance.Running},
	} {
		if got, _ := renewalProgress(c.node, c.moves, "node", 7, c.age); got != c.want {
			t.Errorf("%s: %s", name, got)
		}
	}
}

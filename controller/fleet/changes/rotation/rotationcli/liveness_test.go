package rotationcli

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

func TestThePictureAgreesWithANodesOwnState(t *testing.T) {
	var r rotationView
	r.Phase = "reissued"

	for want, m := range map[string]api.MemberState{
		"proved":    {Up: true, State: "normal", Liveness: nodehealth.Running},
		"down":      {Up: true, State: "normal", Liveness: nodehealth.Stopped},
		"no-agent":  {Up: true, State: "normal", Liveness: nodehealth.Unreachable},
		"unsettled": {State: "unknown", Liveness: nodehealth.Running},
	} {
		m.Node, m.Stores = "n1", []api.StoreState{{Leaf: "after"}}
		if got := r.drawn(m, nil).Phase; got != want {
			t.Errorf("%s, and %s to its peers: got %s, want %s", m.Liveness, m.State, got, want)
		}
	}
}

func TestANodeIsNotProvedBeforeItHasTheNewTruststore(t *testing.T) {
	var r rotationView
	r.Phase = "distribute"

	for want, store := range map[string]api.StoreState{"pending": {Behind: true}, "proved": {Trusts: []string{"internode"}}} {
		m := api.MemberState{Node: "n1", Up: true, State: "normal", Stores: []api.StoreState{store}}
		if got := r.drawn(m, nil).Phase; got != want {
			t.Errorf("%+v: got %s, want %s", store, got, want)
		}
	}
}

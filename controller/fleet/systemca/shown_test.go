package systemca

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/phases"
)

func TestReadersAreToldWhichRootIsMeant(t *testing.T) {
	for phase, want := range map[phases.Phase]string{
		phases.Reissue: "has no certificate from the new root yet",
		phases.Undoing: "has no certificate from the previous root yet",
	} {
		v := View{Phase: phase, Identities: []Identity{{Name: "csm1", Kind: Controller, Leaf: phases.Neither}}}

		if got := v.worded([]Reason{{Code: "controller-leaf", Node: "csm1"}})[0].Message; got != want {
			t.Errorf("%s: got %q, want %q", phase, got, want)
		}
	}
}

package systemca

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
)

func TestACauseSaysWhichRootIsMeant(t *testing.T) {
	for _, test := range []struct {
		phase phases.Phase
		code  cause.Code
		want  string
	}{
		{phases.Reissue, cause.IdentityNotRenewed, "new"},
		{phases.Undoing, cause.IdentityNotRenewed, "previous"},
		{phases.Retire, cause.TrustsOutgoing, "previous"},
		{phases.Withdrawing, cause.TrustsOutgoing, "new"},
	} {
		if got := (View{Phase: test.phase}).reasonOf(Identity{Kind: Controller}, test.code).Cause.State; got != test.want {
			t.Errorf("%s in phase %s: got the root %q, want %q", test.code, test.phase, got, test.want)
		}
	}
}

func TestOnlyAControllerCannotBeLeftOut(t *testing.T) {
	for kind, want := range map[Kind]cause.Code{Controller: "", Agent: cause.WithoutAgent, Admin: cause.WithoutAdmin} {
		if got := (View{}).reasonOf(Identity{Kind: kind}, cause.IdentityNotRenewed).Cause.WayOn; got != want {
			t.Errorf("%v: got the way on %q, want %q", kind, got, want)
		}
	}
}

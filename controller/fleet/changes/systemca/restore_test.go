package systemca_test

import (
	"context"
	"testing"

	fleetphases "github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// restore leaves csm1 as the only controller of a held state.
func (w *world) restore() {
	m, err := state.Read(ctx, w.log.Store, func(ctx context.Context, q state.Querier) (members.Member, error) {
		return members.Get(ctx, q, "csm1")
	})
	w.must(err)
	w.log.Skip(members.EraLeap)
	w.must(w.propose(&clusterv1.BeginEra{Members: []*clusterv1.Member{m.Proto()}, Cause: restored.FromBackup}))
	w.must(w.ReplaceExpired(ctx, identity.ControllerID(td, "csm1")))
}

func (w *world) wantHeld(want bool) {
	w.t.Helper()
	if held, err := w.IsHeld(ctx); err != nil || held != want {
		w.t.Fatalf("held is %v, want %v: %v", held, want, err)
	}
}

func TestAHeldSystemReplacesItsRootOnlyWhenItHasExpired(t *testing.T) {
	w := newWorld(t)
	w.restore()
	w.want(w.after(authority.RootValidity-30*day, false), "")
	w.wantHeld(true)
	w.want(w.after(31*day, false), fleetphases.Distribute)
	w.wantHeld(false)
}

func TestARestoreReplacesAnExpiredRoot(t *testing.T) {
	for name, rotating := range map[string]bool{"no rotation": false, "a rotation in the backup": true} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.after(authority.RootValidity-30*day, !rotating)
			w.log.Clock.Advance(31 * day)
			w.restore()
			w.renew("csm1")
			w.admin()
			w.wantHeld(false)
		})
	}
}

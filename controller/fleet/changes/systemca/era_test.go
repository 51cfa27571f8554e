package systemca_test

import (
	"context"
	"crypto/x509"
	"slices"
	"testing"
	"time"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"

	fleetphases "github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/systemca"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// reborn starts a new era with a single controller, as a restore or a recovery does.
func (k *beings) reborn(name string) {
	k.t.Helper()
	b := k.by(name)
	var m members.Member
	k.must(k.log.Store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		m, err = members.Get(ctx, q, name)
		return err
	}))
	k.log.Skip(members.EraLeap)
	k.must(k.propose(&clusterv1.BeginEra{Members: []*clusterv1.Member{m.Proto()}, Cause: "recover"}))
	k.all = slices.DeleteFunc(k.all, func(x *being) bool { return x.controller() && x != b })
}

// In each phase, one controller continues alone after a restore or a recovery. Earlier sightings no longer count, and
// the rotation finishes with the remaining members.
func TestARotationGoesOnInANewEra(t *testing.T) {
	for _, phase := range []fleetphases.Phase{fleetphases.Distribute, fleetphases.Reissue, fleetphases.Reissued,
		fleetphases.Retire, fleetphases.Undoing, fleetphases.Withdrawing} {
		t.Run(string(phase), func(t *testing.T) {
			t.Parallel()
			k := newBeings(t)
			k.begin()
			k.ready(phase)
			k.reborn("csm2")
			if phase == fleetphases.Reissued {
				k.refused(k.raw(), "gate-controller-seen")
			}
			k.must(k.propose(&clusterv1.AdvanceSystemRotation{Name: k.rotation}))
			if r := k.now(); r.Phase != phase ||
				slices.ContainsFunc(r.Controllers, func(x systemca.Identity) bool { return !x.Seen.IsZero() }) ||
				r.Agents.Trusting+r.Agents.Moved > 0 {
				t.Fatalf("what was seen in the life before counts: %+v", r)
			}
			for range 40 {
				if k.now().Phase.Ended() {
					return
				}
				k.runAll()
				k.whole()
				if k.now().Phase == fleetphases.Reissued {
					k.admin()
					k.must(k.raw())
				}
				k.must(k.Watch(ctx))
			}
			t.Fatalf("it does not come to its end: %+v", k.now())
		})
	}
}

// A backup from phase distribute is restored after the rotation has finished, so agents trust only the new root. The
// backup's sightings must not count, and a rollback waits until the agents trust the old root again.
func TestABackupOfAnEarlierPhaseStrandsNobody(t *testing.T) {
	for _, verb := range []string{"on", "back"} {
		t.Run(verb, func(t *testing.T) {
			t.Parallel()
			k := newBeings(t)
			k.begin()
			k.ready(fleetphases.Distribute)
			_, after := k.sides()
			k.reborn("csm1")
			// They were renewed after the backup was made, by a root whose key is in it. The state knows nothing of these leaves.
			for _, b := range k.all {
				if !b.controller() {
					b.roots = []*x509.Certificate{after}
					b.leaf = &x509.Certificate{Raw: []byte(b.name), AuthorityKeyId: after.SubjectKeyId,
						NotAfter: k.log.Clock.Now().Add(time.Hour)}
				}
			}
			k.whole()
			if verb == "back" {
				_, err := k.Control(ctx, k.rotation, "rollback", "test", "test")
				k.must(err)
				for range 3 {
					k.seen(k.by("csm1"))
					k.must(k.Watch(ctx))
					k.whole()
				}
				if r := k.now(); r.Phase != fleetphases.Undoing {
					t.Fatalf("the root that came went, and agents hold no other: %+v", r)
				}
			}
			for range 40 {
				r := k.now()
				if r.Phase.Ended() {
					if want := map[string]fleetphases.Phase{"on": fleetphases.Done, "back": fleetphases.RolledBack}[verb]; r.Phase != want {
						t.Errorf("it ended in %s", r.Phase)
					}
					return
				}
				k.runAll()
				k.whole()
				if r.Phase == fleetphases.Reissued {
					k.admin()
					k.must(k.raw())
				}
				k.must(k.Watch(ctx))
			}
			t.Fatalf("it does not come to its end: %+v", k.now())
		})
	}
}

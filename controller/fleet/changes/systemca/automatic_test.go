package systemca_test

import (
	"testing"
	"time"

	fleetphases "github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/systemca"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
)

const day = 24 * time.Hour

// after lets time pass, runs the leader's scheduler once, and returns the newest rotation.
func (w *world) after(d time.Duration, onlyExpired bool) (newest systemca.Rotation) {
	w.t.Helper()
	w.log.Clock.Advance(d)
	w.see(w.trusted(), controllers...)
	w.must((&systemca.Scheduler{Rotations: w.Rotations, OnlyExpired: onlyExpired}).Run(ctx))
	all, err := w.List(ctx)
	w.must(err)
	if len(all) > 0 {
		newest = all[0]
	}
	return newest
}

func (w *world) wantCondition(kind string) {
	w.t.Helper()
	if got, err := w.Conditions(ctx); err != nil || len(got) != 1 || got[0].Type != kind {
		w.t.Fatalf("want %s, got %+v, %v", kind, got, err)
	}
}

func TestTheLeaderRotatesInTheLastYearAndRetiresAfterTheOverlap(t *testing.T) {
	w := newWorld(t)
	w.want(w.after(authority.RootValidity-366*day, false), "")
	w.want(w.after(2*day, true), "")
	w.want(w.after(0, false), fleetphases.Distribute)
	w.log.Clock.Advance(8 * day)
	w.wantCondition("system-rotation-waits")
	w.want(w.reissue(w.after(0, false)), fleetphases.Reissued)
	w.want(w.after(209*day, false), fleetphases.Reissued)
	w.wantCondition("system-pin-changes")
	w.want(w.after(2*day, false), fleetphases.Retire)
}

func TestTheLeaderDoesNotRetireAnOperatorsRotation(t *testing.T) {
	w := newWorld(t)
	w.reissue(w.start())
	w.want(w.after(300*day, false), fleetphases.Reissued)
}

func TestAnExpiredRootIsReplacedDespiteAPauseAndALostController(t *testing.T) {
	w := newWorld(t)
	r := w.after(authority.RootValidity+day, true)
	_, err := w.Control(ctx, r.Name, "pause", "forgotten", "test")
	w.must(err)
	w.see(w.trusted(), "csm1", "csm2")
	w.want(w.settle(r), fleetphases.Distribute)
	w.log.Clock.Advance(61 * time.Minute)
	w.see(w.trusted(), "csm1", "csm2")
	w.want(w.settle(r), fleetphases.Reissue)
	_, err = w.Control(ctx, r.Name, "rollback", "mistake", "test")
	w.refused(err, "root-expired")
	w.admin()
}

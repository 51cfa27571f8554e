package systemca_test

import (
	"flag"
	"testing"
	"time"

	"pgregory.net/rapid"

	fleetphases "github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/systemca"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

var isRecording = flag.Bool("record", false, "record rotations for the next release")

const (
	releasedLog = "testdata/released.log.gz"

	// The checksum leaves out the change feed, so the query has it.
	storedRotation = `WITH newest AS (SELECT * FROM system_rotations ORDER BY revision DESC LIMIT 1)
		SELECT concat_ws(' ', name, phase, paused, turn, phase_ms, ended_ms, revision) FROM newest
		UNION ALL SELECT concat_ws(' ', identity, x.reason, x.actor) FROM system_rotation_exceptions x JOIN newest ON rotation = name
		UNION ALL SELECT concat_ws(' ', idx, part, phase, message) FROM system_rotation_events
			WHERE idx = (SELECT max(idx) FROM system_rotation_events)
		UNION ALL SELECT lines FROM local_changes WHERE idx = (SELECT revision FROM newest)`

	ada, n1, n2 = "system/admins/ada", cluster + "/nodes/n1", cluster + "/nodes/n2"
)

// Until an upgrade is finalized, controllers of two releases apply one log. The file holds TestRecordRotations as release 1.2.0
// applied it.
func TestAnUnfinalizedControllerDecidesAsTheRelease(t *testing.T) {
	t.Parallel()
	statetest.Replay(t, releasedLog, server.Modules()...)
}

func TestRecordRotations(t *testing.T) {
	if !*isRecording {
		t.Skip("runs with -record, in the tree of a release")
	}
	k := newWorldOn(t, statetest.New(t, server.Modules()...)).populate()
	k.log.Record(t, releasedLog, storedRotation)

	k.refuseStarts()
	k.refuseControls()
	k.rollBackFromEachPhase()
	k.retireWithExceptions()
	k.replaceLostKey()

	statetest.Walks(t, 12, 60)
	walker := &walk{beings: k, reached: map[fleetphases.Phase]int{}, ends: map[fleetphases.Phase]int{}}
	rapid.Check(t, walker.run)
	t.Logf("steps by phase: %v; ends: %v", walker.reached, walker.ends)

	k.rotateAutomatically()
	k.replaceExpiredRoot()
}

func (k *beings) control(verb, reason string, except ...string) error {
	return k.propose(&clusterv1.ControlSystemRotation{Name: k.rotation, Verb: verb, Reason: reason, Exceptions: except})
}

func (k *beings) advance() {
	k.t.Helper()
	k.must(k.propose(&clusterv1.AdvanceSystemRotation{Name: k.rotation}))
}

// finish lets all parties work until the rotation reaches a phase.
func (k *beings) finish(p fleetphases.Phase) {
	k.t.Helper()
	for i := 0; i < 40 && k.now().Phase != p; i++ {
		k.runAll()
		k.advance()
	}
	k.want(k.now(), p)
}

func (k *beings) refuseStarts() {
	other := k.startCommand(systemca.NewRoot{}, authority.SuccessionOptions{})
	refuse := func(reason string, spoil func(*clusterv1.StartSystemRotation)) {
		c := k.startCommand(systemca.NewRoot{}, authority.SuccessionOptions{})
		spoil(c)
		k.refused(k.propose(c), reason)
	}

	refuse("no-reason", func(c *clusterv1.StartSystemRotation) { c.Reason = "" })
	refuse("plan-hash", func(c *clusterv1.StartSystemRotation) { c.PlanHash, c.NewWithOld = nil, other.NewWithOld })
	refuse("plan-hash", func(c *clusterv1.StartSystemRotation) { c.NewWithOld, c.OldWithNew = nil, nil })
	refuse("bad-cross-certificate", func(c *clusterv1.StartSystemRotation) { c.NewWithOld = other.NewWithOld })
	refuse("bad-cross-certificate", func(c *clusterv1.StartSystemRotation) { c.OldWithNew = other.OldWithNew })
	refuse("bad-cross-certificate", func(c *clusterv1.StartSystemRotation) { c.NewWithOld = nil })
	refuse("bad-root", func(c *clusterv1.StartSystemRotation) { c.Root.Certificate = k.root(0).Raw })
	refuse("bad-root", func(c *clusterv1.StartSystemRotation) { c.Root.Parent = "" })

	k.must(k.fleet.Freeze(ctx, fleetdb.System, "audit", k.log.Clock.Now().Add(time.Minute), "test"))
	k.refused(k.propose(other), "gate-frozen")
	k.log.Clock.Advance(2 * time.Minute)
}

func (k *beings) refuseControls() {
	k.rotation = authority.SystemName + "/rotations/r0"
	k.refused(k.control("pause", "test"), "no-rotation")
	k.refused(k.propose(&clusterv1.AdvanceSystemRotation{Name: k.rotation}), "no-rotation")

	k.begin()
	k.refused(k.propose(k.startCommand(systemca.NewRoot{}, authority.SuccessionOptions{})), "gate-one-at-a-time")
	k.refused(k.control("stop", "test"), "bad-verb")
	k.refused(k.control("pause", "test", n1), "bad-exceptions")
	k.refused(k.control("rollback", ""), "no-reason")
	k.refused(k.control("resume", "", n1), "no-reason")
	k.refused(k.control("resume", "gone", n1, "system/admins/nobody"), "no-identity")
	k.refused(k.control("resume", "gone", n1, "system/controllers/csm2"), "controller-named")
	k.refused(k.raw(), "rotation-phase")

	k.finish(fleetphases.Reissued)
	k.admin()
	k.refused(k.propose(&clusterv1.RetireSystemRotation{Name: k.rotation}), "no-reason")
	k.refused(k.propose(&clusterv1.RetireSystemRotation{Name: k.rotation, Reason: "test"}), "plan-hash")
	k.must(k.control("pause", ""))
	k.refused(k.raw(), "gate-paused")
	k.must(k.control("resume", ""))
	k.must(k.raw())
	k.refused(k.control("rollback", "test"), "retired")

	k.finish(fleetphases.Done)
	k.advance()
	k.refused(k.control("pause", "test"), "ended")
	k.refused(k.raw(), "ended")
}

func (k *beings) rollBackFromEachPhase() {
	for _, from := range []fleetphases.Phase{fleetphases.Distribute, fleetphases.Reissue, fleetphases.Reissued} {
		k.begin()
		k.ready(from)
		k.must(k.control("pause", "pager"))
		k.advance()
		k.log.Clock.Advance(time.Second)
		k.must(k.control("rollback", "mistake"))
		k.refused(k.control("rollback", "again"), "undoing")
		k.finish(fleetphases.RolledBack)
	}
}

func (k *beings) retireWithExceptions() {
	k.begin()
	k.must(k.control("resume", "first reason", n1, n1))
	k.finish(fleetphases.Reissued)

	before, _ := k.sides()
	k.shows(k.by("n2"), k.by("n2").leaf, before)
	k.refused(k.raw(ada), "gate-agent-trusts")
	k.refused(k.raw(n2), "gate-administrator")
	k.refused(k.raw(n2, ada, "system/controllers/csm1"), "controller-named")
	k.must(k.raw(n2, n1, ada, n2))

	k.finish(fleetphases.Done)
	k.admin()
}

func (k *beings) replaceLostKey() {
	start := func() {
		p, err := k.Plan(ctx, keyLost)
		k.must(err)
		r, err := k.Start(ctx, keyLost, p.Hash, "lost", "test")
		k.must(err)
		k.rotation = r.Name
	}

	start()
	k.must(k.control("rollback", "found"))
	k.finish(fleetphases.RolledBack)

	start()
	k.finish(fleetphases.Reissued)
	k.refused(k.control("rollback", "test"), "key-lost")
	k.admin()
	k.must(k.raw())
	k.finish(fleetphases.Done)
}

// schedule lets time pass, and runs the leader's scheduler once.
func (k *beings) schedule(d time.Duration) {
	k.log.Clock.Advance(d)
	k.runAll()
	k.must((&systemca.Scheduler{Rotations: k.Rotations}).Run(ctx))

	all, err := k.List(ctx)
	k.must(err)
	k.rotation = all[0].Name
}

func (k *beings) rotateAutomatically() {
	k.schedule(authority.RootValidity - 364*day)
	for _, b := range k.all {
		if b.named {
			k.must(k.control("resume", "gone before", b.name))
		}
	}

	k.finish(fleetphases.Reissued)
	k.schedule(211 * day)
	k.finish(fleetphases.Done)
}

func (k *beings) replaceExpiredRoot() {
	// The old root expires during a rollback, which ends all the same.
	k.schedule(authority.RootValidity - 300*day)
	k.must(k.control("rollback", "not now"))
	k.log.Clock.Advance(100 * day)
	k.finish(fleetphases.RolledBack)

	k.schedule(0)
	k.refused(k.control("rollback", "mistake"), "root-expired")
	k.refused(k.control("resume", "gone", n1), "no-identity")
	k.must(k.control("pause", "forgotten"))
	k.finish(fleetphases.Reissue)
	k.refused(k.control("rollback", "mistake"), "root-expired")
}

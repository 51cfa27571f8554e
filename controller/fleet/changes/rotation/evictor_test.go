package rotation

import (
	"errors"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
)

func TestWhenAnAutomaticRotationStarts(t *testing.T) {
	now := time.Date(2027, 1, 9, 12, 0, 0, 0, time.UTC)
	before, last, after := now.Add(-3*time.Hour), now.Add(-2*time.Hour), now.Add(-time.Hour)
	ended := row{name: "r1", phase: phases.Done, relaxed: []string{relaxByHand}, created: last}
	byOperator := row{name: "r1", phase: phases.Done, created: last}

	removed := []peers.FormerPeer{{Why: removal.Removed, Since: after}}
	stolen := func(since, newestTruster time.Time) []peers.FormerPeer {
		return []peers.FormerPeer{{Why: removal.Stolen, Since: since, NewestTruster: newestTruster}}
	}

	for name, c := range map[string]struct {
		eviction
		want cause.Code
	}{
		"the first removal":       {eviction{former: removed}, ""},
		"a second one that day":   {eviction{former: removed, newest: ended, lastStart: last}, cause.EvictsAfterADay},
		"a removal in a run":      {eviction{former: removed, isMigrating: true}, cause.EvictsAfterMigration},
		"a theft in a run":        {eviction{former: stolen(after, before), isMigrating: true}, ""},
		"a theft in a rollout":    {eviction{former: stolen(after, before), renewal: "renew-1"}, cause.EvictsAfterRollout},
		"a theft in a rotation":   {eviction{former: stolen(after, before), newest: row{name: "r1", phase: phases.Reissue}}, cause.EvictsAfterRotation},
		"a theft after the last":  {eviction{former: stolen(after, before), newest: ended, lastStart: last}, ""},
		"the last had its chance": {eviction{former: stolen(before, before), newest: ended, lastStart: last}, cause.EvictsAfterADay},
		"a new node trusts it":    {eviction{former: stolen(before, after), newest: ended, lastStart: last}, ""},
		"an operator's was last":  {eviction{former: stolen(before, before), newest: byOperator, lastStart: before}, ""},
	} {
		c.now = now

		var got cause.Code
		if why := c.whyNotNow(); why != nil {
			got = why.Code
		}
		if got != c.want {
			t.Errorf("%s: got the wait %q, want %q", name, got, c.want)
		}
	}
}

func TestWhatTheLeaderDoesAboutAnEviction(t *testing.T) {
	ours := row{name: "r1", phase: phases.Reissue, relaxed: []string{relaxByHand}, bake: routineBake}
	hurried, ended, byOperator := ours, ours, ours
	hurried.bake, ended.phase, byOperator.relaxed = 0, phases.Done, nil
	removed, stolen := []peers.FormerPeer{{Why: removal.Removed}}, []peers.FormerPeer{{Why: removal.Stolen}}

	for name, c := range map[string]struct {
		eviction
		want evictorStep
	}{
		"a removal":                       {eviction{former: removed, isManaged: true}, startEviction},
		"a removal in a run":              {eviction{former: removed, isManaged: true, isMigrating: true}, leaveEviction},
		"the removal of the last node":    {eviction{former: removed}, leaveEviction},
		"it runs":                         {eviction{former: removed, isManaged: true, newest: ours}, leaveEviction},
		"it runs, and no node is left":    {eviction{former: removed, newest: ours}, stopEviction},
		"it has ended, and none is left":  {eviction{former: removed, newest: ended}, leaveEviction},
		"an operator's, and none is left": {eviction{former: removed, newest: byOperator}, leaveEviction},
		"a theft while it runs":           {eviction{former: stolen, isManaged: true, newest: ours}, hurryEviction},
		"it hurries already":              {eviction{former: stolen, isManaged: true, newest: hurried}, leaveEviction},
		"a theft in an operator's":        {eviction{former: stolen, isManaged: true, newest: byOperator}, leaveEviction},
	} {
		c.now = time.Date(2027, 1, 9, 12, 0, 0, 0, time.UTC)
		if got := c.nextStep(); got != c.want {
			t.Errorf("%s: got the step %d, want %d", name, got, c.want)
		}
	}
}

func TestATheftIsReportedApartFromRemovals(t *testing.T) {
	e := eviction{cluster: "tenants/default/clusters/prod", former: []peers.FormerPeer{{Why: removal.Removed}, {Why: removal.Stolen}}}
	if c := e.condition(Reason{}); c.Type != stolenPeer.Type || c.Affected != 1 {
		t.Errorf("got %s for %d nodes, want %s for 1", c.Type, c.Affected, stolenPeer.Type)
	}
}

func TestAResumeWithdrawsFailedRequestsAndOpenEvictions(t *testing.T) {
	asked := func(stage ring.LinkStage, isOpen bool) (m Member) {
		m.Cycling, m.closing.stage = isOpen, stage
		return m
	}

	for name, c := range map[string]struct {
		member Member
		want   int
	}{
		"an open eviction":     {asked(ring.Strangers, true), 1},
		"an answered eviction": {asked(ring.Strangers, false), 0},
		"another open request": {asked(ring.WithinRack, true), 0},
	} {
		d := machine{}.newDecider(nil, row{})
		d.retryLinks(View{Members: []Member{c.member}})
		if got := len(d.result.Effects); got != c.want {
			t.Errorf("%s: got %d withdrawals, want %d", name, got, c.want)
		}
	}
}

func TestARequestHasLapsedOnlyIfTheAnswerIsToIt(t *testing.T) {
	l := ring.NodeLinks{Request: &ring.LinkRequest{Generation: 9}, Result: "lapsed"}
	for cycled, want := range map[uint64]bool{8: false, 9: true} {
		var m Member
		l.Cycled = cycled
		if m.setStage(l, 1); m.closing.hasLapsed != want {
			t.Errorf("an answer to request %d: got %t, want %t", cycled, m.closing.hasLapsed, want)
		}
	}
}

func TestAFailedStartIsRepeatedAfterAPause(t *testing.T) {
	var x Evictor
	now, failure := time.Date(2027, 1, 9, 12, 0, 0, 0, time.UTC), errors.New("the HSM is away")
	x.failures.Store("prod", startFailure{failure, now})

	if got := x.recentFailure(eviction{cluster: "prod", now: now.Add(evictAgainAfter / 2)}); got != failure.Error() {
		t.Errorf("within the pause: got %v, want the failure", got)
	}
	if got := x.recentFailure(eviction{cluster: "prod", now: now.Add(evictAgainAfter)}); got != "" {
		t.Errorf("after the pause: got %v, want none", got)
	}
}

func TestOnlyAnEvictionOrAnExceptionEndsTheWaitForStrangers(t *testing.T) {
	closed := func(stage ring.LinkStage) (m Member) {
		m.closing.isDone, m.closing.stage = true, stage
		return m
	}

	for name, c := range map[string]struct {
		view   View
		member Member
		want   bool
	}{
		"not asked yet":          {want: true},
		"it has evicted them":    {member: closed(ring.Strangers)},
		"it has closed others":   {member: closed(ring.PeerByPeer), want: true},
		"links may stay open":    {view: View{LinksAccepted: true}},
		"a restart will end all": {view: View{ByRestart: true}},
	} {
		if got := c.view.needsEviction(c.member); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestAWildcardIsNoAddressOfANode(t *testing.T) {
	got := addressesOf("10.0.0.1", ring.NodeLinks{Sources: []string{"0.0.0.0", "::"}})
	if want := []netip.Addr{netip.MustParseAddr("10.0.0.1")}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTheAddressesOfASuccessorAreKeptUnlessAKeyWasStolenThere(t *testing.T) {
	for name, c := range map[string]struct {
		why  removal.Cause
		node *storeupdate.NodeStatus
		want bool
	}{
		"removed":              {removal.Removed, &storeupdate.NodeStatus{Agent: fleetdb.Revoked}, true},
		"replaced":             {removal.Replaced, &storeupdate.NodeStatus{Agent: fleetdb.Active}, false},
		"stolen, and rejoined": {removal.Stolen, &storeupdate.NodeStatus{Agent: fleetdb.Active}, true},
		"deleted":              {removal.Removed, nil, false},
	} {
		if got := isSuspect(peers.FormerPeer{Why: c.why}, c.node); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

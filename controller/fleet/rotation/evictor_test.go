package rotation

import (
	"errors"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/peers"
	"github.com/cassandra-security-manager/csm/controller/fleet/removal"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/phases"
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

package consensus

import (
	"testing"
	"time"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func TestALeaderIsAsCurrentAsItsMajority(t *testing.T) {
	now := time.Now()
	recently, beforePause := now.Add(-time.Second), now.Add(-time.Minute)

	for name, tc := range map[string]struct {
		voters []termSeen
		want   time.Time
	}{
		"alone":               {[]termSeen{{4, now}}, now},
		"one of three lost":   {[]termSeen{{4, now}, {4, recently}, {3, beforePause}}, recently},
		"paused":              {[]termSeen{{4, now}, {4, beforePause}, {4, beforePause}}, beforePause},
		"in a minority":       {[]termSeen{{4, now}, {4, recently}, {4, beforePause}, {4, beforePause}, {}}, beforePause},
		"replaced":            {[]termSeen{{4, now}, {5, recently}, {5, recently}}, time.Time{}},
		"no ping since start": {[]termSeen{{4, now}, {}, {}}, time.Time{}},
	} {
		if got := confirmedAt(4, tc.voters); !got.Equal(tc.want) {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
	}
}

func TestWritesArePossibleOnlyUnderALeaderThatAMajorityFollows(t *testing.T) {
	type answers = []*clusterv1.PingResponse
	voter := func(name, leader string, term uint64) *clusterv1.PingResponse {
		return &clusterv1.PingResponse{Name: name, Leader: leader, Term: term}
	}
	stalled := func(name string) *clusterv1.PingResponse {
		return &clusterv1.PingResponse{Name: name, Leader: "a", Term: 4, DiskStalled: true}
	}

	for name, tc := range map[string]struct {
		voters answers
		want   bool
	}{
		"alone":                      {answers{voter("a", "a", 4)}, true},
		"one follower is lost":       {answers{voter("a", "a", 4), voter("b", "a", 4), nil}, true},
		"the leader is cut off":      {answers{voter("a", "a", 4), nil, nil}, false},
		"the leader does not answer": {answers{nil, voter("b", "a", 4), voter("c", "a", 4)}, false},
		"the leader was replaced":    {answers{voter("a", "a", 4), voter("b", "b", 5), voter("c", "b", 5)}, false},
		"the leader stepped down":    {answers{voter("a", "", 4), voter("b", "a", 4), voter("c", "a", 4)}, false},
		"the leader's disk hangs":    {answers{stalled("a"), voter("b", "a", 4), voter("c", "a", 4)}, false},
		"one follower's disk hangs":  {answers{voter("a", "a", 4), stalled("b"), voter("c", "a", 4)}, true},
		"both followers' disks hang": {answers{voter("a", "a", 4), stalled("b"), stalled("c")}, false},
	} {
		if got := isFollowed("a", withoutStalled(tc.voters)); got != tc.want {
			t.Errorf("%s: got %t, want %t", name, got, tc.want)
		}
	}
}

func TestAControllerWithoutAMajorityDoesNotKnowWhetherWritesArePossible(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.cluster("a", "b", "c")
	says := func(b *box, want Writes) func() bool {
		return func() bool {
			s, err := b.node.Status(t.Context())
			return err == nil && s.Writes == want
		}
	}
	for _, b := range w.boxes {
		w.eventually(b.name+" says that writes are possible", says(b, WritesPossible))
	}

	leader := w.leader()
	for _, b := range w.boxes {
		if b != leader {
			b.kill()
		}
	}

	if !says(leader, WritesUnknown)() {
		t.Errorf("the leader's first status without its followers: want writes %s", WritesUnknown)
	}
}

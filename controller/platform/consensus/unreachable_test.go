package consensus

import (
	"testing"
	"time"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func TestAFollowerIsCutOffWhileItHearsALeaderThatItCannotReach(t *testing.T) {
	now := time.Now()
	earlier := now.Add(-time.Minute)
	answer := func(leader string, rttUs int64) *clusterv1.PingResponse {
		return &clusterv1.PingResponse{Leader: leader, Duties: &clusterv1.Duties{LeaderRttUs: rttUs}}
	}
	before := contact{at: now.Add(-time.Second), answer: answer("a", -1), cutOff: earlier}

	for name, c := range map[string]struct {
		last contact
		next *clusterv1.PingResponse
		want time.Time
	}{
		"it begins":               {contact{at: before.at, answer: answer("a", 90)}, answer("a", -1), now},
		"it goes on":              {before, answer("a", -1), earlier},
		"a ping got through":      {before, answer("a", 90), time.Time{}},
		"it knows no leader":      {before, answer("", -1), time.Time{}},
		"another one leads":       {before, answer("b", -1), now},
		"it was silent meanwhile": {contact{at: earlier, answer: before.answer, cutOff: earlier}, answer("a", -1), now},
	} {
		if got := c.last.cutOffAfter(c.next, now); !got.Equal(c.want) {
			t.Errorf("%s: cut off since %s, want %s", name, got, c.want)
		}
	}
}

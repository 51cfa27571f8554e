package consensus

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestVotersBeginElectionsOneAfterTheOther(t *testing.T) {
	servers := []raft.Server{{ID: "d", Suffrage: raft.Voter}, {ID: "a", Suffrage: raft.Voter},
		{ID: "b", Suffrage: raft.Nonvoter}, {ID: "c", Suffrage: raft.Voter}}
	for _, c := range []struct {
		leader, own raft.ServerID
		want        time.Duration
	}{
		{"d", "a", 1600}, {"d", "c", 1900},
		{"a", "c", 1600}, {"a", "d", 1900},
		{"c", "a", 1600}, {"c", "d", 1900},
	} {
		if got := silence(servers, c.leader, c.own, 1200); got != c.want {
			t.Errorf("%s after the loss of %s: %d, want %d", c.own, c.leader, got, c.want)
		}
	}
}

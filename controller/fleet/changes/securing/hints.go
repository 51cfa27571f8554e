package securing

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxHintWait is how long a rack waits for the hints of the previous one. Their delivery may be paused, or never catch up.
const maxHintWait = 10 * time.Minute

func isHintWait(x Reason) bool { return x.Code == "hints" }

// pendingHints holds the next rack until the previous one has the writes that it missed. Otherwise a read at ONE could be stale
// while the replica that has the write restarts.
func (s step) pendingHints() []Reason {
	until := time.UnixMilli(s.Progress).Add(maxHintWait)
	if !s.changesRack(s.facts, s.subjects) || !s.now.Before(until) {
		return nil
	}

	isBack := func(node string) bool { return s.shareRack(node, s.Last) && !s.isMissing(node) }
	keeper, node := s.health.HintFor(isBack, s.HealthSeq)
	receiver := resource.Last(node)
	if keeper == "" {
		keeper, receiver = s.health.HintsCut(s.HealthSeq), "many nodes"
	}
	if keeper == "" {
		return nil
	}

	return []Reason{{Code: "hints", Node: node, Until: until.UTC(), Cause: cause.Cause{Code: cause.HintsPending, Node: keeper, Others: receiver}}}
}

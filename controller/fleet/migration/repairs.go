package migration

import (
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxRepairWait is how long a restart waits for repairs. Under Reaper they may never pause, and it repeats a failed segment.
const maxRepairWait = 10 * time.Minute

func isRepairWait(x Reason) bool { return x.Code == "busy" && !x.Until.IsZero() }

// isWaitingForRepairs is false again once a node has finished, a pass has begun, or the operator has resumed.
func (r *run) isWaitingForRepairs() bool { return r.RepairsSince >= r.Progress }

// runningRepairs holds the restart of a node that takes part in a repair, for a limited time.
func (s step) runningRepairs() []Reason {
	until := s.now.Add(maxRepairWait)
	if s.isWaitingForRepairs() {
		until = time.UnixMilli(s.RepairsSince).Add(maxRepairWait)
	}
	if !s.bearsRepairs || !s.now.Before(until) {
		return nil
	}

	for _, m := range s.subjects {
		if repair := s.health.RepairWith(m.node, s.Look); repair != "" {
			return []Reason{{Code: "busy", Node: m.node, Until: until.UTC(),
				Message: fmt.Sprintf("a restart of %s can end a repair: %s", resource.Last(m.node), repair),
				Remedy:  "it restarts after this wait regardless. To let the repair finish, run `csm migration pause --reason ...`"}}
		}
	}
	return nil
}

func (s step) noteRepairWait(waits []Reason) {
	switch {
	case s.isOutsideWindow():
		s.RepairsSince = 0
	case !s.isWaitingForRepairs() && slices.ContainsFunc(waits, isRepairWait):
		s.RepairsSince = s.now.UnixMilli()
	}
}

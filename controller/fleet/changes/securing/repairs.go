package securing

import (
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
)

// maxRepairWait is how long a restart waits for repairs. Under Reaper they may never pause, and it repeats a failed segment.
const maxRepairWait = 10 * time.Minute

func isRepairWait(x Reason) bool { return x.Code == "busy" && !x.Until.IsZero() }

// isWaitingForRepairs is false again once a node or, by rack, a rack has finished, a pass has begun, or the operator has resumed.
func (s step) isWaitingForRepairs() bool {
	if s.sharesRepairWait() {
		return s.RepairsSince != 0 && s.RepairsRack == s.rackOf(s.subjects[0].node).String()
	}
	return s.RepairsSince >= s.Progress
}

func (s step) sharesRepairWait() bool { return s.at == beforeRestart && s.goesByRack(s.facts) }

func (s step) repairWaitEnds() time.Time {
	if s.isWaitingForRepairs() {
		return time.UnixMilli(s.RepairsSince).Add(maxRepairWait)
	}
	return s.now.Add(maxRepairWait)
}

// runningRepairs holds the restart of a node that takes part in a repair, for a limited time.
func (s step) runningRepairs() []Reason {
	until := s.repairWaitEnds()
	if !s.now.Before(until) {
		return nil
	}

	for _, m := range s.subjects {
		if repair := s.health.RepairWith(m.node, s.HealthSeq); repair != "" {
			return []Reason{{Code: "busy", Node: m.node, Until: until.UTC(), Cause: cause.Cause{Code: cause.RepairRuns, Node: m.node, Detail: repair}}}
		}
	}
	return nil
}

func (s step) noteRepairWait(waits []Reason) {
	switch {
	case s.isOutsideWindow():
		s.RepairsSince = 0
	case slices.ContainsFunc(waits, isRepairWait) && !s.isWaitingForRepairs():
		s.RepairsSince = s.now.UnixMilli()
		if s.sharesRepairWait() {
			s.RepairsRack = s.rackOf(s.subjects[0].node).String()
		}
	}
}

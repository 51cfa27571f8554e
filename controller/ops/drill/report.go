package drill

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// DrillReport is what a run found.
type DrillReport struct {
	Regions []RegionReport `json:"regions"`
	// Lost counts acknowledged marks that a controller did not have at the end.
	Lost     int      `json:"lost" doc:"acknowledged writes that a controller did not have at the end"`
	Problems []string `json:"problems" doc:"why the drill failed, or was not finished"`
	Timeline []Moment `json:"timeline"`
}

// RegionReport holds the write results of one region.
type RegionReport struct {
	Region     string `json:"region"`
	Controller string `json:"controller" doc:"through which it wrote"`
	Away       bool   `json:"away,omitempty" doc:"it was not to write while the fault lasted"`
	Sent       int    `json:"sent"`
	Accepted   int    `json:"acknowledged"`
	// RecoveryMs is the longest time without an acknowledged write. For a region that is away it counts from the end of the fault.
	RecoveryMs int64 `json:"recoveryMs" doc:"longest time without an acknowledged write; for a region that was away: from the end of the fault"`
}

// Moment is one event in a run's timeline.
type Moment struct {
	Time time.Time `json:"time"`
	What string    `json:"what"`
}

// Recovery returns the longest recovery time among the regions that should stay available.
func (r DrillReport) Recovery() time.Duration {
	var out int64
	for _, x := range r.Regions {
		if !x.Away {
			out = max(out, x.RecoveryMs)
		}
	}
	return time.Duration(out) * time.Millisecond
}

// slow is the longest acceptable failover; after that, clients give up. For a region that is away, it counts from the
// end of the fault.
const slow = 10 * time.Second

// tally holds one writer's results.
type tally struct {
	duty         Duty
	sent         int
	acknowledged []uint32
	gap, after   time.Duration
}

// judge computes a run's report and whether it passed. held lists the marks that each controller has. It is pure.
func judge(s Scenario, all []tally, held map[string]map[string]map[uint32]bool) (DrillReport, string) {
	r := DrillReport{Problems: []string{}, Regions: []RegionReport{}}
	for _, t := range all {
		x := RegionReport{Region: t.duty.Region, Controller: t.duty.Controller, Away: t.duty.Away, Sent: t.sent,
			Accepted: len(t.acknowledged), RecoveryMs: t.gap.Milliseconds()}
		if x.Away {
			x.RecoveryMs = max(t.after+t.gap-s.lasts(), 0).Milliseconds()
		}
		r.Regions = append(r.Regions, x)
		switch {
		case x.Accepted == 0:
			r.Problems = append(r.Problems, fmt.Sprintf("%s: no write was acknowledged", x.Region))
		case x.RecoveryMs > slow.Milliseconds():
			r.Problems = append(r.Problems,
				fmt.Sprintf("%s: no write was acknowledged for %s, which is longer than %s", x.Region,
					time.Duration(x.RecoveryMs)*time.Millisecond, slow))
		}
	}
	slices.SortFunc(r.Regions, func(a, b RegionReport) int { return strings.Compare(a.Region, b.Region) })
	for name, has := range held {
		missing := 0
		for _, t := range all {
			for _, n := range t.acknowledged {
				if !has[t.duty.Controller][n] {
					missing++
				}
			}
		}
		if missing > 0 {
			r.Problems = append(r.Problems, fmt.Sprintf("%s does not have %d acknowledged writes", name, missing))
			r.Lost = max(r.Lost, missing)
		}
	}
	slices.Sort(r.Problems)
	if len(r.Problems) > 0 {
		return r, Failed
	}
	return r, Passed
}

package scan

import (
	"context"
	"encoding/json"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/schedule"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Scan is a stored scan.
type Scan struct {
	Name, Tenant, Owner string
	Spec
	CreateTime time.Time
	// Revision is the raft index that created or last changed the scan.
	Revision uint64
}

// Tally is how far a run is, and what it found. Its JSON form is stored, and is the run's checkpoint.
type Tally struct {
	Done    int      `json:"hostsDone" doc:"addresses and names that the run has dealt with"`
	Open    int      `json:"openPorts"`
	Closed  int      `json:"closedPorts" doc:"ports that refused the connection"`
	Silent  int      `json:"silentPorts" doc:"ports without an answer: no such host, no route, or a firewall"`
	Managed int      `json:"managedHosts" doc:"managed nodes, whose Cassandra ports are left to their agents"`
	Skipped int      `json:"skippedHosts" doc:"hosts that are not allowed or did not resolve, and listed hosts without any answer"`
	Skips   []string `json:"skips,omitempty" doc:"the first 50 skipped hosts, each with the reason"`

	Missed     int `json:"missedPorts,omitempty" doc:"ports with an earlier result that this run could not confirm"`
	Incomplete int `json:"incompletePorts,omitempty" doc:"open ports that could not be examined to the end"`
}

const maxSkips = 50

func (t *Tally) add(o Tally) {
	t.Done, t.Open, t.Closed, t.Silent = t.Done+o.Done, t.Open+o.Open, t.Closed+o.Closed, t.Silent+o.Silent
	t.Managed, t.Skipped = t.Managed+o.Managed, t.Skipped+o.Skipped
	t.Missed, t.Incomplete = t.Missed+o.Missed, t.Incomplete+o.Incomplete
	t.Skips = append(t.Skips, o.Skips[:min(len(o.Skips), maxSkips-len(t.Skips))]...)
}

// Run is one execution of a scan.
type Run struct {
	// Job is the full name of its job. Active says that the job is queued or running.
	Job    string
	Active bool
	Tally
	StartTime, UpdateTime time.Time
	firstIndex            uint64
}

// ChangedSince reports whether the scan had other targets or ports during a run.
func (s Scan) ChangedSince(r Run) bool { return r.firstIndex <= s.ScopeIndex }

// Runs returns a scan's last runs, newest first.
func Runs(ctx context.Context, store state.Viewer, scan string) ([]Run, error) {
	return state.Select(ctx, store, func(row state.Scanner) (r Run, err error) {
		var tally []byte
		if err := row.Scan(&r.Job, &r.firstIndex, &tally, state.Millis(&r.StartTime), state.Millis(&r.UpdateTime), &r.Active); err != nil {
			return r, err
		}
		err = json.Unmarshal(tally, &r.Tally)
		return r, err
	}, `SELECT job, first_index, tally, start_ms, update_ms, EXISTS (SELECT 1 FROM jobs j WHERE j.name = r.job AND j.end_ms = 0)
		FROM scan_runs r WHERE scan = ? ORDER BY first_index DESC`, scan)
}

// NextRun returns when the schedule starts the scan, given its runs. It is zero without a schedule.
func (s Scan) NextRun(runs []Run) time.Time {
	last := s.CreateTime
	if len(runs) > 0 {
		last = runs[0].StartTime
	}
	return schedule.Interval(s.Every).Next(last)
}

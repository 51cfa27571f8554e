package scan

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/schedule"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/internal/probe"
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
	Managed int      `json:"managedHosts" doc:"managed nodes, which are left to their agents"`
	Skipped int      `json:"skippedHosts" doc:"hosts that are not allowed, or whose name did not resolve"`
	Skips   []string `json:"skips,omitempty" doc:"the first 50 skipped hosts, each with the reason"`
}

const maxSkips = 50

func (t *Tally) add(o Tally) {
	t.Done, t.Open, t.Closed, t.Silent = t.Done+o.Done, t.Open+o.Open, t.Closed+o.Closed, t.Silent+o.Silent
	t.Managed, t.Skipped = t.Managed+o.Managed, t.Skipped+o.Skipped
	t.Skips = append(t.Skips, o.Skips[:min(len(o.Skips), maxSkips-len(t.Skips))]...)
}

// Run is one execution of a scan.
type Run struct {
	// Job is the full name of its job. Active says that the job is queued or running.
	Job    string
	Active bool
	Tally
	StartTime, UpdateTime time.Time
}

// Runs returns a scan's last runs, newest first.
func Runs(ctx context.Context, store state.Viewer, scan string) ([]Run, error) {
	return state.Select(ctx, store, func(row state.Scanner) (r Run, err error) {
		var tally []byte
		if err := row.Scan(&r.Job, &tally, state.Millis(&r.StartTime), state.Millis(&r.UpdateTime), &r.Active); err != nil {
			return r, err
		}
		err = json.Unmarshal(tally, &r.Tally)
		return r, err
	}, `SELECT job, tally, start_ms, update_ms, EXISTS (SELECT 1 FROM jobs j WHERE j.name = r.job AND j.end_ms = 0)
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

// Endpoint is an open port as a scan last saw it.
type Endpoint struct {
	// Host is the address or DNS name that the scan lists. Address includes the port.
	Host, Address string
	probe.Result
	Since, SeenTime time.Time
	// Served describes the certificates that the port sent, in their order.
	Served []Served
}

// Served is a certificate in an endpoint's chain.
type Served struct {
	SHA256   string    `json:"sha256"`
	Subject  string    `json:"subject" example:"CN=db.example.com"`
	NotAfter time.Time `json:"notAfter"`
}

// Key orders the endpoints of a scan.
func (e Endpoint) Key() string { return e.Host + " " + e.Address }

// Endpoints returns up to limit open ports of a scan, after the one with the given Key.
func Endpoints(ctx context.Context, store state.Viewer, scan, after string, limit int) ([]Endpoint, error) {
	host, address, _ := strings.Cut(after, " ")
	return state.Read(ctx, store, func(ctx context.Context, q state.Querier) ([]Endpoint, error) {
		all, err := state.Collect(ctx, q, scanEndpoint, `SELECT host, address, result, since_ms, seen_ms FROM scan_endpoints
			WHERE scan = ? AND (host, address) > (?, ?) ORDER BY host, address LIMIT ?`, scan, host, address, limit)
		for i := 0; i < len(all) && err == nil; i++ {
			all[i].Served, err = state.Collect(ctx, q, scanServed, `SELECT sha256, der FROM served_certificates
				CROSS JOIN served_bodies USING (sha256) WHERE scan = ? AND host = ? AND address = ? ORDER BY position`,
				scan, all[i].Host, all[i].Address)
		}
		return all, err
	})
}

func scanEndpoint(row state.Scanner) (e Endpoint, err error) {
	var result []byte
	if err := row.Scan(&e.Host, &e.Address, &result, state.Millis(&e.Since), state.Millis(&e.SeenTime)); err != nil {
		return e, err
	}
	err = json.Unmarshal(result, &e.Result)
	return e, err
}

func scanServed(row state.Scanner) (Served, error) {
	var sum, der []byte
	if err := row.Scan(&sum, &der); err != nil {
		return Served{}, err
	}
	c, err := probe.ParseCertificate(der)
	if err != nil {
		return Served{}, err
	}
	return Served{hex.EncodeToString(sum), c.Subject.String(), c.NotAfter}, nil
}

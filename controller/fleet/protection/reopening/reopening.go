// Package reopening keeps the trace of a cluster that ran without a protection that it requires.
//
// Package protection says what is lost now, and forgets it after the repair. This package records the start and the end as security
// events, and keeps a notice until a person dismisses it. A node has one row however often it reopens, so the table is bounded by
// the fleet. The audit log has each time.
package reopening

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const schema = `CREATE TABLE reopenings (
	cluster TEXT NOT NULL,
	resource TEXT NOT NULL,
	exposed TEXT NOT NULL,
	lost TEXT NOT NULL,
	first_ms INTEGER NOT NULL,
	start_ms INTEGER NOT NULL,
	end_ms INTEGER NOT NULL,
	PRIMARY KEY (cluster, resource)
) STRICT, WITHOUT ROWID;`

var (
	started = events.Type{Name: "reopening.start", Severity: events.High, Security: true,
		Doc: "A node or cluster runs without a protection that it requires, or has lost a further one."}
	ended = events.Type{Name: "reopening.end", Severity: events.High, Security: true,
		Doc: "The lost protections are back or no longer required, or the node was removed."}
	dismissed = events.Type{Name: "reopening.dismiss", Severity: events.Medium, Security: true,
		Doc: "A person dismissed the notice about the reopenings of a cluster."}
)

// Events lists the types of this package's audit events.
var Events = []events.Type{started, ended, dismissed}

// Reopening is the time in which a node, or the cluster itself, lacked protections.
type Reopening struct {
	Cluster, Resource string
	// Exposed holds all that was lost since First, and Lost what was lost since Start.
	Exposed, Lost []string
	// First is the first start since the last dismissal. End is zero while the reopening lasts.
	First, Start, End time.Time
}

// Module returns the table and the commands of this package.
func Module() state.Module {
	return state.Module{
		Name:       "reopening",
		Migrations: []state.Migration{{Number: 9985, SQL: schema}},
		Commands: func(r *state.Registry) {
			state.Handle(r, applyRecord)
			state.Handle(r, applyDismiss)
			r.Audit(&clusterv1.DismissReopenings{}, dismissed)
		},
		TenantData: []state.TenantData{{Tables: "reopenings.cluster", Readable: "When nodes ran without required protections"}},
	}
}

// Read returns the reopenings of a cluster, or of all clusters if it is "", sorted by cluster.
func Read(ctx context.Context, q state.Querier, cluster string) ([]Reopening, error) {
	all, err := state.Collect(ctx, q, scan, `SELECT cluster, resource, exposed, lost, first_ms, start_ms, end_ms FROM reopenings
		WHERE ?1 IN ('', cluster) ORDER BY cluster, resource`, cluster)
	if err != nil {
		return nil, fmt.Errorf("read the reopenings: %w", err)
	}
	return all, nil
}

func scan(row state.Scanner) (r Reopening, err error) {
	var exposed, lost string
	var first, start, end int64
	err = row.Scan(&r.Cluster, &r.Resource, &exposed, &lost, &first, &start, &end)

	r.Exposed, r.Lost = strings.Fields(exposed), strings.Fields(lost)
	r.First, r.Start, r.End = state.Time(first), state.Time(start), state.Time(end)
	return r, err
}

func (r Reopening) isOpen() bool { return !r.Start.IsZero() && r.End.IsZero() }

func (r Reopening) write(a *state.Apply) error {
	var end int64
	if !r.End.IsZero() {
		end = r.End.UnixMilli()
	}

	_, err := a.Exec(`INSERT OR REPLACE INTO reopenings VALUES (?,?,?,?,?,?,?)`, r.Cluster, r.Resource, strings.Join(r.Exposed, " "),
		strings.Join(r.Lost, " "), r.First.UnixMilli(), r.Start.UnixMilli(), end)
	if err != nil {
		return fmt.Errorf("store the reopening of %s: %w", r.Resource, err)
	}

	a.Touch(state.Updated, r.Cluster)
	return nil
}

func (r Reopening) event(t events.Type) events.Event {
	e := t.On(r.Resource).With("protections", strings.Join(r.Lost, " ")).With("start", formatTime(r.Start))
	if r.isOpen() {
		return e
	}
	return e.With("end", formatTime(r.End))
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// applyRecord does nothing if the state already says so, because two leaders may propose the same.
func applyRecord(a *state.Apply, c *clusterv1.RecordReopening) (*clusterv1.Empty, error) {
	a.Routine()
	if err := fleetdb.ScopeExists(a, c.Cluster); err != nil {
		return nil, err
	}
	all, err := Read(a.Context(), a.Querier(), c.Cluster)
	if err != nil {
		return nil, err
	}

	r := Reopening{Cluster: c.Cluster, Resource: c.Resource}
	if i := slices.IndexFunc(all, func(x Reopening) bool { return x.Resource == c.Resource }); i >= 0 {
		r = all[i]
	}

	switch differs := r.differsFrom(c.Protections); {
	case !differs && !r.beganEarlier(c):
		return &clusterv1.Empty{}, nil
	case !differs:
		r.Start = time.UnixMilli(c.StartMs)
		r.First = time.UnixMilli(min(r.First.UnixMilli(), c.StartMs))
	case len(c.Protections) == 0:
		r.End = a.Now
		a.Record(r.event(ended))
	default:
		r.add(c.Protections, c.StartMs, a.Now)
		a.Record(r.event(started))
	}
	return &clusterv1.Empty{}, r.write(a)
}

// differsFrom reports whether the present losses start, widen or end the reopening.
func (r Reopening) differsFrom(lost []string) bool {
	if !r.isOpen() {
		return len(lost) > 0
	}
	return len(lost) == 0 || len(union(r.Lost, lost)) > len(r.Lost)
}

// beganEarlier reports whether a command corrects the start. An agent can report a loss before it knows when Cassandra started.
func (r Reopening) beganEarlier(c *clusterv1.RecordReopening) bool {
	return r.isOpen() && c.StartMs > 0 && c.StartMs < r.Start.UnixMilli()
}

// add starts a reopening, or widens the one that lasts. A start is never before the previous end, or after now.
func (r *Reopening) add(lost []string, startMs int64, now time.Time) {
	if !r.isOpen() {
		r.Start = time.UnixMilli(min(max(startMs, r.End.UnixMilli(), 1), now.UnixMilli()))
		r.End, r.Lost = time.Time{}, nil
	}
	if r.First.IsZero() {
		r.First = r.Start
	}
	r.Lost, r.Exposed = union(r.Lost, lost), union(r.Exposed, lost)
}

func applyDismiss(a *state.Apply, c *clusterv1.DismissReopenings) (*clusterv1.Empty, error) {
	if err := fleetdb.ScopeExists(a, c.Cluster); err != nil {
		return nil, err
	}
	all, err := Read(a.Context(), a.Querier(), c.Cluster)
	if err != nil {
		return nil, err
	}

	over := slices.DeleteFunc(slices.Clone(all), Reopening.isOpen)
	if len(over) == 0 && len(all) > 0 {
		return nil, fault.New(fault.Refused, "still-reopened", "%s still lacks %s", resource.Last(all[0].Resource), strings.Join(all[0].Lost, ", ")).
			Do("restore that first; `csm protection list %s` says how", resource.Last(c.Cluster))
	}
	if len(over) == 0 {
		a.Record(dismissed.On(c.Cluster))
		return &clusterv1.Empty{}, nil
	}

	if _, err := a.Exec(`DELETE FROM reopenings WHERE cluster = ? AND end_ms > 0`, c.Cluster); err != nil {
		return nil, fmt.Errorf("delete the reopenings of %s: %w", c.Cluster, err)
	}
	s := merge(over)
	a.Record(dismissed.On(c.Cluster).With("protections", strings.Join(s.exposed, " ")).
		With("start", formatTime(s.first)).With("end", formatTime(s.last)))
	a.Touch(state.Updated, c.Cluster)
	return &clusterv1.Empty{}, nil
}

// Forget deletes the rows of a deleted cluster, so that a new one of that name inherits nothing.
func Forget(a *state.Apply, cluster string) error {
	_, err := a.Exec(`DELETE FROM reopenings WHERE cluster = ?`, cluster)
	return err
}

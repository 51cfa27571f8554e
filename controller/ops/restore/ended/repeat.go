package ended

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

var kinds = slices.Concat(ofPeople, ofCertificates, ofNodes)

// Repeated is the audit event of each access that a restore has ended again.
var Repeated = events.Type{Name: "restore.end-access", Severity: events.Low, Security: true,
	Doc: "A restore ended an access again that had ended after the backup."}

// Reports is the table that holds the Report of each restore.
var Reports = state.Migration{Number: 10255, Opens: "the review of a restore shows which ended access it has repeated",
	SQL: `CREATE TABLE restore_reports (idx INTEGER PRIMARY KEY, report BLOB NOT NULL) STRICT;`}

const (
	// batchSize is the number of entries in one command.
	batchSize = 250
	// maxNames limits the names of one kind in a report. The audit log has them all.
	maxNames = 8
)

// Report says how far the record of ended access reaches, and what a restore did with it.
type Report struct {
	// Through is the last index up to which the record is complete, and Time is when that was the newest. Both are zero if no
	// record covers the backup.
	Through uint64    `json:"through"`
	Time    time.Time `json:"throughTime,omitzero"`
	// HasGap means that later parts exist. They were applied too.
	HasGap bool `json:"gap,omitempty"`
	// Problems names the files and places that could not be read or authenticated, and the entries that failed.
	Problems []string `json:"problems,omitempty"`
	Groups   []Group  `json:"ended,omitempty"`
}

// Group is the access of one kind that the restored state still had.
type Group struct {
	Kind  string   `json:"kind"`
	What  string   `json:"what"`
	Count int      `json:"count"`
	Names []string `json:"names"`
	// IsManual means that the restore could not end it. Next says what the operator does.
	IsManual bool   `json:"manual,omitempty"`
	Next     string `json:"next,omitempty"`
}

// String names the kind and its first members.
func (g Group) String() string {
	return g.What + ": " + strings.Join(g.Names, ", ") + few.AndMore(g.Count-len(g.Names))
}

// Reach describes how far the record reaches.
func (r Report) Reach() string {
	switch {
	case r.Through == 0 && r.HasGap:
		return "the record begins later than the backup, so access that ended in between works again"
	case r.Through == 0:
		return "no record covers the time after the backup, so access that ended then works again"
	}

	reach := fmt.Sprintf("the record is complete until %s (entry %d)", r.Time.UTC().Format(time.RFC3339), r.Through)
	if r.HasGap {
		return reach + ", and has a gap after that"
	}
	return reach
}

// IsComplete reports whether only the time after Report.Time is unknown.
func (r Report) IsComplete() bool { return r.Through > 0 && !r.HasGap && len(r.Problems) == 0 }

// ReadReport returns the report of the era that began at an index. It is zero if the state was too old to store one.
func ReadReport(ctx context.Context, q state.Querier, era uint64) (r Report, err error) {
	_, err = state.Found(q.QueryRowContext(ctx, `SELECT report FROM restore_reports WHERE idx >= ? ORDER BY idx LIMIT 1`, int64(era)).
		Scan(state.JSON(&r)))
	return r, err
}

// LackingRestore returns the newest restore if a part of its record was missing. Otherwise the status is zero.
func LackingRestore(ctx context.Context, q state.Querier) (none restored.Status, _ error) {
	if isKept, err := state.InForce(ctx, q, state.Release13); !isKept {
		return none, err
	}
	status, err := restored.Read(ctx, q)
	if err != nil || status.Index == 0 {
		return none, err
	}

	r, err := ReadReport(ctx, q, status.Index)
	if err != nil || r.Through > 0 && !r.HasGap {
		return none, err
	}
	return status, nil
}

// Repeater applies a record to the private copy of a state. A running controller lacks its command, so no request can reach it.
type Repeater struct {
	// pending is the part of the record that the next command applies. Without any, the command stores the report.
	pending []entry
	report  Report
}

// Module returns the command. It has no tables.
func (r *Repeater) Module() state.Module {
	return state.Module{Name: "ended", Commands: func(registry *state.Registry) { state.Handle(registry, r.apply) }}
}

// Repeat ends the access that the entries name, and completes and stores the report. The entries are in the order of their indexes.
func (r *Repeater) Repeat(ctx context.Context, log state.Log, journal []state.JournalEntry, report Report, actor string) (Report, error) {
	r.report = report
	entries := make([]entry, len(journal))
	for i, j := range journal {
		if err := json.Unmarshal(j.Body, &entries[i]); err != nil {
			return report, fmt.Errorf("decode the ended access of entry %d: %w", j.Index, err)
		}
	}

	for _, r.pending = range append(slices.Collect(slices.Chunk(withoutLifted(entries), batchSize)), nil) {
		if _, err := log.Propose(ctx, state.Proposal{Command: &clusterv1.EndAccessAgain{}, Actor: actor}); err != nil {
			return report, fmt.Errorf("repeat ended access: %w", err)
		}
	}
	return r.report, nil
}

func kindNamed(name string) (kind, bool) {
	i := slices.IndexFunc(kinds, func(k kind) bool { return k.name == name })
	if i < 0 {
		return kind{}, false
	}
	return kinds[i], true
}

// withoutLifted drops the suspensions that were lifted later. It leaves those of the backup alone, so a lift admits no one.
func withoutLifted(entries []entry) (kept []entry) {
	isLifted := map[string]bool{}
	for _, e := range slices.Backward(entries) {
		k, _ := kindNamed(e.Kind)
		id := e.Kind + " " + k.identify(e.row())
		if isLifted[id] = isLifted[id] || e.IsLifted; !isLifted[id] {
			kept = append(kept, e)
		}
	}

	slices.Reverse(kept)
	return kept
}

// apply reports an entry that fails instead of refusing: the CAs matter more, and an old backup may lack a column.
func (r *Repeater) apply(a *state.Apply, _ *clusterv1.EndAccessAgain) (*clusterv1.Empty, error) {
	a.Routine()
	for _, e := range r.pending {
		if err := r.repeatOne(a, e); err != nil && len(r.report.Problems) < maxNames {
			r.report.Problems = append(r.report.Problems, err.Error())
		}
	}
	if len(r.pending) > 0 || !a.InForce(state.Release13) {
		return &clusterv1.Empty{}, nil
	}

	report, err := json.Marshal(r.report)
	if err != nil {
		return nil, err
	}
	_, err = a.Exec(`INSERT INTO restore_reports VALUES (?, ?)`, int64(a.Index), report)
	return &clusterv1.Empty{}, err
}

func (r *Repeater) repeatOne(a *state.Apply, e entry) error {
	k, isKnown := kindNamed(e.Kind)
	if !isKnown {
		return fmt.Errorf("only a newer csm-controller can end access of the kind %.40q", e.Kind)
	}

	row := e.row()
	name := k.identify(row)
	if k.repeat != nil {
		hasEffect, err := k.repeat(a, row)
		if err != nil {
			return fmt.Errorf("failed to end %s %s: %w", k.name, name, err)
		}
		if !hasEffect {
			return nil
		}
		a.Record(Repeated.On("system/restore").With("kind", k.name).With("name", name))
	}

	i := slices.IndexFunc(r.report.Groups, func(g Group) bool { return g.Kind == k.name })
	if i < 0 {
		i, r.report.Groups = len(r.report.Groups), append(r.report.Groups, Group{Kind: k.name, What: k.what, IsManual: k.repeat == nil, Next: k.next})
	}
	if g := &r.report.Groups[i]; !slices.Contains(g.Names, name) {
		if g.Count++; len(g.Names) < maxNames {
			g.Names = append(g.Names, name)
		}
	}
	return nil
}

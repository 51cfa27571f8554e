package alert

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Delays say how long a change of a condition must last before it is announced. They keep a condition that comes and
// goes from causing a message each time.
type Delays struct {
	// Raise applies to a new condition and to a worse severity. Resolve applies to its end and to a lesser severity.
	Raise, Resolve time.Duration
}

// ConditionTracker turns changes of health conditions into alerts. It is not safe for concurrent use.
type ConditionTracker struct {
	Store   state.Viewer
	Log     state.Log
	Clock   clockwork.Clock
	Observe health.Source

	// pending holds the changes that have not lasted long enough, by the alert's name. A new leader starts without them.
	pending  map[string]pendingChange
	observed time.Time
}

type pendingChange struct {
	worse bool
	since time.Time
}

// maxGap is the longest time between two observations that still shows that a condition has lasted. After a longer
// gap, another controller was probably the leader.
const maxGap = 2 * time.Minute

var conditionSeverities = map[string]events.Severity{health.Warning: events.Medium, health.Error: events.High}

// Run observes the conditions once, and announces the changes that have lasted.
func (t *ConditionTracker) Run(ctx context.Context, d Delays) error {
	conditions, err := t.Observe(ctx)
	if err != nil {
		return err
	}
	open, err := List(ctx, t.Store, "")
	if err != nil {
		return err
	}
	now := t.Clock.Now()
	if now.Sub(t.observed) > maxGap {
		t.pending = nil
	}
	waiting := map[string]pendingChange{}
	var due []*clusterv1.ChangeAlert
	for _, diff := range compareConditions(conditions, open) {
		p, known := t.pending[diff.change.Name]
		if !known || p.worse != diff.worse {
			p = pendingChange{worse: diff.worse, since: now}
		}
		delay := d.Resolve
		if p.worse {
			delay = d.Raise
		}
		if waiting[diff.change.Name] = p; now.Sub(p.since) >= delay {
			due = append(due, diff.change)
		}
	}
	t.pending, t.observed = waiting, now
	for _, c := range due {
		if err := propose(ctx, t.Log, c); err != nil {
			return err
		}
		delete(t.pending, c.Name)
	}
	return nil
}

type difference struct {
	change *clusterv1.ChangeAlert
	worse  bool
}

// compareConditions returns the changes that would make the open alerts match the conditions. Only a severity counts
// as a change, because messages contain ages and counts.
func compareConditions(conditions []health.Condition, open []Alert) (out []difference) {
	wanted, complete := map[string]*clusterv1.ChangeAlert{}, true
	for _, c := range conditions {
		complete = complete && c.Type != health.CheckFailed
		if c.Type == "leaf-expires" { // expiry alerts cover it, and they know about short-lived certificates
			continue
		}
		name, severity := nameOf(c.Type, c.Resource), uint32(conditionSeverities[c.Severity])
		if twin := wanted[name]; twin == nil || twin.Severity < severity {
			wanted[name] = &clusterv1.ChangeAlert{Name: name, Type: fit(c.Type, 128), Resource: c.Resource,
				Severity: severity,
				Summary:  c.Message, Remedy: c.Remedy}
		}
	}
	for _, a := range open {
		w := wanted[a.Name]
		delete(wanted, a.Name)
		switch {
		case isExpiry(a.Type):
		case w == nil && complete: // after a failed check, a missing condition proves nothing
			out = append(out, difference{change: resolution(a, a.Summary)})
		case w != nil && w.Severity != uint32(a.Severity):
			w.Revision = a.Revision
			out = append(out, difference{change: w, worse: w.Severity > uint32(a.Severity)})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		out = append(out, difference{change: wanted[name], worse: true})
	}
	return out
}

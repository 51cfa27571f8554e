package alert

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Delays say how long a change of a condition must last before it is announced. They keep a condition that comes and
// goes from causing a message each time.
type Delays struct {
	// Raise applies to a condition that is new, worse or wider. Resolve applies to any improvement.
	Raise, Resolve time.Duration
	// Repeat is the time between the reminders of an alert that pages, or zero for DefaultRepeat.
	Repeat time.Duration
}

// RepeatAfter returns Repeat or its default.
func (d Delays) RepeatAfter() time.Duration { return cmp.Or(d.Repeat, DefaultRepeat) }

// ConditionTracker turns changes of health conditions into alerts. It is not safe for concurrent use.
type ConditionTracker struct {
	Store   *state.Store
	Log     state.Log
	Clock   clockwork.Clock
	Observe func(context.Context) (health.Observation, error)

	// pending holds the changes that have not lasted long enough, by the alert's name. A new leader starts without them.
	pending  map[string]pendingChange
	observed time.Time
}

type pendingChange struct {
	worse, ends bool
	since       time.Time
	// relapsed is true if an urgent condition came back before its alert was resolved.
	relapsed bool
}

// maxGap is the longest time between two observations that still shows that a condition has lasted. After a longer
// gap, another controller was probably the leader.
const maxGap = 2 * time.Minute

var conditionSeverities = map[string]events.Severity{health.Warning: events.Medium, health.Error: events.High}

func isAdvanceNotice(a Alert) bool {
	return health.KindOf(a.Type).Alerting == health.AdvanceNotice &&
		slices.Equal(slices.Collect(maps.Values(a.levels())), []uint16{uint16(events.Critical - events.Info)})
}

// Run observes the conditions once, and announces the changes that have lasted.
func (t *ConditionTracker) Run(ctx context.Context, d Delays) error {
	seen, blind := t.Observe(ctx)
	if blind != nil {
		seen.Conditions = append(seen.Conditions, health.Failure(blind))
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
	var due []comparison
	for _, c := range compareConditions(seen, open) {
		p, known := t.pending[c.change.Name]
		urgent := health.KindOf(c.change.Type).Urgent

		// The person who repaired it believes that it is over, so a relapse is news.
		relapsed := urgent && (p.ends || p.relapsed) && !c.change.Resolve
		if relapsed {
			c.news, c.change.News, c.change.Silent = c.members, c.change.Items, false
		}
		if worse := len(c.news) > 0; !known || p.worse != worse || p.ends != c.change.Resolve {
			p = pendingChange{worse: worse, ends: c.change.Resolve, since: now, relapsed: relapsed}
		}

		delay := d.Resolve
		if p.worse {
			delay = d.Raise
		}
		// An alert that only spreads still waits, so that one run of Ansible is not a page for each node.
		if relapsed || urgent && c.old.Name == "" {
			delay = 0
		}
		if c.differs() && (now.Sub(p.since) < delay || c.batches(d.Resolve, now)) {
			waiting[c.change.Name] = p
		} else {
			due = append(due, c)
		}
	}
	t.pending, t.observed = waiting, now
	return errors.Join(blind, announce(ctx, t.Store, t.Log, due, d, now))
}

// A conditionGroup holds the conditions of one alert.
type conditionGroup struct {
	resource   string
	conditions []health.Condition
}

// groupConditions returns the groups by the names of their alerts. The nodes of a cluster that share a condition are one group, so
// that a lost data centre is one alert.
func groupConditions(seen health.Observation) map[string]conditionGroup {
	groups := map[string]conditionGroup{}
	add := func(c health.Condition, about string) {
		// The ExpiryTracker announces expiries, and each controller its own loss of the quorum.
		if name := nameOf(c.Type, about); !c.Kind().HasOwnAlerts() && c.Kind().Alerting != health.Never {
			groups[name] = conditionGroup{about, append(groups[name].conditions, c)}
		}
	}
	for _, c := range seen.Conditions {
		add(c, c.Resource)
	}
	for _, c := range seen.Nodes {
		add(c, resource.Cluster(events.TenantOf(c.Resource), resource.Segment(c.Resource, "clusters")))
	}
	return groups
}

// compare ignores the wording of messages, because they contain ages.
func (g conditionGroup) compare(name string, old Alert) comparison {
	slices.SortStableFunc(g.conditions, func(a, b health.Condition) int {
		return cmp.Or(cmp.Compare(conditionSeverities[b.Severity], conditionSeverities[a.Severity]), cmp.Compare(a.Resource, b.Resource))
	})
	var members []member
	counts := map[string]int{}
	for _, c := range g.conditions {
		severity := conditionSeverities[c.Severity]
		m := member{level: uint16(events.Critical - severity), severity: severity, resource: c.Resource}
		if c.Kind().Alerting == health.AdvanceNotice {
			m.severity = max(severity, events.Medium)
		}
		if len(g.conditions) > 1 {
			m.item = fit(describe(c), 200)
		}

		parts := strings.Split(c.Parts, "\n")
		for i := range max(c.Affected, 1) {
			counts[c.Resource]++
			part := strconv.Itoa(counts[c.Resource])
			if c.Parts != "" && i < len(parts) {
				part = parts[i]
			}

			m.key = keyOf(sha256.Sum256([]byte(c.Resource + " " + part)))
			members = append(members, m)
		}
	}
	first := g.conditions[0]
	change := &clusterv1.ChangeAlert{Name: name, Type: fit(first.Type, 128), Resource: g.resource, Summary: describe(first),
		Remedy: cmp.Or(first.Remedy, "`csm doctor` shows the next step")}
	if more := len(counts) - 1; more > 0 {
		change.Summary = fmt.Sprintf("%s and %d more: %s", DisplayName(first.Resource), more, first.Message)
	}
	c := compare(old, change, members)
	change.Silent = change.Silent && members[0].severity == old.Severity
	return c
}

// describe returns the message of a condition, and names its resource unless the message does.
func describe(c health.Condition) string {
	named := resource.Segment(c.Resource, "clusters") == "" && strings.Contains(c.Message, resource.Last(c.Resource))
	if named || strings.Count(c.Resource, "/") < 2 && events.TenantOf(c.Resource) == "" {
		return c.Message
	}
	return DisplayName(c.Resource) + ": " + c.Message
}

// compareConditions compares the open alerts with the conditions. It leaves out any improvement that was not observed.
func compareConditions(seen health.Observation, open []Alert) (out []comparison) {
	groups := groupConditions(seen)
	_, incomplete := groups[nameOf(health.CheckFailed, "system")]
	planned := plannedAlerts(seen)
	for _, a := range open {
		c := resolution(a, a.Summary)
		if g, lasts := groups[a.Name]; lasts {
			c = g.compare(a.Name, a)
			delete(groups, a.Name)
		}
		improves := c.differs() && len(c.news) == 0
		unknown := incomplete && a.Type != health.CheckFailed || slices.Contains(seen.Unanswered, observerOf(a))
		if improves && planned[a.Name] {
			continue
		}
		if !isExpiry(a.Type) && !(improves && unknown) {
			out = append(out, c)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		out = append(out, groups[name].compare(name, Alert{}))
	}
	return out
}

// plannedAlerts returns the names of the alerts whose conditions last, although a run explains them now. It leaves out the
// restart of a node, which would keep the alert about another node open for a whole pass.
func plannedAlerts(seen health.Observation) map[string]bool {
	names := map[string]bool{}
	for _, c := range seen.Planned {
		if c.During == health.NodeRestart {
			continue
		}

		about, _, _ := strings.Cut(c.Resource, "/nodes/")
		names[nameOf(c.Type, about)] = true
	}
	return names
}

// observerOf returns the only controller that can see the end of an alert, or "" if the leader can.
func observerOf(a Alert) string {
	if health.KindOf(a.Type).Observer == health.Peers {
		return ""
	}
	name := strings.TrimPrefix(a.Resource, "system/")
	ofToken, _, _ := strings.Cut(resource.Segment(name, "tokens"), ".")
	return cmp.Or(resource.Segment(name, "controllers"), resource.Segment(name, "vaults"), ofToken)
}

package assess

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
)

const (
	// keepMissing is how long a finding outlasts its subject, unless it has an owner or an exception.
	keepMissing = 30 * 24 * time.Hour
	// redateAfter limits how often a finding is written only for the time of its observation.
	redateAfter = time.Hour
	notObserved = "it is no longer observed"
)

// findingList holds the findings of one rule that will be stored, and counts the others.
type findingList struct {
	// top holds the findings with the highest risk, sorted. pinned holds those that stay regardless of their risk.
	top, pinned []listed
	unlisted    map[string]int
	excepted    int
}

type listed struct {
	name string
	risk int
	// old is the stored finding, if any.
	old       *trace
	violation *compliance.Violation
}

// compareListed prefers a stored finding at equal risk, so that the list does not change with each new certificate.
func compareListed(a, b listed) int {
	return cmp.Or(b.risk-a.risk, trueFirst(a.old != nil, b.old != nil), cmp.Compare(a.name, b.name))
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// offer lists or counts a failure. It calls violation only to list it.
func (l *findingList) offer(name string, risk int, old *trace, violation func() compliance.Violation) {
	f := listed{name: name, risk: risk, old: old}
	pinned := old != nil && old.Pinned()
	at, duplicate := slices.BinarySearchFunc(l.top, f, compareListed)
	if !pinned && at >= compliance.MaxFindings {
		l.unlisted[compliance.LevelOf(risk)]++
		return
	}
	v := violation()
	if f.violation = &v; pinned {
		if l.pinned = append(l.pinned, f); old.State == compliance.Accepted {
			l.excepted++
		}
	} else if !duplicate {
		l.top = slices.Insert(l.top, at, f)
	}
	if len(l.top) > compliance.MaxFindings {
		l.unlisted[compliance.LevelOf(l.top[compliance.MaxFindings].risk)]++
		l.top = l.top[:compliance.MaxFindings]
	}
}

// newName avoids the name of a finding that has passed from this subject to its successor.
func (t *tracker) newName(subject string) string {
	for ; ; subject += "+" {
		if name := compliance.FindingName(t.tenant, t.rule.ID, subject); t.history.byName[name] == nil {
			return name
		}
	}
}

// continueFindings gives each stored finding the failure that continues it. Those that people have worked on choose first.
func (t *tracker) continueFindings() []*trace {
	stored := slices.SortedFunc(maps.Values(t.history.byName), func(a, b *trace) int {
		return cmp.Or(trueFirst(a.Pinned(), b.Pinned()), a.CreateTime.Compare(b.CreateTime), cmp.Compare(a.Name, b.Name))
	})
	for _, old := range stored {
		if f := old.next(); f != nil {
			f.taken = true
			t.list.offer(old.Name, f.Risk, old, func() compliance.Violation { return f.Violation })
		}
	}
	for _, f := range t.history.failures {
		if !f.taken {
			t.list.offer(t.newName(f.Resource), f.Risk, nil, func() compliance.Violation { return f.Violation })
		}
	}
	return stored
}

// changes ends the assessment of the rule, and compares its findings with the stored ones.
func (t *tracker) changes() compliance.FindingChanges {
	if t.settled != nil {
		return *t.settled
	}
	c := &compliance.FindingChanges{Rule: t.rule.ID}
	stored, kept := t.continueFindings(), map[string]bool{}
	keep := func(name string, old *trace, v compliance.Violation) {
		if kept[name] = true; old == nil || !unchanged(old.RiskFinding, v) {
			c.Put = append(c.Put, compliance.RiskFinding{Name: name, Violation: v})
		}
	}
	for _, f := range slices.Concat(t.list.pinned, t.list.top) {
		keep(f.name, f.old, *f.violation)
	}
	room := compliance.MaxFindings - len(t.list.top)
	for _, old := range stored {
		overdue := !old.MissingSince.IsZero() && t.now.Sub(old.MissingSince) > keepMissing
		switch {
		case kept[old.Name]:
		case !t.enforced || old.own != nil || old.successor != nil:
			c.Dropped = append(c.Dropped, old.Name)
		case old.doubt == "" && old.repaired(t.rule.Subject):
			c.Resolved = append(c.Resolved, old.Name)
		case old.Pinned():
			keep(old.Name, old, t.unconfirmed(old))
		case room > 0 && !overdue:
			room--
			keep(old.Name, old, t.unconfirmed(old))
		default:
			c.Dropped = append(c.Dropped, old.Name)
		}
	}
	t.settled = c
	return *c
}

// unconfirmed marks a finding that this assessment could neither confirm nor resolve. It counts a missing subject as unknown.
func (t *tracker) unconfirmed(old *trace) compliance.Violation {
	v := old.Violation
	v.Problem, v.Remedy, v.Unconfirmed, v.MissingSince = t.rule.Problem, nil, old.doubt, time.Time{}
	if old.Assigned { // the assigned owner must not become the default one
		v.Owner = ""
	}
	if old.doubt == "" {
		v.Unconfirmed, v.MissingSince = notObserved, cmp.Or(old.MissingSince, t.now.UTC())
		t.count(compliance.Unknown, func() compliance.RuleEvidence {
			return compliance.RuleEvidence{Resource: v.Resource, Label: v.Label, Result: compliance.Unknown,
				Detail: "it has a finding, and " + notObserved, Source: v.Source, ObserveTime: v.ObserveTime}
		})
	}
	return v
}

func unchanged(old *compliance.RiskFinding, v compliance.Violation) bool {
	if old.Assigned {
		v.Owner = old.Owner
	}
	if v.ObserveTime.Sub(old.ObserveTime).Abs() < redateAfter {
		v.ObserveTime = old.ObserveTime
	}
	return v.Equal(old.Violation)
}

package assess

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/internal/clip"
)

const (
	maxEvidence = 3
	// A tenant's rule may spend initialCredit, plus creditPerSubject for each subject, in the units of CEL. An expensive
	// rule therefore cannot hold up the assessment of other tenants.
	initialCredit    = 1_000_000
	creditPerSubject = 200
)

var errTooExpensive = errors.New("it costs too much for this many subjects; simplify it")

// severityPoints is the part of a risk score that comes from the rule.
var severityPoints = map[string]int{"low": 10, "medium": 25, "high": 50, "critical": 75}

var worstFirst = map[compliance.Result]int{compliance.NotMet: 0, compliance.Unknown: 1, compliance.Met: 2}

// tracker collects the results of one rule.
type tracker struct {
	tenant   string
	rule     *catalog.Rule
	enforced bool
	credit   int64
	each     compliance.EachSubject

	tally    compliance.Tally
	excepted int
	evidence []compliance.RuleEvidence

	// stored holds the rule's findings before this assessment. seen holds the results of their subjects.
	stored map[string]*compliance.RiskFinding
	seen   map[string]compliance.Result
	// top holds the findings with the highest risk, sorted. pinned holds those that stay regardless of their risk.
	top, pinned []compliance.RiskFinding
}

func newTracker(tenant string, r *catalog.Rule) *tracker {
	return &tracker{tenant: tenant, rule: r, credit: initialCredit, evidence: []compliance.RuleEvidence{},
		stored: map[string]*compliance.RiskFinding{}, seen: map[string]compliance.Result{}}
}

func (t *tracker) assess(ctx context.Context, s *Subject) {
	result, cost, cause := compliance.Unknown, uint64(0), errTooExpensive
	if t.credit += creditPerSubject; t.credit > 0 {
		result, cost, cause = t.rule.Evaluate(ctx, s.Facts)
		t.credit -= int64(cost)
	}
	if result == catalog.NotApplicable {
		return
	}
	t.tally.Add(result)
	t.keepEvidence(s, result, cause)
	if !t.enforced || result == compliance.Met {
		return
	}
	name := compliance.FindingName(t.tenant, t.rule.ID, s.Resource)
	old := t.stored[name]
	if old != nil {
		t.seen[name] = result
	}
	if result == compliance.NotMet {
		t.keepFinding(name, old, s)
	}
}

func (t *tracker) keepEvidence(s *Subject, result compliance.Result, cause error) {
	at := len(t.evidence)
	for at > 0 && worstFirst[t.evidence[at-1].Result] > worstFirst[result] {
		at--
	}
	if at < maxEvidence || t.each != nil {
		if cause != nil && cause != errTooExpensive && len(s.Hidden) > 0 {
			cause = errors.New("the error may quote sealed names")
		}
		e := compliance.RuleEvidence{Resource: s.Resource, Label: clip.Runes(s.Label, 200), Result: result,
			Detail: t.rule.Evidence(s.shownFacts(), cause), Source: s.Source, ObserveTime: s.Observed}
		if t.each != nil {
			t.each(t.rule.ID, e)
			return
		}
		t.evidence = slices.Insert(t.evidence[:min(len(t.evidence), maxEvidence-1)], at, e)
	}
}

func (t *tracker) keepFinding(name string, old *compliance.RiskFinding, s *Subject) {
	if old != nil && old.Pinned() {
		if old.State == compliance.Accepted {
			t.excepted++
		}
		t.pinned = append(t.pinned, compliance.RiskFinding{Name: name, Violation: t.violation(s)})
		return
	}
	f := compliance.RiskFinding{Name: name, Violation: compliance.Violation{Risk: t.risk(s)}}
	at, listed := slices.BinarySearchFunc(t.top, f, t.compare)
	if !listed && at < compliance.MaxFindings {
		f.Violation = t.violation(s)
		t.top = slices.Insert(t.top[:min(len(t.top), compliance.MaxFindings-1)], at, f)
	}
}

// compare prefers a stored finding at equal risk, so that the list does not change with each new certificate.
func (t *tracker) compare(a, b compliance.RiskFinding) int {
	if a.Risk != b.Risk {
		return b.Risk - a.Risk
	}
	if stored := t.stored[a.Name] != nil; stored != (t.stored[b.Name] != nil) {
		if stored {
			return -1
		}
		return 1
	}
	return cmp.Compare(a.Name, b.Name)
}

func (t *tracker) risk(s *Subject) int {
	risk := severityPoints[t.rule.Severity]
	for _, r := range s.Exposure {
		risk += r.Points
	}
	return risk
}

func (t *tracker) violation(s *Subject) compliance.Violation {
	r := t.rule
	v := compliance.Violation{Rule: r.ID, Title: r.Title, Problem: r.Problem, Resource: s.Resource, Label: clip.Runes(s.Label, 200),
		Owner: clip.Runes(s.Owner, 200), Evidence: r.Evidence(s.shownFacts(), nil), Advice: r.Advice,
		Risk: t.risk(s), Level: compliance.LevelOf(t.risk(s))}
	v.Reasons = append([]compliance.RiskReason{{Points: severityPoints[r.Severity], Reason: "the rule's severity is " + r.Severity}},
		s.Exposure...)
	if i := slices.IndexFunc(r.Actions, func(action string) bool { return s.Targets[action] != "" }); i >= 0 {
		v.Remedy = &compliance.ProposedStep{Action: r.Actions[i], Target: s.Targets[r.Actions[i]]}
	}
	return v
}

func (t *tracker) result() compliance.RuleResult {
	r := compliance.RuleResult{ID: t.rule.ID, Title: t.rule.Title, Subject: t.rule.Subject, Severity: t.rule.Severity,
		Problem: t.rule.Problem, Advice: t.rule.Advice, Result: t.tally.Result(), Tally: t.tally, Excepted: t.excepted, Evidence: t.evidence}
	if t.enforced {
		r.Unlisted = t.tally.NotMet - len(t.top) - len(t.pinned)
	}
	return r
}

// changes compares the findings with the stored ones. A finding whose subject has become unknown is not resolved: it
// stays while there is room.
func (t *tracker) changes() compliance.FindingChanges {
	c := compliance.FindingChanges{Rule: t.rule.ID}
	listed := map[string]bool{}
	for _, f := range slices.Concat(t.pinned, t.top) {
		listed[f.Name] = true
		if old := t.stored[f.Name]; old == nil || !unchanged(old, f.Violation) {
			c.Put = append(c.Put, f)
		}
	}
	room := compliance.MaxFindings - len(t.top)
	for _, name := range slices.Sorted(maps.Keys(t.stored)) {
		switch result, seen := t.seen[name]; {
		case listed[name], result == compliance.Unknown && t.stored[name].Pinned():
		case result == compliance.Unknown && room > 0:
			room--
		case seen || !t.enforced:
			c.Dropped = append(c.Dropped, name)
		default:
			c.Resolved = append(c.Resolved, name)
		}
	}
	return c
}

func unchanged(old *compliance.RiskFinding, v compliance.Violation) bool {
	if old.Assigned {
		v.Owner = old.Owner
	}
	return v.Equal(old.Violation)
}

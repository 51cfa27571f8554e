package assess

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	maxEvidence = 3
	// A tenant's rule may spend initialCredit, plus creditPerSubject for each subject, in the units of CEL. An expensive
	// rule therefore cannot hold up the assessment of other tenants.
	initialCredit    = 1_000_000
	creditPerSubject = 200
)

var errTooExpensive = errors.New("it costs too much for this many subjects; simplify it")

var worstFirst = map[compliance.Result]int{compliance.NotMet: 0, compliance.Unknown: 1, compliance.Met: 2}

// tracker collects the results of one rule.
type tracker struct {
	tenant   string
	rule     *catalog.Rule
	now      time.Time
	enforced bool
	credit   int64
	each     compliance.EachSubject

	tally    compliance.Tally
	evidence []compliance.RuleEvidence
	// skipped says that a current observation showed a subject to which the rule does not apply.
	skipped bool

	history history
	list    findingList
	// settled is nil until all subjects have been assessed.
	settled *compliance.FindingChanges
}

func newTracker(tenant string, r *catalog.Rule) *tracker {
	return &tracker{tenant: tenant, rule: r, credit: initialCredit, evidence: []compliance.RuleEvidence{}, history: newHistory(),
		list: findingList{unlisted: map[string]int{}}}
}

// evaluate lets a failure stand without a current observation, but not a success. cause explains a rule that has no result.
func (t *tracker) evaluate(ctx context.Context, s *Subject) (result compliance.Result, cause error) {
	if s.Gone {
		return compliance.NotApplicable, nil
	}
	if t.credit += creditPerSubject; t.credit <= 0 {
		return compliance.Unknown, errTooExpensive
	}
	result, cost, cause := t.rule.Evaluate(ctx, s.Facts)
	t.credit -= int64(cost)
	if result == compliance.Met && s.Unknown != "" {
		return compliance.Unknown, nil
	}
	if cause != nil && len(s.Hidden) > 0 {
		cause = errors.New("the error may quote sealed names")
	}
	return result, cause
}

func (t *tracker) assess(ctx context.Context, s *Subject) {
	result, cause := t.evaluate(ctx, s)
	if result == compliance.NotApplicable {
		t.skipped = t.skipped || s.Unknown == "" && !s.Gone
	} else {
		t.count(result, func() compliance.RuleEvidence {
			return compliance.RuleEvidence{Resource: s.Resource, Label: clip.Runes(s.Label, 200), Result: result,
				Detail: t.detail(s, result, cause), Source: clip.Runes(s.Source, 200), ObserveTime: s.observeTime()}
		})
	}
	if !t.enforced {
		return
	}
	violation := func() compliance.Violation { return violationOf(t.rule, s) }
	switch {
	case result == compliance.NotMet:
		if !t.history.noteFailure(s, violation) {
			t.list.offer(t.newName(s.Resource), riskOf(t.rule, s), nil, violation)
		}
	case result == compliance.Unknown || s.Unknown != "":
		t.history.noteDoubt(s, func() string { return cmp.Or(clip.Runes(s.Unknown, 200), t.detail(s, result, cause)) })
	default:
		t.history.notePass(s, result)
	}
}

func (t *tracker) detail(s *Subject, result compliance.Result, cause error) string {
	doubt := clip.Runes(s.Unknown, 200)
	if result == compliance.Unknown && doubt != "" {
		return doubt
	}
	detail := t.rule.Evidence(s.shownFacts(), cause)
	if result == compliance.Unknown {
		doubt = clip.Runes(t.rule.WhyMissing(s.Facts, s.Missing), 200)
	}
	if doubt != "" {
		detail += " (" + doubt + ")"
	}
	return detail
}

// count calls describe only if the evidence is needed, because wording it costs more than the rule.
func (t *tracker) count(result compliance.Result, describe func() compliance.RuleEvidence) {
	t.tally.Add(result)
	if t.each != nil {
		t.each(t.rule.ID, describe().Dated(t.now))
	}
	at := len(t.evidence)
	for at > 0 && worstFirst[t.evidence[at-1].Result] > worstFirst[result] {
		at--
	}
	if at < maxEvidence {
		t.evidence = slices.Insert(t.evidence[:min(len(t.evidence), maxEvidence-1)], at, describe())
	}
}

func (t *tracker) result() compliance.RuleResult {
	t.changes() // counts the subjects that have gone missing
	r := compliance.RuleResult{ID: t.rule.ID, Title: t.rule.Title, Subject: t.rule.Subject, Severity: t.rule.Severity,
		Problem: t.rule.Problem, Advice: t.rule.Advice, Result: t.tally.Result(), Tally: t.tally, Excepted: t.list.excepted,
		Evidence: t.evidence, UnlistedByLevel: t.list.unlisted}
	for _, n := range r.UnlistedByLevel {
		r.Unlisted += n
	}
	switch {
	case r.Result != compliance.Unknown:
	case t.tally.Unknown == 1:
		r.Reason = t.evidence[0].Label + ": " + t.evidence[0].Detail
	case t.tally.Unknown > 1:
		r.Reason = fmt.Sprintf("%d subjects are unknown, such as %s: %s", t.tally.Unknown, t.evidence[0].Label, t.evidence[0].Detail)
	case t.skipped:
		r.Result, r.Reason = compliance.NotApplicable, "it applies to no "+catalog.Noun(r.Subject)+" that CSM has observed"
	default:
		r.Reason = "CSM has no recent observation of any " + catalog.Noun(r.Subject)
	}
	return r
}

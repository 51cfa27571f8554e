package verdict

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// MaxAssessmentAge is the age after which an assessment no longer shows that a rule is met.
const MaxAssessmentAge = 24 * time.Hour

// AsOf completes a recorded assessment for readers: it dates the evidence from CSM's records, withdraws results that are too
// old, and decides the controls with their attestations.
func (a *Assessment) AsOf(now time.Time, attestations Attestations) {
	for i := range a.Rules {
		r := &a.Rules[i]
		r.Problem = cmp.Or(r.Problem, DefaultProblem(r.Title))
		for k := range r.Evidence {
			r.Evidence[k] = r.Evidence[k].Dated(a.Time)
		}
		if now.Sub(a.Time) > MaxAssessmentAge {
			r.expire()
		}
	}
	for i := range a.Profiles {
		a.Profiles[i].Decide(a, attestations, now)
	}
}

// Dated gives evidence from CSM's records the time of its assessment. Storing that time would rewrite every result each time.
func (e RuleEvidence) Dated(assessed time.Time) RuleEvidence {
	if e.Source == FromRecords {
		e.ObserveTime = assessed
	}
	return e
}

func (r *RuleResult) expire() {
	r.Tally.Met, r.Tally.Unknown = 0, r.Tally.Unknown+r.Tally.Met
	if r.Result != NotMet {
		r.Result, r.Reason = Unknown, "the latest assessment is more than a day old"
	}
	for i, e := range r.Evidence {
		if e.Result == Met {
			r.Evidence[i].Result = Unknown
		}
	}
}

// Decide sets the results of the profile and of its controls from the rules of a.
func (p *ProfileResult) Decide(a *Assessment, attestations Attestations, now time.Time) {
	p.Tally = Tally{}
	for i := range p.Controls {
		c := &p.Controls[i]
		c.Attestation = attestations[Attested{p.ID, c.ID, c.Statement()}]
		c.Result, c.Reason = c.decide(a, now)
		p.Tally.Add(c.Result)
	}
	p.Result = p.Tally.Result()
}

// decide returns the worst result among the rules that apply and the manual part. An attestation never outweighs a rule.
func (c ControlResult) decide(a *Assessment, now time.Time) (_ Result, reason string) {
	var problems []string
	unknown, met := "", false
	for _, id := range c.Rules {
		switch r := a.Rule(id); {
		case r == nil:
			unknown = cmp.Or(unknown, "rule "+id+" has not been assessed yet")
		case r.Result == NotMet:
			all := r.Tally.Met + r.Tally.NotMet + r.Tally.Unknown
			problems = append(problems, fmt.Sprintf("%s (%d of %d)", r.Problem, r.Tally.NotMet, all))
		case r.Result == Met:
			met = true
		case r.Result != NotApplicable:
			unknown = cmp.Or(unknown, r.Reason, "rule "+id+" is unknown")
		}
	}
	switch {
	case len(problems) > 0:
		return NotMet, strings.Join(problems, "; ")
	case unknown != "":
		return Unknown, unknown
	case c.Manual == "" && !met:
		return Unknown, "its rules apply to nothing that CSM has observed"
	case c.Manual != "" && c.Attestation == nil:
		return Unknown, "the manual part is not attested"
	case c.Manual != "" && !now.Before(c.Attestation.ExpireTime):
		return Unknown, "the attestation expired on " + c.Attestation.ExpireTime.UTC().Format(time.DateOnly)
	}
	return Met, ""
}

// Attestation is a person's statement that the manual part of a control is met.
type Attestation struct {
	Actor      string    `json:"actor"`
	Evidence   string    `json:"evidence" doc:"what the person checked, and where the records are"`
	AttestTime time.Time `json:"attestTime"`
	ExpireTime time.Time `json:"expireTime"`
}

// Statement returns what a person attests. An attestation does not count once this wording has changed.
func (c ControlResult) Statement() string { return c.Title + ": " + c.Manual }

// Attestations holds a tenant's attestations, including the expired ones.
type Attestations map[Attested]*Attestation

// Attested identifies what an attestation is about.
type Attested struct{ Profile, Control, Statement string }

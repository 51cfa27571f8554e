// Package verdict holds the results of rules, controls and profiles, and decides a control from its rules.
//
// It reads no state, so csm can use it without a controller.
package verdict

import (
	"slices"
	"time"
)

// Disclaimer belongs on every page and report that shows results.
const Disclaimer = "These results are evidence for an assessor. CSM does not certify compliance, and unknown is not met."

// Result is the result of a rule, a control or a profile.
type Result string

// The results. Unknown means that CSM lacks the facts, or that there was nothing to assess.
const (
	Met     Result = "met"
	NotMet  Result = "not-met"
	Unknown Result = "unknown"
	// NotApplicable is the result of a rule that applies to none of the subjects of its kind. No control has it.
	NotApplicable Result = "not-applicable"
)

// FromRecords is the source of facts that the controllers hold themselves. They are as recent as the assessment.
const FromRecords = "CSM's records"

// EachSubject receives the result of one subject of a rule.
type EachSubject func(rule string, e RuleEvidence)

// Tally counts results.
type Tally struct {
	Met     int `json:"met"`
	NotMet  int `json:"notMet"`
	Unknown int `json:"unknown"`
}

// Add counts one result.
func (t *Tally) Add(r Result) {
	switch r {
	case Met:
		t.Met++
	case NotMet:
		t.NotMet++
	default:
		t.Unknown++
	}
}

// Total returns how many results were counted.
func (t Tally) Total() int { return t.Met + t.NotMet + t.Unknown }

// Result returns the worst result that was counted, or Unknown if there is none.
func (t Tally) Result() Result {
	switch {
	case t.NotMet > 0:
		return NotMet
	case t.Unknown > 0 || t.Met == 0:
		return Unknown
	}
	return Met
}

// Assessment is the latest assessment of a tenant.
type Assessment struct {
	Name       string          `json:"name" example:"tenants/default/assessment"`
	Time       time.Time       `json:"time,omitzero" doc:"when it began; absent if the tenant has not been assessed yet"`
	Disclaimer string          `json:"disclaimer"`
	Profiles   []ProfileResult `json:"profiles"`
	Rules      []RuleResult    `json:"rules"`
}

// Rule returns the result of a rule, or nil.
func (a Assessment) Rule(id string) *RuleResult {
	if i := slices.IndexFunc(a.Rules, func(r RuleResult) bool { return r.ID == id }); i >= 0 {
		return &a.Rules[i]
	}
	return nil
}

// Profile returns the result of a profile, or nil.
func (a Assessment) Profile(id string) *ProfileResult {
	if i := slices.IndexFunc(a.Profiles, func(p ProfileResult) bool { return p.ID == id }); i >= 0 {
		return &a.Profiles[i]
	}
	return nil
}

// ProfileResult holds the results of a profile's controls.
type ProfileResult struct {
	ID       string          `json:"id" example:"pci-dss"`
	Title    string          `json:"title" example:"PCI DSS 4.0.1"`
	Note     string          `json:"note,omitempty" doc:"what the profile does not cover"`
	Enforced bool            `json:"enforced" doc:"its rules raise findings"`
	Result   Result          `json:"result" enum:"met,not-met,unknown"`
	Tally    Tally           `json:"tally" doc:"counts controls"`
	Controls []ControlResult `json:"controls"`
}

// ControlResult is the result of one control: the worst result of its rules.
type ControlResult struct {
	ID          string       `json:"id" example:"4.2.1"`
	Title       string       `json:"title"`
	Result      Result       `json:"result" enum:"met,not-met,unknown"`
	Rules       []string     `json:"rules" doc:"IDs of the rules that give evidence"`
	Manual      string       `json:"manual,omitempty" doc:"what CSM cannot know; a person must attest it"`
	Reason      string       `json:"reason,omitempty" doc:"why the control is not met or unknown"`
	Attestation *Attestation `json:"attestation,omitempty" doc:"of the manual part, also after it has expired"`
}

// RuleResult is the result of one rule over all of its subjects.
type RuleResult struct {
	ID       string         `json:"id" example:"certificate-key-strength"`
	Title    string         `json:"title"`
	Subject  string         `json:"subject" doc:"the kind of thing that the rule assesses" example:"certificate"`
	Severity string         `json:"severity" enum:"low,medium,high,critical"`
	Result   Result         `json:"result" enum:"met,not-met,unknown,not-applicable"`
	Reason   string         `json:"reason,omitempty" doc:"why the rule is unknown or not applicable"`
	Problem  string         `json:"problem,omitempty" doc:"the wording of a failure" example:"A certificate has a weak key"`
	Advice   string         `json:"advice,omitempty" doc:"what a person can do about a failure"`
	Tally    Tally          `json:"tally" doc:"counts subjects"`
	Excepted int            `json:"excepted" doc:"subjects that do not meet the rule and have an exception"`
	Unlisted int            `json:"unlisted" doc:"subjects that do not meet an enforced rule, beyond the limit of findings"`
	Evidence []RuleEvidence `json:"evidence" doc:"a few subjects, the worst results first"`

	UnlistedByLevel map[string]int `json:"unlistedByLevel,omitempty" doc:"unlisted, by the level of risk"`
}

// RuleEvidence is what a rule saw in one subject.
type RuleEvidence struct {
	Resource    string    `json:"resource"`
	Label       string    `json:"label" doc:"the subject's name for people" example:"CN=db1.example.net"`
	Result      Result    `json:"result" enum:"met,not-met,unknown"`
	Detail      string    `json:"detail" doc:"the values that the rule read" example:"key size: 1024 bits"`
	Source      string    `json:"source,omitempty" doc:"the origin of the values" example:"scan dmz"`
	ObserveTime time.Time `json:"observeTime,omitzero" doc:"when the source last confirmed them; absent if it never did"`
}

// DefaultProblem words the failure of a rule that has only a title.
func DefaultProblem(title string) string { return "Not met: " + title }

// Levels lists the levels of risk and the severities of rules, from low to critical.
var Levels = []string{"low", "medium", "high", "critical"}

// The actions of remedies.
const (
	Renew   = "renew"
	Rollout = "rollout"
	Revoke  = "revoke"
)

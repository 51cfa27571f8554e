// Package compliance owns the results of assessments, the findings and their remediations.
//
// It stores counts, a few pieces of evidence and the findings with the highest risk for each rule, so the state does not
// grow with the number of certificates. Package catalog holds the rules, and package assess evaluates them.
package compliance

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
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

// CountOpen counts the findings without a valid exception by level: the listed ones, and those beyond MaxFindings.
func (a Assessment) CountOpen(listed []RiskFinding) map[string]int {
	counts := map[string]int{}
	for _, f := range listed {
		if f.State == Open {
			counts[f.Level]++
		}
	}
	for _, r := range a.Rules {
		if r.UnlistedByLevel == nil && r.Unlisted > 0 { // recorded by an earlier release
			counts[r.Severity] += r.Unlisted
		}
		for level, n := range r.UnlistedByLevel {
			counts[level] += n
		}
	}
	return counts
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

// AssessmentName returns the resource name of a tenant's assessment.
func AssessmentName(tenant string) string { return resource.Tenant(tenant) + "/assessment" }

// Prefixes of the keys in compliance_results.
const (
	ruleKey    = "rule/"
	profileKey = "profile/"
)

// ReadAssessment returns the latest assessment of a tenant, given by its ID. Its Time is zero if there is none.
func ReadAssessment(ctx context.Context, q state.Querier, tenant string, now time.Time) (Assessment, error) {
	return ReadRecorded(ctx, q, tenant)
}

// ReadRecorded returns an assessment as Record stored it.
func ReadRecorded(ctx context.Context, q state.Querier, tenant string) (Assessment, error) {
	a := Assessment{Name: AssessmentName(tenant), Disclaimer: Disclaimer, Profiles: []ProfileResult{}, Rules: []RuleResult{}}
	var ms int64
	err := q.QueryRowContext(ctx, `SELECT coalesce(max(finished_ms), 0) FROM compliance_runs WHERE tenant = ?`, tenant).Scan(&ms)
	if err != nil || ms == 0 {
		return a, err
	}
	a.Time = state.Time(ms)
	_, err = state.Collect(ctx, q, func(r state.Scanner) (key string, err error) {
		var body []byte
		if err := r.Scan(&key, &body); err != nil {
			return key, err
		}
		if strings.HasPrefix(key, ruleKey) {
			a.Rules = append(a.Rules, RuleResult{})
			return key, json.Unmarshal(body, &a.Rules[len(a.Rules)-1])
		}
		a.Profiles = append(a.Profiles, ProfileResult{})
		return key, json.Unmarshal(body, &a.Profiles[len(a.Profiles)-1])
	}, `SELECT key, body FROM compliance_results WHERE tenant = ? ORDER BY key`, tenant)
	return a, err
}

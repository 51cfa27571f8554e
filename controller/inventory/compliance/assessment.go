// Package compliance owns the results of assessments, the findings and their remediations.
//
// It stores counts, a few pieces of evidence and the findings with the highest risk for each rule, so the state does not
// grow with the number of certificates. Package catalog holds the rules, and package assess evaluates them.
package compliance

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/verdict"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The results that this package stores.
type (
	Assessment    = verdict.Assessment
	Attestation   = verdict.Attestation
	Attestations  = verdict.Attestations
	ControlResult = verdict.ControlResult
	EachSubject   = verdict.EachSubject
	ProfileResult = verdict.ProfileResult
	Result        = verdict.Result
	RuleEvidence  = verdict.RuleEvidence
	RuleResult    = verdict.RuleResult
	Tally         = verdict.Tally
)

// The values in those results.
const (
	Met           = verdict.Met
	NotMet        = verdict.NotMet
	Unknown       = verdict.Unknown
	NotApplicable = verdict.NotApplicable
	Disclaimer    = verdict.Disclaimer
	FromRecords   = verdict.FromRecords
)

// CountOpenIn counts the findings without a valid exception by level: the listed ones, and those beyond MaxFindings.
func CountOpenIn(a Assessment, listed []RiskFinding) map[string]int {
	counts := map[string]int{}
	for _, f := range listed {
		if f.State == Open {
			counts[f.Level]++
		}
	}
	for _, r := range a.Rules {
		if r.UnlistedByLevel == nil && r.Unlisted > 0 { // an older record has only the total
			counts[r.Severity] += r.Unlisted
		}
		for level, n := range r.UnlistedByLevel {
			counts[level] += n
		}
	}
	return counts
}

// AssessmentName returns the resource name of a tenant's assessment.
func AssessmentName(tenant string) string { return resource.Tenant(tenant) + "/assessment" }

// Prefixes of the keys in compliance_results.
const (
	ruleKey    = "rule/"
	profileKey = "profile/"
)

// ReadAssessment returns the latest assessment of a tenant, given by its ID, as of now. Its Time is zero if there is none.
func ReadAssessment(ctx context.Context, q state.Querier, tenant string, now time.Time) (Assessment, error) {
	a, err := ReadRecorded(ctx, q, tenant)
	if err != nil {
		return a, err
	}
	attestations, err := ReadAttestations(ctx, q, tenant)
	a.AsOf(now, attestations)
	return a, err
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

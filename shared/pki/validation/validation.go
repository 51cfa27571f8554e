// Package validation decides whether a certificate is valid. It builds paths to a trust anchor (RFC 4158) and validates
// them (RFC 5280, 6; RFC 9618 for policies), including CRLs, OCSP answers (RFC 6960) and second, post-quantum
// signatures.
//
// It keeps no state, has no clock and uses no network: the caller supplies certificates, CRLs, answers, anchors and the
// time. A result lists every check that led to it. Counters bound the work on hostile input, so a result does not
// depend on the machine's speed.
//
// It does not use crypto/x509 to parse or verify chains. That package rejects certificates that Java and OpenSSL
// accept, does not support directory name constraints or revocation, and checks policies only on paths that it chose
// itself.
package validation

import (
	"context"
	"slices"
	"time"
)

// Purpose is what the certificate is to be used for.
type Purpose string

// Purposes. As in browsers, Go and OpenSSL, a CA whose extendedKeyUsage omits a purpose cannot issue certificates for
// it.
const (
	AnyPurpose Purpose = "any"
	Server     Purpose = "server"
	Client     Purpose = "client"
)

// Revocation says whose revocation status must be known.
type Revocation string

// Revocation modes.
const (
	// NoRevocation ignores CRLs and OCSP answers.
	NoRevocation Revocation = "none"
	// RevocationOfAll requires the status of every certificate except the anchor.
	RevocationOfAll Revocation = "all"
	// RevocationOfTarget requires the status of the target, and checks the others where their status is known.
	RevocationOfTarget Revocation = "target"
	// KnownRevocation checks every known status, and requires none.
	KnownRevocation Revocation = "known"
)

// Query is the input of Verify.
type Query struct {
	Target *Certificate
	// Chain holds the certificates of intermediate CAs and CRL signers, in any order.
	Chain   []*Certificate
	Anchors []*Certificate
	CRLs    []*CRL
	Answers []*OCSP
	// At is the time at which the certificate must be valid.
	At time.Time
	// Host is a DNS name or IP address that the certificate must be for; empty: any.
	Host    string
	Purpose Purpose
	// Policies are the acceptable certificate policies, as dotted identifiers (user-initial-policy-set); none: any.
	Policies []string
	// ExplicitPolicy, InhibitMapping and InhibitAny are the initial- flags of RFC 5280, 6.1.1 (e) to (g).
	ExplicitPolicy, InhibitMapping, InhibitAny bool
	Revocation                                 Revocation
	Alternative                                Alternative
	// Strict fails certificates that break a rule for CAs (RFC 5280, 4 and 5) that path validation does not require.
	// Otherwise they get a warning.
	Strict bool
	// Limits bound the work. Zero fields take their value from DefaultWork.
	Limits Work
}

// Result is a verdict with the checks that led to it.
type Result struct {
	Valid bool
	// Path begins with the target. It ends with the anchor, or where no issuer was found. Of several invalid paths it
	// is the one with the fewest failed checks.
	Path []*Certificate
	// Checks in the order in which they were done.
	Checks []Check
	// Policies are the policies, in the anchor's domain, under which the path is valid.
	Policies []string
	Work     Work
}

// Failed are the checks that failed, in order.
func (r *Result) Failed() (out []Check) {
	for _, c := range r.Checks {
		if c.Outcome == Failed {
			out = append(out, c)
		}
	}
	return out
}

// Outcome of a check.
type Outcome string

// Outcomes.
const (
	Passed  Outcome = "passed"
	Failed  Outcome = "failed"
	Warning Outcome = "warning"
	Skipped Outcome = "skipped"
)

// Check is one rule that was applied to one certificate.
type Check struct {
	// Name is a stable word: signature, validity, names, …
	Name    string
	Outcome Outcome
	// Section is the source of the rule: "RFC 5280, 6.1.3 (a)(1)".
	Section string
	// Certificate is the index in Result.Path; 0 is the target.
	Certificate int
	Message     string
	// Remedy says what to do when the check failed.
	Remedy string
}

// Verify looks for a valid path. Query.Limits bounds the work, so the result depends on timing only if ctx ends.
func Verify(ctx context.Context, q Query) *Result {
	s := newSearch(ctx, q)
	a := s.run(q.Target)
	r := &Result{Valid: a.valid(), Path: a.path, Checks: a.checks, Work: s.meter.spent}
	for _, p := range a.policies {
		r.Policies = append(r.Policies, p.String())
	}
	slices.Sort(r.Policies)
	return r
}

// report collects checks.
type report struct {
	checks   []Check
	failures int
}

func (r *report) add(outcome Outcome, at int, name, section, message, remedy string) {
	if outcome == Failed {
		r.failures++
	}
	r.checks = append(r.checks, Check{Name: name, Outcome: outcome, Section: section, Certificate: at, Message: message, Remedy: remedy})
}

func (r *report) pass(at int, name, section, message string) {
	r.add(Passed, at, name, section, message, "")
}

func (r *report) fail(at int, name, section, message, remedy string) {
	r.add(Failed, at, name, section, message, remedy)
}

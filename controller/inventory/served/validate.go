// Package served validates the chains that ports serve, as a client does: dates, signatures, constraints, names and trust.
//
// It stores nothing, so a verdict follows the clock and the tenant's CAs without a new scan. It fetches no issuer and no CRL.
package served

import (
	"context"
	"crypto/sha256"
	"net/netip"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/validation"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	maxProblems = 3
	maxCached   = 10_000
)

// limits suffice for ten certificates, and keep one server from holding up an assessment.
var limits = validation.Work{Signatures: 50, Paths: 20, Steps: 2000}

// Verdict holds the reasons for which a client would refuse one of a port's chains.
type Verdict struct {
	// Invalid holds the faults that remain for a client that trusts the CA.
	Invalid, Untrusted, WrongName []string
	// Unnamed says that the host is an address which a certificate lacks. Clients may use a name that it has.
	Unnamed bool
}

// Validator validates chains for one tenant at one time. It is not safe for concurrent use.
type Validator struct {
	anchors []*validation.Certificate
	now     time.Time
	// paths caches the part of a verdict that does not depend on the host, by the hash of the chain.
	paths map[[sha256.Size]byte]Verdict
}

// Validate checks each chain for a client that connects to host, which is a DNS name or an address.
func (v *Validator) Validate(ctx context.Context, host string, chains [][][]byte) (out Verdict) {
	for _, ders := range chains {
		chain := parseAll(ders)
		if len(chain) < len(ders) {
			out.Invalid = add(out.Invalid, "a certificate of the chain is malformed")
			continue
		}
		key := sha256.Sum256(slices.Concat(ders...))
		path, cached := v.paths[key]
		if !cached {
			if path = v.checkPath(ctx, chain); len(v.paths) < maxCached {
				v.paths[key] = path
			}
		}
		out.Invalid, out.Untrusted = add(out.Invalid, path.Invalid...), add(out.Untrusted, path.Untrusted...)
		for _, c := range validation.Verify(ctx, validation.Query{Target: chain[0], Anchors: chain[:1], At: v.now, Host: host,
			Revocation: validation.NoRevocation}).Failed() {
			if c.Name != "host" {
				continue
			}
			if _, err := netip.ParseAddr(host); err == nil {
				out.Unnamed = true
			} else {
				out.WrongName = add(out.WrongName, c.Message)
			}
		}
	}
	return out
}

func (v *Validator) checkPath(ctx context.Context, chain []*validation.Certificate) (out Verdict) {
	q := validation.Query{Target: chain[0], Chain: chain[1:], Anchors: v.anchors, At: v.now, Purpose: validation.Server,
		Revocation: validation.NoRevocation, Alternative: validation.IgnoreAlternative, Limits: limits}
	r := validation.Verify(ctx, q)
	unanchored := func(c validation.Check) bool { return c.Name == "issuer" || c.Name == "signature" || c.Name == "work" }
	if slices.ContainsFunc(r.Failed(), unanchored) {
		// A path without an anchor gets only some of the checks, so the last certificate that the port sent stands in for one.
		top := r.Path[len(r.Path)-1]
		if !slices.Contains(chain, top) {
			top = r.Path[max(0, len(r.Path)-2)]
		}
		out.Untrusted = add(nil, "the issuer "+top.Issuer.String()+" is not a trusted CA")
		q.Anchors = []*validation.Certificate{top}
		r = validation.Verify(ctx, q)
	}
	for _, c := range r.Checks {
		// Clients with current defaults refuse the short keys that the validator only warns of.
		if c.Outcome == validation.Failed || c.Outcome == validation.Warning && c.Name == "algorithm" {
			out.Invalid = add(out.Invalid, c.Message)
		}
	}
	return out
}

func add(problems []string, more ...string) []string {
	for _, text := range more {
		if text = clip.Runes(text, 200); len(problems) < maxProblems && !slices.Contains(problems, text) {
			problems = append(problems, text)
		}
	}
	return problems
}

// parseAll leaves out what is not a certificate.
func parseAll(ders [][]byte) (all []*validation.Certificate) {
	for _, der := range ders {
		if c, err := validation.Parse(der); err == nil {
			all = append(all, c)
		}
	}
	return all
}

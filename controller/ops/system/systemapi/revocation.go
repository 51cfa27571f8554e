package systemapi

import (
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// What tells clients of revocations is renewed after half of its life. Below these rests it is late: nobody could sign it for a day, or for some
// hours where it lives for a day.
const (
	lateWeekly = 60 * time.Hour
	lateDaily  = 6 * time.Hour
	// endsSoon is when clients are about to refuse every certificate.
	endsSoon = 24 * time.Hour
)

// revocationConditions judge whether clients learn of revocations from this controller: at most one for each issuer.
func revocationConditions(ends []authority.End, now time.Time) (out []fleet.Condition) {
	for _, e := range ends {
		late := func(d authority.Due, rest time.Duration) bool {
			return d.Unsigned || !d.At.IsZero() && d.At.Sub(now) < rest
		}
		c := fleet.Condition{Type: "crl-late", Severity: "warning", Resource: e.Issuer}
		what, due := "revocation list", e.Lists
		switch {
		case late(e.Lists, lateWeekly):
			if late(e.Lists, endsSoon) {
				c.Severity = "error"
			}
		case late(e.Deltas, lateDaily):
			what, due = "delta revocation list", e.Deltas
		case late(e.Signer, lateWeekly):
			c.Type, what, due = "ocsp-late", "OCSP signer", e.Signer
		default:
			continue
		}
		c.Message = fmt.Sprintf("this controller has no valid %s of %s: clients that check revocation refuse its certificates", what, e.Issuer)
		if now.Before(due.At) {
			c.Message = fmt.Sprintf("the %s of %s could not be renewed by this controller and ends in %s", what, e.Issuer, cli.Span(due.At.Sub(now)))
		}
		c.Remedy = "make the issuer's key reachable (`csm hsm list`), then run `csm ca crl` with the name of the issuer"
		if e.Refusal != nil {
			cause := fault.From(e.Refusal)
			c.Message, c.Remedy = c.Message+" ("+cause.Message+")", cause.Remedy
		}
		out = append(out, c)
	}
	return out
}

// unblockedKeyConditions warn of compromised keys that are blocked only when the upgrade is finalized.
func unblockedKeyConditions(keys int) []fleet.Condition {
	if keys == 0 {
		return nil
	}
	return []fleet.Condition{{Type: "keys-not-blocked", Severity: "warning", Resource: "system", Remedy: state.NotFinalized,
		Message: fmt.Sprintf("keys that were revoked as compromised (%d) can get new certificates until the upgrade is finalized", keys)}}
}

package authorityapi

import (
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// Revocation lists and OCSP signers are renewed at half of their lifetime. With less than this left, signing has failed
// for a day, or for hours if the lifetime is one day.
const (
	lateWeekly = 60 * time.Hour
	lateDaily  = 6 * time.Hour
	// expiresSoon is when clients are about to refuse every certificate.
	expiresSoon = 24 * time.Hour
)

var (
	crlLate = health.Define(health.Kind{Type: "crl-late", Scope: health.Anywhere, Severity: health.Warning,
		Worst: health.Error, Check: health.CheckControllers, Runbook: "revocation-late",
		Doc: "A revocation list was not renewed in time. It is an error shortly before it expires."})
	ocspLate = health.Define(health.Kind{Type: "ocsp-late", Scope: health.Anywhere, Severity: health.Warning,
		Check: health.CheckControllers, Runbook: "revocation-late", Doc: "An OCSP signer was not renewed in time."})
)

// revocationConditions report, at most once for each issuer, that this controller cannot publish revocations.
func revocationConditions(ends []revocation.End, now time.Time) (out []health.Condition) {
	for _, e := range ends {
		late := func(d revocation.Due, limit time.Duration) bool {
			return d.Unsigned || !d.At.IsZero() && d.At.Sub(now) < limit
		}
		kind, what, due := crlLate, "revocation list", e.Lists
		switch {
		case late(e.Lists, lateWeekly):
		case late(e.Deltas, lateDaily):
			what, due = "delta revocation list", e.Deltas
		case late(e.Signer, lateWeekly):
			kind, what, due = ocspLate, "OCSP signer", e.Signer
		default:
			continue
		}

		issuer := resource.Last(e.Authority) + "/" + resource.Last(e.Issuer)
		c := kind.On(e.Issuer, "this controller has no valid %s of %s: clients that check revocation refuse its certificates",
			what, issuer).WorstIf(late(e.Lists, expiresSoon))
		if now.Before(due.At) {
			c.Message = fmt.Sprintf("the %s of %s could not be renewed by this controller and ends in %s", what, issuer,
				duration.Short(due.At.Sub(now)))
		}
		c = c.Fix("make the issuer's key reachable (`csm key hsm list`), then run {}", "csm ca crl "+issuer).Via(health.OpenAuthority)
		if e.Refusal != nil {
			cause := fault.From(e.Refusal)
			c = c.Do(cause.Remedy).Offer("csm ca get "+resource.Last(e.Authority), health.OpenAuthority)
			c.Message += " (" + cause.Message + ")"
		}
		out = append(out, c)
	}
	return out
}

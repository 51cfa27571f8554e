package authorityapi

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/cadeps"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Remaining lifetimes at which a CA needs attention. Replacing a tenant's root takes a planned rotation of each cluster, so it
// gets an earlier notice, which does not degrade the system.
const (
	caWarning = 180 * 24 * time.Hour
	caError   = 60 * 24 * time.Hour
)

// endingUses holds the uses of the tenants' authorities in which a CA needs attention.
type endingUses map[string][]cadeps.AuthorityUse

func (u endingUses) unused(authority string) bool {
	uses, ending := u[authority]
	return ending && len(uses) == 0
}

func (d Deps) usesOfEnding(ctx context.Context, ends []revocation.End) (endingUses, error) {
	out := endingUses{}
	for _, e := range ends {
		if _, known := out[e.Authority]; known || e.Authority == authority.SystemName || expirySeverity(e, d.Env.Clock.Now()) == "" {
			continue
		}
		uses, err := d.UsedBy(ctx, e.Authority)
		if err != nil {
			return nil, err
		}
		out[e.Authority] = uses
	}
	return out, nil
}

// expirySeverity returns "" for a CA that needs no attention.
func expirySeverity(e revocation.End, now time.Time) string {
	switch left := e.NotAfter.Sub(now); {
	case e.Succeeded:
	case left <= caError:
		return health.Error
	case left <= caWarning:
		return health.Warning
	case left <= authority.RootNotice && e.Kind == authority.Root:
		return health.Info
	}
	return ""
}

// expiryConditions report the CAs that expire soon and are in use. A root stands for the CAs that end with it.
// An expired root stands for all its CAs, because it cannot sign their successors.
func expiryConditions(ends []revocation.End, uses endingUses, now time.Time) (out []health.Condition) {
	for _, e := range ends {
		severity := expirySeverity(e, now)
		if severity == "" || uses.unused(e.Authority) {
			continue
		}
		rootAfter := func(t time.Time) bool {
			return slices.ContainsFunc(ends, func(r revocation.End) bool {
				return r.Authority == e.Authority && r.Kind == authority.Root && r.NotAfter.After(t)
			})
		}
		hasRoot := rootAfter(time.Time{})
		if e.Kind != authority.Root && hasRoot && (!rootAfter(e.NotAfter.Add(time.Minute)) || !rootAfter(now)) {
			continue
		}

		c := health.AuthorityExpires.On(e.Issuer, "%s", expiryMessage(e, uses[e.Authority], now)).As(severity)
		switch {
		case e.Pinned:
			out = append(out, c.Do(authority.PinnedReplacementRemedy(e.Authority)))
		case e.Authority != authority.SystemName && (e.Kind == authority.Root || !hasRoot):
			out = append(out, c.Fix(authority.ReplacementRemedy(e.Authority), authority.ReplacementCommand(e.Authority)).
				Via(health.CreateAuthority))
		default:
			line, action := renewalCommand(e)
			out = append(out, c.Run(line).Via(action))
		}
	}
	return out
}

func expiryMessage(e revocation.End, usedBy []cadeps.AuthorityUse, now time.Time) string {
	verb := "expires"
	if now.After(e.NotAfter) {
		verb = "expired"
	}
	text := fmt.Sprintf("the %s CA %s/%s %s %s, and no certificate outlives it",
		e.Kind, resource.Last(e.Authority), resource.Last(e.Issuer), verb, term.Ago(now, e.NotAfter))
	if len(usedBy) > 0 {
		text += "; it is in use (" + cadeps.Count(usedBy) + ")"
	}
	return text
}

func renewalCommand(e revocation.End) (line string, _ health.Action) {
	ca, issuer, tenant := resource.Last(e.Authority), resource.Last(e.Issuer), resource.Segment(e.Authority, "tenants")
	switch {
	case e.Authority == authority.SystemName:
		return "csm rotation plan --system   # CSM starts it by itself, unless ca_renewal is false or an upgrade is not finalized",
			health.Action{}
	case e.VaultParent != "":
		return fmt.Sprintf("csm ca renew %s/%s --reason expires --dry-run -T %s   # %s signs it, for at most the engine's max-lease-ttl",
			ca, issuer, tenant, e.VaultParent), health.OpenAuthority
	case e.Foreign:
		return fmt.Sprintf("csm ca csr %[1]s --region %[2]s -T %[3]s   # have it signed by your CA, then: "+
			"csm ca install %[1]s --chain FILE -T %[3]s", ca, cmp.Or(e.Region, "REGION"), tenant), health.Action{}
	}
	return fmt.Sprintf("csm ca create-issuer %s --region %s -T %s", ca, e.Region, tenant), health.CreateIssuer
}

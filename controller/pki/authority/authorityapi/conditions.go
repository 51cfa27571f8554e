package authorityapi

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Remaining lifetimes at which a CA needs attention. Replacing a root takes a planned rotation of each cluster, so a
// root gets an earlier notice, which does not degrade the system.
const (
	rootNotice = 365 * 24 * time.Hour
	caWarning  = 180 * 24 * time.Hour
	caError    = 60 * 24 * time.Hour
)

func (d Deps) conditions(ctx context.Context) ([]health.Condition, error) {
	ends, err := d.Publisher.Ends(ctx)
	if err != nil {
		return nil, err
	}
	revoked, err := d.Authorities.RevokedCAs(ctx)
	if err != nil {
		return nil, err
	}
	keys, err := d.Authorities.UnblockedKeys(ctx)
	now := d.Env.Clock.Now()
	return slices.Concat(revokedConditions(revoked), revocationConditions(ends, now), expiryConditions(ends, now),
		unblockedKeyConditions(keys)), err
}

func revokedConditions(revoked []authority.RevokedCA) (out []health.Condition) {
	for _, r := range revoked {
		effect := "no certificates are signed by it or below it"
		if r.InUse != "" {
			effect = "clients that check revocation refuse the remaining certificates of " + authority.ShortName(r.InUse)
		}
		out = append(out, health.Condition{Type: "authority-revoked", Severity: health.Error, Resource: r.Issuer.Name, Remedy: r.Remedy,
			Message: fmt.Sprintf("the %s CA %s is revoked: %s", r.Issuer.Kind, authority.ShortName(r.Issuer.Name), effect)})
	}
	return out
}

// expiryConditions report the CAs that expire soon, except issuing CAs that have a successor.
func expiryConditions(ends []revocation.End, now time.Time) (out []health.Condition) {
	for _, e := range ends {
		c := health.Condition{Type: "authority-expires", Resource: e.Issuer, Remedy: expiryRemedy(e)}
		switch left := e.NotAfter.Sub(now); {
		case e.Succeeded:
			continue
		case left <= caError:
			c.Severity = health.Error
		case left <= caWarning:
			c.Severity = health.Warning
		case left <= rootNotice && e.Kind == authority.Root:
			c.Severity = health.Info
		default:
			continue
		}
		c.Message = fmt.Sprintf("the %s CA %s/%s expires %s, and no certificate outlives it",
			e.Kind, resource.Last(e.Authority), resource.Last(e.Issuer), cli.Ago(now, e.NotAfter))
		out = append(out, c)
	}
	return out
}

func expiryRemedy(e revocation.End) string {
	ca, issuer := resource.Last(e.Authority), resource.Last(e.Issuer)
	switch {
	case e.Authority == authority.SystemName:
		return "csm rotation plan --system"
	case e.VaultParent != "":
		return fmt.Sprintf("csm ca renew %s/%s --reason expires --dry-run   # %s signs it, for at most the engine's "+
			"max-lease-ttl",
			ca, issuer, e.VaultParent)
	case e.Kind != authority.Root && e.Foreign:
		return fmt.Sprintf("csm ca csr %s --region %s   # have it signed by your CA, then: csm ca install %s --chain FILE",
			ca, cmp.Or(e.Region, "REGION"), ca)
	case e.Kind != authority.Root:
		return fmt.Sprintf("csm ca rekey %s/%s --reason expires --dry-run   # the leader's log says why CSM did not "+
			"replace it",
			ca, issuer)
	}
	return "csm ca create NEW --region REGION   # then for each cluster: csm rotation plan --to NEW"
}

func (d Deps) diagnose(ctx context.Context) ([]health.Condition, error) {
	members, err := d.Members.Members(ctx)
	if err != nil || len(members) < 2 {
		return nil, err
	}
	var hosts []string
	for _, m := range members {
		if host, _, err := net.SplitHostPort(m.Address); err == nil {
			hosts = append(hosts, host)
		}
	}
	issuers, err := d.Authorities.SigningIssuers(ctx)
	return addressConditions(issuers, hosts), err
}

// addressConditions report issuers whose certificates name only one of several controllers for revocation lists.
func addressConditions(issuers []authority.Issuer, controllerHosts []string) (out []health.Condition) {
	for _, i := range issuers {
		host := onlyHost(i.BaseURLs)
		if i.Authority == authority.SystemName || !slices.Contains(controllerHosts, host) {
			continue
		}
		out = append(out, health.Condition{Type: "one-address", Severity: health.Warning, Resource: i.Authority,
			Message: fmt.Sprintf("certificates of issuer %s name only the controller %s for revocation lists",
				resource.Last(i.Name), host),
			Remedy: fmt.Sprintf("csm ca create-issuer %s --region %s   # read docs/guides/roots.md first",
				resource.Last(i.Authority), i.Region)})
	}
	return out
}

// onlyHost returns the host that all URLs share, or "".
func onlyHost(urls []string) (host string) {
	for _, raw := range urls {
		u, err := url.Parse(raw)
		if err != nil || host != "" && u.Hostname() != host {
			return ""
		}
		host = u.Hostname()
	}
	return host
}

package authorityapi

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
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
	uses, err := d.usesOfEnding(ctx, ends)
	if err != nil {
		return nil, err
	}
	served, err := d.Authorities.Served(ctx, "")
	if err != nil {
		return nil, err
	}

	now := d.Env.Clock.Now()
	return slices.Concat(revokedConditions(revoked), revocationConditions(ends, now), expiryConditions(ends, uses, now),
		crossConditions(served, now)), nil
}

var (
	authorityRevoked = health.Define(health.Kind{Type: "authority-revoked", Scope: health.Anywhere,
		Severity: health.Error, Check: health.CheckControllers, Runbook: "ca-compromised",
		Doc: "The certificate of a CA is revoked."})
	oneAddress = health.Define(health.Kind{Type: "one-address", Scope: health.Tenant, Severity: health.Warning,
		Check: health.CheckAddresses,
		Doc:   "The certificates of an issuer name only one controller for revocation lists."})
)

func revokedConditions(revoked []authority.RevokedCA) (out []health.Condition) {
	for _, r := range revoked {
		effect := "no certificates are signed by it or below it"
		if r.InUse != "" {
			effect = "clients that check revocation refuse the remaining certificates of " + authority.ShortName(r.InUse)
		}
		out = append(out, authorityRevoked.On(r.Issuer.Name, "the %s CA %s is revoked: %s",
			r.Issuer.Kind, authority.ShortName(r.Issuer.Name), effect).Run(r.Remedy).Via(r.Action))
	}
	return out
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
		out = append(out, oneAddress.On(i.Authority, "certificates of issuer %s name only the controller %s for revocation lists",
			resource.Last(i.Name), host).
			Run(fmt.Sprintf("csm ca create-issuer %s --region %s   # read docs/guides/revocation.md first",
				resource.Last(i.Authority), i.Region)).Via(health.CreateIssuer))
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

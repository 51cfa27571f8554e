package tenantapi

import (
	"cmp"
	"context"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/fleetapi"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (s *api) plans() {
	fleetapi.FreezePlans(s.API, "Tenant", s.etag)
	s.Dangerous(rest.Danger{Grave: true, Describe: s.describeSuspend}, "suspendTenant")
	s.Dangerous(rest.Danger{Grave: true, Action: plan.Shred, Describe: s.describeDelete}, "deleteTenant")
	s.Dangerous(rest.Danger{Grave: true, Action: plan.Shred, Describe: s.describeShred}, "shredTenant")
}

func (s *api) etag(ctx context.Context, name string) (string, error) {
	t, err := s.get(ctx, resource.Last(name))
	return t.ETag, err
}

func (s *api) describeSuspend(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	t, err := s.get(ctx, c.Tenant)
	if err != nil {
		return err
	}
	p.Version = t.ETag
	p.Add("the controllers refuse changes in this tenant; reading and revoking still work")
	p.Add("applications get no new certificates; their current ones stay valid until they expire")
	p.Add("nodes keep renewing their certificates (%d nodes in %d clusters)", t.Usage.Nodes, t.Usage.Clusters)
	p.Add("revocation lists and OCSP responses are still signed")
	return nil
}

func (s *api) describeDelete(ctx context.Context, c *rest.Call, p *plan.Plan) (err error) {
	if p.Version, err = s.etag(ctx, c.Name); err != nil {
		return err
	}
	valid, err := s.Ledger.Count(ctx, ledger.Filter{Tenant: c.Tenant, State: ledger.Active, Leaves: true, ExpiresAfter: s.Clock.Now()})
	if err != nil {
		return err
	}
	p.Add("its CAs are retired, and its templates, policies, applications, roles and role bindings are deleted")
	p.Add("its channels, trust rules, scans, scan ranges, reports and imports are deleted, with the history of its rollouts and rotations")
	if valid > 0 {
		p.Add("certificates that stay valid and can no longer be revoked: %d", valid)
	}
	p.Add("recent records of certificates and audit events stay, and the name %s can never be used again", c.Tenant)
	return s.describeAllKeys(ctx, c.Tenant, "", p)
}

func (s *api) describeShred(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	return s.describeAllKeys(ctx, c.Tenant, " and go on signing", p)
}

// describeAllKeys says which CAs lose their keys, and which keep them outside the state. stay is added for the latter.
func (s *api) describeAllKeys(ctx context.Context, id, stay string, p *plan.Plan) error {
	all, err := s.Authorities.List(ctx, id)
	if err != nil {
		return err
	}
	for _, a := range all {
		describeKeys(a, stay, p)
		if err := s.UsedBy.AddTo(ctx, p, a.Name); err != nil {
			return err
		}
	}
	p.Add("its archived certificates and audit events become unreadable")
	p.Add("this cannot be undone")
	return nil
}

func describeKeys(a authority.Authority, stay string, p *plan.Plan) {
	byPlace := map[string][]string{}
	for _, i := range a.Issuers {
		if len(i.Places) > 0 {
			place := cmp.Or(string(i.Places[0].Holder), "state")
			if i.Places[0].Sealed {
				place = "sealed"
			}
			byPlace[place] = append(byPlace[place], resource.Last(i.Name))
		}
	}
	for _, x := range []struct{ place, effect string }{
		{"state", "are destroyed: no more certificates or revocation lists"},
		{"hsm", "stay in the HSM" + stay + ": delete them with the vendor's tools"},
		{"vault", "stay in Vault" + stay + ": delete them in the transit engine"},
		{"sealed", "stay encrypted by the HSM or by Vault" + stay},
	} {
		if ids := byPlace[x.place]; len(ids) > 0 {
			p.Add("the keys of %s (%s) %s", resource.Last(a.Name), strings.Join(ids, ", "), x.effect)
		}
	}
}

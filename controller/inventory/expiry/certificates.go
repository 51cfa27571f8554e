package expiry

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/pki/apitls"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/cadeps"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// issuers returns the CAs that are not retired.
func (c *Catalog) issuers(ctx context.Context, k Kind) ([]ExpiringItem, error) {
	authorities, err := c.Authorities.All(ctx)
	if err != nil {
		return nil, err
	}
	k.Query = `SELECT name, '', not_before, not_after,
		coalesce((SELECT create_time FROM certificates WHERE issuer = i.name AND sha256 <> i.sha256 ORDER BY not_after DESC LIMIT 1), 0), ''
		FROM issuers i WHERE state <> 'retired'`
	rows, err := c.selectItems(ctx, k)
	byName := map[string]ExpiringItem{}
	for _, row := range rows {
		byName[row.Resource] = row
	}
	var out []ExpiringItem
	for _, a := range authorities {
		internode, err := c.internodeUses(ctx, a)
		if err != nil {
			return nil, err
		}
		for n := range a.Issuers {
			i := &a.Issuers[n]
			item, ok := byName[i.Name]
			if !ok || i.Shredded() {
				continue
			}
			item.Label = fmt.Sprintf("%s CA %s/%s", i.Kind, resource.Last(a.Name), resource.Last(i.Name))
			switch issuing := i.Kind == authority.Issuing; {
			case i.State == authority.Active && internode[i.Name] != "":
				item.Label += " of the internode ports of " + resource.Last(internode[i.Name])
				item.RenewedBy, item.Remedy = ByPerson, "it expires with its root, and the rotation to another root replaces it"
			case i.State != authority.Active, issuing && !a.Signs(i), i.Kind == authority.Peer, i.Kind == authority.Intermediate && a.HasNoKey():
				item.RenewedBy = ByNone
			case a.Name == authority.SystemName, issuing && a.UnderOwnRoot(i), i.VaultParent != "":
				item.RenewedBy = ByCSM
			default:
				item.RenewedBy, item.Remedy = ByPerson, "`csm doctor` names the steps when it is time"
			}
			out = append(out, item)
		}
	}
	return out, err
}

// internodeUses maps each peer CA of an authority that is in use to its cluster.
func (c *Catalog) internodeUses(ctx context.Context, a authority.Authority) (map[string]string, error) {
	clusters := map[string]string{}
	if !slices.ContainsFunc(a.Issuers, func(i authority.Issuer) bool { return i.Kind == authority.Peer }) {
		return clusters, nil
	}

	all, err := c.UsedBy(ctx, a.Name)
	for _, u := range all {
		if u.Kind == cadeps.Internode {
			clusters[u.Issuer] = u.Name
		}
	}
	return clusters, err
}

// crossCertificates returns the certificates that other CAs have signed for CSM's. Each ends with the first of its chain.
func (c *Catalog) crossCertificates(ctx context.Context, _ Kind) (out []ExpiringItem, _ error) {
	names, err := state.Select(ctx, c.Env.Store, state.Text, `SELECT DISTINCT authority FROM cross_certificates`)
	for _, name := range names {
		all, err := c.Authorities.Cross(ctx, name)
		if err != nil {
			return out, err
		}
		for _, x := range all {
			first := slices.MinFunc(x.Chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
			out = append(out, ExpiringItem{Resource: x.Name, start: first.NotBefore, ExpireTime: first.NotAfter, RenewedBy: ByPerson,
				Label:  fmt.Sprintf("cross-certificate of %s by %s", resource.Last(name), x.Chain[0].Issuer),
				Remedy: "have that CA sign a new one (docs/guides/company-ca.md), then remove this one with `csm ca cross-remove`"})
		}
	}
	return out, err
}

// stores returns the certificates of nodes. A person must act for those that the CA of their CQL port cannot renew.
func (c *Catalog) stores(ctx context.Context, k Kind) ([]ExpiringItem, error) {
	stalled, err := state.Read(ctx, c.Env.Store, stalledStores)
	if err != nil {
		return nil, err
	}

	names, err := json.Marshal(stalled)
	if err != nil {
		return nil, fmt.Errorf("encode the stalled stores: %w", err)
	}
	return c.selectItemsWith(ctx, k, string(names))
}

// stalledStores never returns nil without an error, because no name is NOT IN a JSON null.
func stalledStores(ctx context.Context, q state.Querier) ([]string, error) {
	clusters, err := state.Collect(ctx, q, state.Text, `SELECT name FROM clusters ORDER BY name`)
	if err != nil {
		return nil, err
	}

	names := []string{}
	for _, cluster := range clusters {
		stalled, err := registry.StalledStores(ctx, q, cluster)
		if err != nil {
			return nil, err
		}
		names = slices.AppendSeq(names, maps.Keys(stalled))
	}
	return names, nil
}

// apiPort returns this controller's certificate for browsers. The state does not hold those of the others.
func (c *Catalog) apiPort(context.Context, Kind) ([]ExpiringItem, error) {
	leaf := c.APIPort.Certificate()
	if leaf == nil {
		return nil, nil
	}
	item := ExpiringItem{Resource: resource.Controller(c.Env.Controller), Label: "certificate of the API port of " + c.Env.Controller,
		ExpireTime: leaf.NotAfter, RenewedBy: ByCSM}
	if _, isFile := c.APIPort.Source.(*apitls.File); isFile {
		item.RenewedBy, item.Remedy = ByPerson, "replace the files that api_tls names, on each controller"
	}
	return []ExpiringItem{item}, nil
}

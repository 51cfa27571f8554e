package cafinder

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ofIssuer returns those uses of an authority that depend on one of its issuers, or on a CA below that.
func (f *Finder) ofIssuer(ctx context.Context, name string) ([]use, error) {
	all, err := f.ofAuthority(ctx, resource.Parent(name))
	if err != nil {
		return nil, err
	}

	now := f.Env.Clock.Now()
	return state.Read(ctx, f.Env.Store, func(ctx context.Context, q state.Querier) (out []use, _ error) {
		a, err := authority.InState(ctx, q, resource.Parent(name))
		if err != nil {
			return nil, err
		}

		isAbove := func(issuer string) bool { return slices.Contains(chainOf(a, issuer), name) }
		signs := slices.ContainsFunc(a.Issuers, func(i authority.Issuer) bool { return signsLeaves(a, &i) && isAbove(i.Name) })
		for _, u := range all {
			depends := signs
			switch {
			case u.Issuer != "":
				depends = isAbove(u.Issuer)
			case u.Kind == "cluster" && !authority.IsPeerName(name):
				cas, err := clusterCAs(ctx, q, u.Name, now)
				if err != nil {
					return nil, err
				}
				depends = slices.Contains(cas, name)
			}

			if depends {
				out = append(out, u)
			}
		}
		return out, nil
	})
}

// signsLeaves reports whether an issuer signs for the uses that name only its authority.
func signsLeaves(a *authority.Authority, i *authority.Issuer) bool {
	if a.Name == authority.SystemName {
		return i.State != authority.Retired
	}
	return i.Kind == authority.Issuing && a.Signs(i)
}

// chainOf returns an issuer and those above it, by their full names. A peer CA ends with its root, so that is above it.
func chainOf(a *authority.Authority, issuer string) (chain []string) {
	for len(chain) <= certificate.MaxChain && !slices.Contains(chain, issuer) {
		i := slices.IndexFunc(a.Issuers, func(i authority.Issuer) bool { return i.Name == issuer })
		if i < 0 {
			break
		}
		chain, issuer = append(chain, issuer), a.Issuers[i].Parent
	}
	return chain
}

// selectInstalled follows the chains of the nodes' certificates, and adds the trusted roots.
const selectInstalled = `WITH RECURSIVE used(name) AS (
	SELECT c.issuer FROM nodes n JOIN agents a ON a.uid = n.uid AND a.incarnation = n.incarnation AND a.state <> 'revoked'
		JOIN stores s ON s.node = n.name JOIN certificates c ON c.sha256 = s.leaf_sha256 WHERE n.cluster = ?1
	UNION SELECT i.name FROM issuers i JOIN trust_anchors t ON t.sha256 = i.sha256 JOIN clusters c USING (trust_domain)
		JOIN authorities a ON a.name = i.authority WHERE c.name = ?1 AND a.tenant = ?2
	UNION SELECT i.parent FROM issuers i JOIN used USING (name))
SELECT name FROM used`

// clusterCAs returns the issuers that a cluster depends on: those that its nodes use or trust, and those that sign for them next.
func clusterCAs(ctx context.Context, q state.Querier, cluster string, now time.Time) ([]string, error) {
	cas, err := state.Collect(ctx, q, state.Text, selectInstalled, cluster, resource.Segment(cluster, "tenants"))
	if err != nil {
		return nil, fmt.Errorf("read the CAs of %s: %w", cluster, err)
	}

	rings, err := readRings(ctx, q, now, `c.name = ?`, cluster)
	for _, r := range rings {
		if signer := r.ca.Signing(r.region, now); signer != nil {
			cas = append(cas, chainOf(r.ca, signer.Name)...)
		}
		for _, peer := range r.peers {
			cas = append(cas, peer.Name)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(cas))), err
}

package cafinder

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/appcerts"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// selectOwn selects the CAs in the JSON array ?2, and the cluster's bundles.
const selectOwn = `SELECT kind, name, not_after, iif(kind = 'peer', certificate, NULL) FROM issuers
		WHERE name IN (SELECT value FROM json_each(?2))
	UNION ALL SELECT 'bundle', b.name, max(v.not_after_ms), NULL FROM bundles b JOIN bundle_versions v ON v.bundle = b.name
		WHERE b.cluster = ?1 AND v.state = 'active' GROUP BY b.name`

// selectAccepted selects the issuers whose certificates the CQL ports accept: those of the authorities of the CAs in the JSON array ?1.
const selectAccepted = `SELECT name FROM issuers WHERE kind = 'issuing'
	AND authority IN (SELECT authority FROM issuers WHERE name IN (SELECT value FROM json_each(?1)))`

// Expiries returns what a cluster and its clients depend on, beside the certificates of its nodes, in order of expiry from a time on.
// Only the first atLeast entries are sure to have no gap.
func (f *Finder) Expiries(ctx context.Context, cluster string, from time.Time, atLeast int) ([]registry.ClusterExpiry, error) {
	cas, err := state.Read(ctx, f.Env.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return clusterCAs(ctx, q, cluster, f.Env.Clock.Now())
	})
	if err != nil {
		return nil, err
	}
	names, _ := json.Marshal(cas) // strings always encode

	own, err := state.Select(ctx, f.Env.Store, func(r state.Scanner) (e registry.ClusterExpiry, err error) {
		var der []byte
		if err = r.Scan(&e.Kind, &e.Name, state.Millis(&e.NotAfter), &der); len(der) > 0 {
			e.PEM = string(certificate.EncodeDER(der))
		}
		return e, err
	}, selectOwn, cluster, string(names))
	if err != nil {
		return nil, fmt.Errorf("read what expires in %s: %w", cluster, err)
	}

	gateways, err := f.gatewayExpiries(ctx, cluster)
	if err != nil {
		return nil, err
	}
	applications, err := f.acceptedCertificates(ctx, resource.Segment(cluster, "tenants"), string(names))
	if err != nil {
		return nil, fmt.Errorf("read the certificates that %s accepts: %w", cluster, err)
	}

	all := slices.DeleteFunc(slices.Concat(own, gateways), func(e registry.ClusterExpiry) bool { return e.NotAfter.Before(from) })
	applications = slices.DeleteFunc(applications, func(c appcerts.Certificate) bool { return c.NotAfter().Before(from) })
	slices.SortFunc(applications, func(a, b appcerts.Certificate) int { return appcerts.ByExpiry(&a, &b) })
	for k := range applications {
		c := &applications[k]
		if k >= atLeast && c.IsValidAt(applications[k-1].NotAfter()) { // names order those of one time, so all of them are needed
			break
		}
		all = append(all, registry.ClusterExpiry{Kind: "certificate", Name: c.Name(), Subject: c.Subject, NotAfter: c.NotAfter()})
	}

	slices.SortFunc(all, func(a, b registry.ClusterExpiry) int {
		return cmp.Or(a.NotAfter.Compare(b.NotAfter), cmp.Compare(a.Name, b.Name))
	})
	return all, nil
}

// gatewayExpiries takes the last certificate for the host of each gateway.
func (f *Finder) gatewayExpiries(ctx context.Context, cluster string) ([]registry.ClusterExpiry, error) {
	gateways, err := state.Read(ctx, f.Env.Store, appcerts.ReadGateways)
	if err != nil || len(gateways) == 0 {
		return nil, err
	}
	issued, err := f.AppCerts.Last(ctx, resource.Segment(cluster, "tenants"), appcerts.ByExpiry,
		func(c *appcerts.Certificate) bool { return c.Template == "server" })
	if err != nil {
		return nil, err
	}

	last := map[string]registry.ClusterExpiry{}
	for _, c := range issued {
		for _, g := range gateways.Named(&c) {
			if g.Cluster == cluster && c.IsValidAt(last[g.Name].NotAfter) {
				last[g.Name] = registry.ClusterExpiry{Kind: "gateway", Name: g.Name, Subject: g.Host, NotAfter: c.NotAfter()}
			}
		}
	}
	return slices.Collect(maps.Values(last)), nil
}

// acceptedCertificates returns the valid certificates that no single cluster owns, and that the CAs in a JSON array accept.
// It takes the newest of each subject, and the one of each holder.
func (f *Finder) acceptedCertificates(ctx context.Context, tenant, cas string) ([]appcerts.Certificate, error) {
	accepted, err1 := state.SelectSet(ctx, f.Env.Store, selectAccepted, cas)
	bundleRoles, err2 := state.SelectSet(ctx, f.Env.Store, `SELECT DISTINCT role FROM bundle_versions`)
	bundled, err3 := state.SelectSet(ctx, f.Env.Store, `SELECT certificate FROM bundle_versions`)
	inHolders, err4 := state.SelectSet(ctx, f.Env.Store, `SELECT sha256 FROM holders`)
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return nil, err
	}

	now := f.Env.Clock.Now()
	counts := func(c *appcerts.Certificate) bool {
		switch {
		case !c.IsValidAt(now), !accepted[c.Issuer()]:
			return false
		case c.IsCA(), c.Template == "server":
			return false
		case isDatabaseLogin(c), bundleRoles[c.FirstName()]:
			return false
		}
		return len(bundled) == 0 || !bundled[c.Name()]
	}

	out, err := f.AppCerts.Last(ctx, tenant, appcerts.ByIssuance, counts)
	if err != nil {
		return nil, err
	}
	for _, c := range out {
		delete(inHolders, string(c.SHA256[:]))
	}

	if len(inHolders) == 0 {
		return out, nil
	}
	err = f.AppCerts.Each(ctx, tenant, func(c *appcerts.Certificate) {
		if inHolders[string(c.SHA256[:])] && counts(c) {
			out = append(out, *c)
		}
	})
	return out, err
}

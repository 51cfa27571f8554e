// Package impostor reports the valid certificates of applications and ACME accounts that have a node's name or address.
//
// Package issuance refuses new ones. These were issued by release 1.2, under an exception that has ended, or before the
// node joined. The package stores nothing. Each controller searches the ledger once for a tenant's names, and from then on
// reads only the certificates that are new.
package impostor

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/acme"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Finder finds impostors. It is safe for concurrent use.
type Finder struct {
	store        *state.Store
	ledger       ledger.Ledger
	applications *access.Applications

	mu sync.Mutex
	// searches holds one for each tenant that has nodes.
	searches map[string]*ledger.NameSearch
}

// NewFinder returns a Finder that has searched nothing yet.
func NewFinder(store *state.Store, l ledger.Ledger) *Finder {
	return &Finder{store: store, ledger: l, applications: access.NewApplications(store), searches: map[string]*ledger.NameSearch{}}
}

// impostor is a certificate with a name of a cluster's node.
type impostor struct {
	fingerprint string
	// host is the node's name or address. The certificate's own names may be sealed, so they stay out of alerts.
	host string
	// application is the ID of its owner. It is empty for an ACME account without an application.
	application, actor string
	// canServe is false if clients refuse it as a server's certificate.
	canServe bool
}

// Conditions is a health.Source. It returns at most one condition for each cluster.
func (f *Finder) Conditions(ctx context.Context) (out []health.Condition, _ error) {
	if !f.store.InForce(state.Release13) { // until then, no operator can make an exception
		return nil, nil
	}
	tenants, err := state.Read(ctx, f.store, nodenames.TakenByTenant)
	if err != nil {
		return nil, err
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.searches, func(tenant string, _ *ledger.NameSearch) bool { return tenants[tenant] == nil })

	for _, tenant := range slices.Sorted(maps.Keys(tenants)) {
		search := f.searchFor(tenant, tenants[tenant])
		if err := f.ledger.Continue(ctx, search); err != nil {
			return out, err
		}
		byCluster, err := f.judge(ctx, search, tenants[tenant])
		if err != nil {
			return out, err
		}

		for _, cluster := range tenants[tenant].Clusters() {
			if len(byCluster[cluster]) > 0 || search.IsPartial {
				out = append(out, describe(cluster, byCluster[cluster], search.IsPartial))
			}
		}
	}
	return out, nil
}

// searchFor returns the tenant's search. It starts again when a node has a new name.
func (f *Finder) searchFor(tenant string, taken nodenames.Taken) *ledger.NameSearch {
	search := f.searches[tenant]
	for name := range taken {
		if search == nil || !search.Names[name] {
			search = nil
			break
		}
	}
	if search != nil {
		return search
	}

	search = &ledger.NameSearch{Tenant: tenant, Names: map[string]bool{}}
	for name := range taken {
		search.Names[name], search.Names[name+"."] = true, true // a common name may end in a dot
	}
	f.searches[tenant] = search
	return search
}

// judge returns the impostors among the found certificates, by cluster.
func (f *Finder) judge(ctx context.Context, search *ledger.NameSearch, taken nodenames.Taken) (map[string][]impostor, error) {
	byCluster := map[string][]impostor{}
	for _, c := range search.Found {
		if c.Withheld {
			continue
		}
		if id, err := identity.Parse(c.Actor); err == nil && id.Kind == identity.Controller { // of a gateway that it serves
			continue
		}

		leaf, err := c.Parsed()
		if err != nil {
			return nil, fmt.Errorf("parse %s: %w", c.Name, err)
		}

		owner, err := f.findOwner(ctx, c)
		if err != nil {
			return nil, fmt.Errorf("find the application of %s: %w", c.Name, err)
		}
		if owner != nil && owner.AllowNodeNames {
			continue
		}

		found := impostor{fingerprint: resource.Last(c.Name), actor: c.Actor, canServe: canServe(leaf)}
		switch deleted := applicationIn(c.Names.URIs); {
		case owner != nil:
			found.application = resource.Last(owner.Name)
		case deleted != "":
			found.actor = "the former application " + deleted
		case !strings.HasPrefix(c.Actor, acme.ActorPrefix): // an operator's own, or a gateway's
			continue
		}
		for cluster, host := range taken.HostsFor(issuance.Hosts(c.Names, leaf.Subject.CommonName)) {
			found.host = host
			byCluster[cluster] = append(byCluster[cluster], found)
		}
	}

	for _, all := range byCluster {
		slices.SortFunc(all, func(a, b impostor) int { return cmp.Compare(a.fingerprint, b.fingerprint) })
	}
	return byCluster, nil
}

// findOwner returns the application whose exception would cover a certificate, or nil. As at issuance, an ACME account
// has only the exception of its own application.
func (f *Finder) findOwner(ctx context.Context, c *ledger.Certificate) (*access.Application, error) {
	owner, err := f.applications.OfIssued(ctx, c)
	if err != nil || owner == nil || !strings.HasPrefix(c.Actor, acme.ActorPrefix) {
		return owner, err
	}

	bound, err := acme.Reader{Store: f.store}.ApplicationOf(ctx, c.Actor)
	if err != nil || bound != owner.Name {
		return nil, err
	}
	return owner, nil
}

// applicationIn returns the ID of the application whose identity is among the URIs, or "". It finds the certificates that an earlier
// release left valid when it deleted their application.
func applicationIn(uris []string) string {
	for _, uri := range uris {
		if id, err := identity.Parse(uri); err == nil && id.Kind == identity.Application {
			return resource.Last(id.Path)
		}
	}
	return ""
}

// canServe follows RFC 5280, 4.2.1.12: without the extension, a certificate has every purpose.
func canServe(leaf *x509.Certificate) bool {
	return len(leaf.ExtKeyUsage)+len(leaf.UnknownExtKeyUsage) == 0 ||
		slices.Contains(leaf.ExtKeyUsage, x509.ExtKeyUsageServerAuth) || slices.Contains(leaf.ExtKeyUsage, x509.ExtKeyUsageAny)
}

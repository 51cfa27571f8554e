package expiry

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/tenant"
	"github.com/cassandra-security-manager/csm/controller/inventory/appcerts"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// lastIssued returns the last certificate of each subject and template, until a week after its expiry.
// It leaves out those that other kinds show.
func (c *Catalog) lastIssued(ctx context.Context) ([]appcerts.Certificate, error) {
	since := c.Env.Clock.Now().Add(-appcerts.KeptFor)
	all, err := c.AppCerts.Last(ctx, "", appcerts.ByExpiry, func(x *appcerts.Certificate) bool {
		isOfOtherKind := x.HasIdentity || x.IsHeld
		return !isOfOtherKind && x.IsValidAt(since)
	})
	if err != nil {
		return nil, err
	}

	cas, err := state.SelectSet(ctx, c.Env.Store, `SELECT sha256 FROM issuers`)
	return slices.DeleteFunc(all, func(x appcerts.Certificate) bool { return cas[string(x.SHA256[:])] }), err
}

// gateways returns the newest certificate of each gateway.
func (c *Catalog) gateways(ctx context.Context, _ Kind) (out []ExpiringItem, _ error) {
	gateways, err := state.Read(ctx, c.Env.Store, appcerts.ReadGateways)
	if err != nil || len(gateways) == 0 {
		return nil, err
	}
	issued, err := c.lastIssued(ctx)
	if err != nil {
		return nil, err
	}

	slices.SortFunc(issued, func(a, b appcerts.Certificate) int { return appcerts.ByExpiry(&b, &a) })
	isListed := map[string]bool{}
	for _, x := range issued {
		if x.Template != "server" {
			continue
		}
		for _, g := range gateways.Named(&x) {
			if !isListed[g.Name] {
				isListed[g.Name] = true
				out = append(out, ExpiringItem{Resource: g.Name, Label: "newest certificate of the gateway at " + g.Host,
					ExpireTime: x.NotAfter(), RenewedBy: ByCSM})
			}
		}
	}
	return out, nil
}

// manuallyIssued returns the certificates that CSM does not renew, the first to expire first.
func (c *Catalog) manuallyIssued(ctx context.Context) ([]appcerts.Certificate, error) {
	issued, err := c.lastIssued(ctx)
	if err != nil {
		return nil, err
	}
	gateways, err := state.Read(ctx, c.Env.Store, appcerts.ReadGateways)
	if err != nil {
		return nil, err
	}
	bundleRoles, err := state.SelectSet(ctx, c.Env.Store, `SELECT DISTINCT role FROM bundle_versions`)
	if err != nil {
		return nil, err
	}
	isDeleted, err := c.deletedTenants(ctx)
	if err != nil {
		return nil, err
	}

	issued = slices.DeleteFunc(issued, func(x appcerts.Certificate) bool {
		if x.IsInternal || x.IsOfController {
			return true
		}
		if isDeleted[x.Tenant] { // it can no longer be issued again
			return true
		}
		if x.Template == "server" && len(gateways.Named(&x)) > 0 {
			return true
		}
		return bundleRoles[x.FirstName()]
	})
	slices.SortFunc(issued, func(a, b appcerts.Certificate) int { return appcerts.ByExpiry(&a, &b) })
	return issued, nil
}

func (c *Catalog) deletedTenants(ctx context.Context) (map[string]bool, error) {
	all, err := tenant.New(c.Env.Store, c.Env.Log, c.Env.Clock).List(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the tenants: %w", err)
	}

	isDeleted := map[string]bool{}
	for _, t := range all {
		isDeleted[t.ID] = t.State == tenant.Deleted
	}
	return isDeleted, nil
}

// applications returns the first certificate of each application that has no holder. Those of no application share one item
// for each tenant.
func (c *Catalog) applications(ctx context.Context, _ Kind) (out []ExpiringItem, _ error) {
	issued, err := c.manuallyIssued(ctx)
	if err != nil || len(issued) == 0 {
		return nil, err
	}
	apps, err := c.readApplications(ctx)
	if err != nil {
		return nil, err
	}
	byTenant := access.IndexByTenant(apps)

	type group struct{ tenant, title string }
	var groups []group
	counts := map[group]int{}
	names := c.namesOf(ctx, issued, func(tenant string) bool { return byTenant[tenant] != nil })
	for _, x := range issued {
		g := group{x.Tenant, "no registered application"}
		n, isRead := names[x.SHA256]
		if !isRead {
			n.commonName = commonNameOf(x.Subject)
		}

		var owners []string
		if !isRead && x.Subject == "" {
			g.title = "unknown applications"
		} else if app := byTenant[x.Tenant].Owning(n.Names, n.commonName); app != nil {
			g.title, owners = "application "+resource.Last(app.Name), app.Owners
		}

		if counts[g]++; counts[g] == 1 {
			groups = append(groups, g)
			out = append(out, ExpiringItem{Resource: x.Name(), Label: x.Subject, ExpireTime: x.NotAfter(), Owners: owners, RenewedBy: ByPerson,
				Remedy: "issue it again, unless a program does; `csm inventory list -T " + x.Tenant + "` lists them all"})
		}
	}

	for i, g := range groups {
		out[i].Label = fmt.Sprintf("%s, the first of %d of %s", cmp.Or(out[i].Label, resource.Last(out[i].Resource)[:12]), counts[g], g.title)
	}
	return out, nil
}

// maxRead limits the certificates that one list reads from the ledger. Until a later list has read the others, their subject stands in.
const maxRead = 1000

// leafNames are what decides about a certificate's application. The index does not hold them.
type leafNames struct {
	certificate.Names
	commonName string
}

// namesOf returns the names of the wanted tenants' certificates, by SHA-256, as far as this controller can read them. It keeps them
// for the next list, so the caller must not change the result.
func (c *Catalog) namesOf(ctx context.Context, issued []appcerts.Certificate, wants func(tenant string) bool) map[[sha256.Size]byte]leafNames {
	c.mu.Lock()
	before := c.names
	c.mu.Unlock()

	names, read := map[[sha256.Size]byte]leafNames{}, 0
	for _, x := range issued {
		if n, isKnown := before[x.SHA256]; isKnown {
			names[x.SHA256] = n
			continue
		}
		if !wants(x.Tenant) || read == maxRead {
			continue
		}

		read++
		if record, err := c.Ledger.Get(ledger.OptionalBodies(ctx), x.Name()); err == nil && !record.Withheld {
			names[x.SHA256] = leafNames{record.Names, commonNameOf(record.Subject)}
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.names = names
	return names
}

func commonNameOf(subject string) string {
	_, tail, _ := strings.Cut(subject, "CN=")
	commonName, _, _ := strings.Cut(tail, ",")
	return commonName
}

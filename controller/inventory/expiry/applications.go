package expiry

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// holderKind is the kind of the hosts that renew an application's certificate.
const holderKind = "holder"

func (c *Catalog) readApplications(ctx context.Context) ([]access.Application, error) {
	return state.Read(ctx, c.Env.Store, func(ctx context.Context, q state.Querier) ([]access.Application, error) {
		return access.ApplicationsIn(ctx, q, rest.SystemScope)
	})
}

// applicationHolders returns the certificate that each holder uses.
func (c *Catalog) applicationHolders(ctx context.Context, _ Kind) (out []ExpiringItem, _ error) {
	all, err := holder.All(ctx, c.Env.Store)
	if err != nil || len(all) == 0 {
		return nil, err
	}

	apps, err := c.readApplications(ctx)
	if err != nil {
		return nil, err
	}
	owners := map[string][]string{}
	for _, app := range apps {
		owners[app.Name] = app.Owners
	}

	for _, h := range all {
		if h.IsRevoked() && h.ProblemCode == "" {
			continue
		}
		item := ExpiringItem{Resource: h.Name, Label: h.Label(), ExpireTime: h.NotAfter, LastUseTime: h.ContactTime,
			Owners: owners[h.Application()], RenewedBy: ByCSM}
		if len(item.Owners) == 0 {
			item.Owners = subjectsOf(h.Requester)
		}
		if now := h.State(c.Env.Clock.Now()); now != holder.Renewing {
			item.RenewedBy = ByPerson
			item.Remedy = fmt.Sprintf("it is %s; see `csm app holder get %s -T %s`", now, h.ShortName(), events.TenantOf(h.Name))
		}
		out = append(out, item)
	}
	return out, nil
}

// maxUnsealed limits the sealed certificates that one list opens to find their applications.
const maxUnsealed = 1000

// applications returns the first certificate of each application that has no holder. Those of no application share one item
// for each tenant. The kind's query has the subjects as labels, in order of expiry.
func (c *Catalog) applications(ctx context.Context, k Kind) (out []ExpiringItem, _ error) {
	apps, err := c.readApplications(ctx)
	if err != nil {
		return nil, err
	}
	byTenant := access.IndexByTenant(apps)
	items, err := c.selectItems(ctx, k)
	if err != nil {
		return nil, err
	}

	type group struct{ tenant, title string }
	var groups []group
	counts, unsealed := map[group]int{}, 0
	for _, item := range items {
		g, subject := group{events.TenantOf(item.Resource), "no registered application"}, item.Label
		candidates := byTenant[g.tenant]
		if subject == "" && candidates != nil && unsealed < maxUnsealed {
			unsealed++
			subject = c.sealedSubject(ctx, item.Resource)
		}

		if subject == "" {
			g.title = "unknown applications"
		} else if app := candidates.Owning(certificate.Names{}, commonNameOf(subject)); app != nil {
			g.title, item.Owners = "application "+resource.Last(app.Name), app.Owners
		}
		if counts[g]++; counts[g] == 1 {
			groups, out = append(groups, g), append(out, item)
		}
	}

	for i, g := range groups {
		out[i].Label = fmt.Sprintf("%s, the first of %d of %s", cmp.Or(out[i].Label, resource.Last(out[i].Resource)[:12]), counts[g], g.title)
	}
	return out, nil
}

// sealedSubject returns "" if this controller cannot open the certificate.
func (c *Catalog) sealedSubject(ctx context.Context, name string) string {
	record, err := c.Ledger.Get(ledger.OptionalBodies(ctx), name)
	if err != nil {
		return ""
	}
	return record.Subject
}

func commonNameOf(subject string) string {
	_, tail, _ := strings.Cut(subject, "CN=")
	commonName, _, _ := strings.Cut(tail, ",")
	return commonName
}

// holderOwners returns the owners of an application's holders. They differ from its own if it has none, or is deleted.
func (c *Catalog) holderOwners(ctx context.Context, application string) ([]string, error) {
	items, err := c.Items(ctx, func(k Kind) bool { return k.Name == holderKind })
	all := ExpiringItem{Resource: application}
	for _, i := range items {
		if resource.Parent(i.Resource) == application {
			all.Owners = append(all.Owners, i.Owners...)
		}
	}
	if len(all.Owners) > 0 {
		c.rememberOwners(all)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	return c.owners[application], err
}

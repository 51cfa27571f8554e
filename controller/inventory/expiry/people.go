package expiry

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// subjectsOf turns lines of subjects or actors into distinct subjects.
func subjectsOf(lines string) (out []string) {
	for subject := range strings.SplitSeq(lines, "\n") {
		if id, err := identity.Parse(subject); err == nil && id.Kind == identity.Admin {
			subject = rest.CertificateSubject(id.Path)
		}
		if subject != "" && !slices.Contains(out, subject) {
			out = append(out, subject)
		}
	}
	return out
}

// holders returns the logins by client certificate. Each ends when its certificate has expired and cannot be renewed.
func (c *Catalog) holders(ctx context.Context, _ Kind) (out []ExpiringItem, _ error) {
	all, err := c.People.Admins(ctx)
	for _, a := range all {
		if a.State != access.Active {
			continue
		}
		name := resource.Last(a.Name)
		item := ExpiringItem{Resource: a.Name, Label: "certificate login of " + name, start: a.UpdateTime, ExpireTime: a.NotAfter(),
			LastUseTime: a.UseTime, Owners: []string{rest.CertificateSubject(name)}, RenewedBy: ByPerson,
			Remedy: fmt.Sprintf("run `csm-controller admin add %s --out FILE` on a controller", name)}
		until := c.People.RenewUntil(a, a.NotAfter())
		if until.After(item.ExpireTime) {
			item.ExpireTime = until
		}
		if c.Env.Clock.Now().Before(until) {
			item.RenewedBy, item.Remedy = ByUse, "run `csm whoami` as "+name
		}
		item.Remedy += fmt.Sprintf("; if it is no longer needed, `csm-controller admin revoke %s --reason unused`", name)
		out = append(out, item)
	}
	return out, err
}

func (c *Catalog) bindings(ctx context.Context, _ Kind) ([]ExpiringItem, error) {
	return state.Select(ctx, c.Env.Store, func(row state.Scanner) (i ExpiringItem, err error) {
		var b rbac.Binding
		err = row.Scan(&b.Subject, &b.Role, &b.Scope, state.Millis(&i.start), state.Millis(&i.ExpireTime))
		i.Resource, i.Owners = access.BindingName(b), []string{b.Subject}
		i.Label = fmt.Sprintf("role %s of %s on %s", resource.Last(b.Role), b.Subject, resource.Last(b.Scope))
		i.RenewedBy, i.Remedy = ByPerson, "if it is still needed, repeat `csm access grant` with a new --ttl"
		return i, err
	}, `SELECT subject, role, scope, create_time, expire_time FROM role_bindings WHERE expire_time > 0`)
}

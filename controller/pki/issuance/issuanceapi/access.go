package issuanceapi

import (
	"cmp"
	"context"
	"crypto/x509"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A certificate's name shows only its tenant. A node's certificate also belongs to the node's cluster, and any other leaf
// to the application that owns it. The routes of certificates are therefore rest.Filtered, and decide here.

// visibility is the set of certificates that a Reach includes.
type visibility struct {
	reach        rest.Reach
	applications []*access.Application
}

func (s *api) visibilityOf(ctx context.Context, reach rest.Reach) (v visibility, err error) {
	if v.reach = reach; !reach.Everything() {
		v.applications, err = s.applications.Named(ctx, reach)
	}
	return v, err
}

func (s *api) visibility(ctx context.Context, permission string) (visibility, error) {
	reach, err := rest.ReachOf(ctx, permission)
	if err != nil {
		return visibility{}, err
	}
	return s.visibilityOf(ctx, reach)
}

func (v visibility) includes(c *ledger.Certificate) bool {
	if v.reach.Covers(c.Name) {
		return true
	}
	if c.Node != "" || len(v.applications) == 0 {
		return c.Cluster != "" && v.reach.Covers(c.Cluster)
	}
	return slices.ContainsFunc(v.applications, func(app *access.Application) bool { return app.OwnsIssued(c) })
}

// forKeyOf leaves out the applications that could not have requested a certificate. Their owners may see and revoke an older one, or
// one with foreign names, but its private key was made for another holder.
func (v visibility) forKeyOf(c *ledger.Certificate) visibility {
	leaf, err := c.Parsed()
	v.applications = slices.DeleteFunc(slices.Clone(v.applications), func(app *access.Application) bool {
		return err != nil || !app.ExistedAt(c.CreateTime) || !app.MayRequest(certificate.OfCertificate(leaf), leaf.Subject.CommonName)
	})
	return v
}

// scopes returns the ledger's filter for a list in a tenant, or nil if the whole list is visible.
func (v visibility) scopes(tenant string) *ledger.Scopes {
	if v.reach.Covers(resource.Tenant(cmp.Or(tenant, "-"))) {
		return nil
	}
	scopes := &ledger.Scopes{Names: map[string][]string{}}
	for _, scope := range v.reach {
		if resource.Parent(scope) == "" {
			scopes.Tenants = append(scopes.Tenants, resource.Last(scope))
		} else if resource.Segment(scope, "clusters") != "" {
			scopes.Clusters = append(scopes.Clusters, scope)
		}
	}
	for _, app := range v.applications {
		own := resource.Segment(app.Name, "tenants")
		scopes.Names[own] = append(scopes.Names[own], app.Names()...)
	}
	return scopes
}

// listVisible returns one page of the certificates that match a filter and that the caller may list. If application is a
// full name, it returns only those of that application.
func (s *api) listVisible(ctx context.Context, f ledger.Filter, application string, page ledger.Page) ([]ledger.Certificate, string, error) {
	v, err := s.visibility(ctx, "certificate:list")
	if err != nil {
		return nil, "", err
	}

	if application != "" { // the caller may list either all of its certificates, or none
		only := rest.Reach{application}
		if !v.reach.Covers(application) {
			only = nil
		}
		if v, err = s.visibilityOf(ctx, only); err != nil {
			return nil, "", err
		}
	}

	f.Scopes = v.scopes(f.Tenant)
	if len(v.applications) == 0 { // only their certificates are recognised by the body
		ctx = ledger.OptionalBodies(ctx)
	}
	items, next, err := s.Ledger.List(ctx, f, page)
	// The ledger also finds certificates that share only some of their names with an application.
	return slices.DeleteFunc(items, func(c ledger.Certificate) bool { return !v.includes(&c) }), next, err
}

// authorizeCertificate returns an error unless the caller holds a permission on a certificate. A caller who could not see
// the certificate gets the same refusal whether it exists or not.
func (s *api) authorizeCertificate(ctx context.Context, permission, name string) error {
	v, err := s.visibility(ctx, permission)
	if err != nil || v.reach.Covers(name) {
		return err
	}
	if v.reach.Touches(name) {
		if len(v.applications) == 0 {
			ctx = ledger.OptionalBodies(ctx)
		}
		c, err := s.issued(ctx, name)
		if err == nil && permission == "certificateKey:take" {
			v = v.forKeyOf(c)
		}
		if err == nil && v.includes(c) {
			return nil
		} else if err != nil && !fault.Is(err, fault.NotFound) {
			return err
		}
	}
	return rest.Refusal(ctx, permission, name)
}

func (s *api) certificateInReach(ctx context.Context, reach rest.Reach, name string) bool {
	v, err := s.visibilityOf(ctx, reach)
	if err != nil {
		return false
	}
	c, err := s.Ledger.Get(ctx, name)
	return err == nil && v.includes(c)
}

// keyInReach decides for a private key that a controller made, which belongs where its certificate does.
func (s *api) keyInReach(ctx context.Context, reach rest.Reach, name string) bool {
	k := CertificateKey{Name: name}
	return s.nameCertificate(ctx, &k) == nil && k.Certificate != "" && s.certificateInReach(ctx, reach, k.Certificate)
}

// ownApplications returns the applications that the caller may issue for, or nil if it may issue in the whole tenant.
func (s *api) ownApplications(ctx context.Context, tenant string) ([]*access.Application, error) {
	v, err := s.visibility(ctx, "certificate:issue")
	collection := resource.Tenant(tenant) + "/certificates"
	if err != nil || v.reach.Covers(collection) {
		return nil, err
	}
	own := slices.DeleteFunc(v.applications, func(app *access.Application) bool {
		return resource.Segment(app.Name, "tenants") != tenant
	})
	if len(own) == 0 {
		return nil, rest.Refusal(ctx, "certificate:issue", collection)
	}
	return own, nil
}

// restrict limits a request to the result of ownApplications. An application's certificate gets no name of a node, from any
// caller, because its owners could take its key or let it renew itself.
func (s *api) restrict(ctx context.Context, r *issuance.Request, own []*access.Application, storeAs string) {
	tenant := r.Tenant
	if own == nil {
		r.Permit = func(g issuance.Granted) error {
			app, err := s.applications.Owning(ctx, tenant, g.Names, g.CommonName)
			if app == nil || err != nil {
				return err
			}
			return s.Issuance.CheckNodeNames(ctx, tenant, app, g.Names, g.CommonName)
		}
		return
	}

	r.OnlyCommonName = true
	r.Permit = func(g issuance.Granted) error {
		i := slices.IndexFunc(own, func(app *access.Application) bool { return app.MayRequest(g.Names, g.CommonName) })
		if i < 0 {
			return foreignNames(own, g)
		}
		if err := checkUse(own[i], g, storeAs); err != nil {
			return err
		}
		return s.Issuance.CheckNodeNames(ctx, tenant, own[i], g.Names, g.CommonName)
	}
}

// foreignNames explains a refusal by the application that fits best.
func foreignNames(own []*access.Application, g issuance.Granted) error {
	nearest := slices.MinFunc(own, func(a, b *access.Application) int {
		return len(a.Foreign(g.Names, g.CommonName)) - len(b.Foreign(g.Names, g.CommonName))
	})
	id, foreign := resource.Last(nearest.Name), nearest.Foreign(g.Names, g.CommonName)
	if len(foreign) == 0 {
		return fault.New(fault.Invalid, "no-names", "the request has no name").Do("use `csm certificate issue --app %s`", id)
	}
	return fault.New(fault.Refused, "not-allowed", "your application %s does not have the name %.300s", id,
		strings.Join(foreign, ", ")).Do("ask only for the names that `csm app get %s` shows, or ask an operator to add more", id)
}

// checkUse refuses an authority, template or Vault path that is not the application's.
func checkUse(app *access.Application, g issuance.Granted, storeAs string) error {
	refuse := func(what, asked, allowed string) error {
		return fault.New(fault.Refused, "not-allowed", "the application %s may not use the %s %.100s", resource.Last(app.Name),
			what, asked).Do("use %s", allowed)
	}
	switch {
	case app.Authority != "" && g.Authority != app.Authority:
		return refuse("authority", resource.Last(g.Authority), resource.Last(app.Authority))
	case len(app.Templates) > 0 && !slices.Contains(app.Templates, g.Template):
		return refuse("template", g.Template, strings.Join(app.Templates, " or "))
	case storeAs != "" && storeAs != resource.Last(app.Name):
		return refuse("Vault name", storeAs, resource.Last(app.Name))
	}
	return nil
}

// withRequestedNames adds a CSR's further names to those of an application, if they are all that application's too. It leaves a faulty
// request to issuance, which explains it.
func (s *api) withRequestedNames(ctx context.Context, tenant string, given certificate.Names, csr []byte) (certificate.Names, error) {
	app, err := s.applications.Owning(ctx, tenant, given, "")
	if app == nil {
		return given, err
	}
	request, _ := x509.ParseCertificateRequest(csr)
	if request == nil {
		return given, nil
	}

	more := given.Missing(certificate.OfCertificate(&x509.Certificate{DNSNames: request.DNSNames, IPAddresses: request.IPAddresses}))
	if !app.MayRequest(more, "") {
		return given, nil
	}
	given.DNS, given.IPs = slices.Concat(given.DNS, more.DNS), slices.Concat(given.IPs, more.IPs)
	return given, nil
}

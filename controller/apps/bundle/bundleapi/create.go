package bundleapi

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/apps/bundle/lifecycle"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The overlap after a leak is the time for one deployment.
const defaultOverlap, overlapAfterLeak = "7d", "1h"

// NewBundleBody asks for a bundle.
type NewBundleBody struct {
	Application string   `json:"application" minLength:"1" maxLength:"256" example:"orders"`
	Cluster     string   `json:"cluster" minLength:"1" maxLength:"256" example:"prod-eu"`
	ID          string   `json:"id,omitempty" maxLength:"63" doc:"last segment of its name; default: APPLICATION-CLUSTER"`
	Roles       []string `json:"roles,omitempty" maxItems:"16" doc:"database roles; default: the one named after the application. Others need bundle:grant"`
	Owner       string   `json:"owner,omitempty" maxLength:"256" doc:"the subject that answers for it in access reviews; default: an owner of the application, or else the caller"`
	Keyspace    string   `json:"keyspace,omitempty" maxLength:"48" doc:"the default keyspace of cqlsh and of direct connections"`
	Datacenter  string   `json:"datacenter,omitempty" maxLength:"128" doc:"the application's local data centre; default: the gateway's"`
	Gateway     string   `json:"gateway,omitempty" maxLength:"63" doc:"ID of a gateway of the cluster; default: the first that fits"`
	Validity    string   `json:"validity,omitempty" maxLength:"32" example:"30d" doc:"lifetime of each version; default: a year where CSM can end its access, else the template's"`
	Spare       bool     `json:"spare,omitempty" doc:"ignored; the csm of 1.2.0 sends it"`
	BundleOptions
}

// RenewBundleBody asks for a new version of a bundle.
type RenewBundleBody struct {
	Overlap string `json:"overlap,omitempty" maxLength:"32" example:"7d" doc:"how long older versions work after this one is downloaded; default: 7d"`
	Leaked  bool   `json:"leaked,omitempty" doc:"the older versions have leaked: they stop renewing, and their overlap starts now and defaults to 1h"`
	BundleOptions
}

func (b RenewBundleBody) overlap() string {
	if b.Leaked {
		return cmp.Or(b.Overlap, overlapAfterLeak)
	}
	return cmp.Or(b.Overlap, defaultOverlap)
}

// BundleOptions apply to one version.
type BundleOptions struct {
	CSR              string `json:"csr,omitempty" maxLength:"32768" doc:"a certificate request without names, in PEM; the file then holds no key"`
	AllowUnrevocable bool   `json:"allowUnrevocable,omitempty" doc:"accept a ring whose settings keep CSM from ending open sessions"`
	JMX              bool   `json:"jmx,omitempty" doc:"add a login to JMX, with full control of the nodes; needs bundle:grant. A renewal keeps it"`
}

func (o BundleOptions) order(ctx context.Context, name string, spec bundle.Spec) (order lifecycle.Order, err error) {
	order = lifecycle.Order{Name: name, Spec: spec, AllowUnrevocable: o.AllowUnrevocable, Actor: rest.Actor(ctx)}
	if order.JMX = o.JMX; o.JMX {
		if err := rest.Authorize(ctx, "bundle:grant", spec.Cluster); err != nil {
			return order, err
		}
	}
	if o.CSR != "" {
		order.CSR, err = certificate.FindRequest([]byte(o.CSR))
	}
	return order, err
}

func (s *api) create(ctx context.Context, in *struct {
	rest.TenantPath
	rest.Created
	Body NewBundleBody
}) (*rest.One[Bundle], error) {
	d, err := s.draftCreate(ctx, in.Tenant, in.Body)
	if err != nil {
		return nil, err
	}
	return s.make(ctx, d)
}

func (s *api) renew(ctx context.Context, in *struct {
	BundlePath
	rest.Created
	Body RenewBundleBody
}) (*rest.One[Bundle], error) {
	d, err := s.draftRenew(ctx, in.name(), in.Body)
	if err != nil {
		return nil, err
	}
	return s.make(ctx, d)
}

func (s *api) make(ctx context.Context, d *lifecycle.Draft) (*rest.One[Bundle], error) {
	if err := rest.Effect(s.bundles.Make(ctx, d)); err != nil {
		return nil, err
	}
	if state.OnlyTries(ctx) {
		out := viewOfSpec(d.Name, d.Spec)
		out.Login, out.JMX = d.Login, d.JMX
		out.warn(d.Warnings)
		return &rest.One[Bundle]{Body: out}, nil
	}
	return s.one(ctx, d.Name, d.Warnings...)
}

func (s *api) draftCreate(ctx context.Context, tenant string, b NewBundleBody) (*lifecycle.Draft, error) {
	spec, err := specOf(tenant, b, rest.PrincipalOf(ctx).Subject)
	if err != nil {
		return nil, err
	}
	app := resource.Last(spec.Application)
	reach, err := rest.ReachOf(ctx, "bundle:create")
	if err != nil {
		return nil, err
	}
	if !covers(reach, spec) {
		return nil, rest.Refusal(ctx, "bundle:create", spec.Application)
	}
	if !slices.Equal(spec.Roles, []string{app}) {
		if err := rest.Authorize(ctx, "bundle:grant", spec.Cluster); err != nil {
			return nil, err
		}
	}
	if b.Owner == "" {
		if spec.Owner, err = s.defaultOwner(ctx, spec.Application); err != nil {
			return nil, err
		}
	}
	id := cmp.Or(b.ID, app+"-"+resource.Last(spec.Cluster))
	if err := resource.CheckID("bundle", id); err != nil {
		return nil, err
	}
	o, err := b.order(ctx, bundle.Name(tenant, id), spec)
	if err != nil {
		return nil, err
	}
	return s.bundles.Check(ctx, o)
}

// defaultOwner returns the caller if it is among an application's owners or if there is none, and otherwise the first owner.
func (s *api) defaultOwner(ctx context.Context, application string) (string, error) {
	app, err := state.Read(ctx, s.bundles.Store, func(ctx context.Context, q state.Querier) (access.Application, error) {
		return access.ReadApplication(ctx, q, application)
	})
	who := rest.PrincipalOf(ctx)
	isCaller := func(owner string) bool { return owner == who.Subject || slices.Contains(who.Groups, owner) }
	if len(app.Owners) == 0 || slices.ContainsFunc(app.Owners, isCaller) {
		return who.Subject, err
	}
	return app.Owners[0], nil
}

func specOf(tenant string, b NewBundleBody, caller string) (spec bundle.Spec, err error) {
	app, cluster := resource.Last(b.Application), resource.Last(b.Cluster)
	spec = bundle.Spec{Application: access.ApplicationName(tenant, app), Cluster: resource.Cluster(tenant, cluster),
		Owner: cmp.Or(b.Owner, caller), Roles: slices.Compact(slices.Sorted(slices.Values(b.Roles))), Keyspace: b.Keyspace,
		Datacenter: b.Datacenter, Gateway: b.Gateway}
	if b.Application != app && b.Application != spec.Application || b.Cluster != cluster && b.Cluster != spec.Cluster {
		return spec, fault.New(fault.Refused, "wrong-tenant", "the application and the cluster must belong to the tenant %s", tenant).
			Do("name them by their IDs")
	}
	if len(spec.Roles) == 0 {
		spec.Roles = []string{app}
	}
	if _, err := rbac.ParseSubject(spec.Owner); err != nil {
		return spec, err
	}
	spec.Validity, err = rest.Span("validity", b.Validity)
	return spec, err
}

func (s *api) draftRenew(ctx context.Context, name string, body RenewBundleBody) (*lifecycle.Draft, error) {
	b, err := s.latest(ctx, "bundle:renew", name)
	if err == nil && b.IsOfNode() {
		err = fault.New(fault.Refused, "bundle-of-node", "the agent of %s renews this bundle", resource.Last(b.Owner)).
			Do("to replace its files now, run `csm bundle revoke %s`", resource.Last(name))
	}
	if err == nil {
		err = cmp.Or(b.CheckRenew(), s.checkApplication(ctx, b))
	}
	if err != nil {
		return nil, err
	}
	o, err := body.order(ctx, name, b.Spec)
	if err != nil {
		return nil, err
	}
	o.Renew, o.AllowUnrevocable = true, o.AllowUnrevocable || b.Current().Unrevocable != ""
	if !o.JMX {
		if o.JMX, err = s.bundles.HasJMX(ctx, b); err != nil {
			return nil, err
		}
	}
	o.Leaked = body.Leaked
	if o.Overlap, err = rest.Span("overlap", body.overlap()); err != nil {
		return nil, err
	}
	return s.bundles.Check(ctx, o)
}

func (s *api) describeCreate(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	d, err := s.draftCreate(ctx, c.Tenant, rest.BodyOf[NewBundleBody](c))
	if err == nil {
		describeDraft(d, p)
	}
	return err
}

func (s *api) describeRenew(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	body := rest.BodyOf[RenewBundleBody](c)
	d, err := s.draftRenew(ctx, c.Name, body)
	if err != nil {
		return err
	}

	describeDraft(d, p)
	if body.Leaked {
		return s.describeLeak(ctx, c.Name, body.overlap(), p)
	}
	p.Add("older versions end %s after the new one is downloaded", body.overlap())
	return nil
}

func describeDraft(d *lifecycle.Draft, p *plan.Plan) {
	p.Name, p.Template = d.Name, d.Template
	p.Version = fmt.Sprintf("%q", slices.Concat([]string{d.Spec.Application, d.Spec.Cluster}, d.Spec.Roles, d.Contents))
	p.Add("%s gets access to %s with the database roles %s", resource.Last(d.Spec.Application), resource.Last(d.Spec.Cluster),
		strings.Join(d.Spec.Roles, ", "))
	p.Add("login: %s", d.Login)
	if d.JMX {
		p.Add("it can log in to JMX, which gives full control of the nodes")
		p.Version += " jmx"
	}
	p.Add("owner: %s", d.Spec.Owner)
	p.Effects = append(p.Effects, d.Contents...)
	for _, w := range d.Warnings {
		p.Add("warning: %s", w)
	}
}

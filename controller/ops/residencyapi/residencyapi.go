// Package residencyapi binds tenants to regions over REST, and reports what a binding protects.
package residencyapi

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access/residency"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/routing"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type api struct {
	*rest.API
	env     feature.Env
	keyring *keyring.Keyring
	router  *routing.Router
}

// Feature returns the routes, conditions and metrics of residency.
func Feature(env feature.Env, keys *keyring.Keyring, router *routing.Router) feature.Feature {
	s := &api{env: env, keyring: keys, router: router}
	return feature.Feature{
		// The permission is needed on the whole system, so that a tenant's own administrator cannot remove a binding.
		Permissions: rest.Permissions{"tenant:bind": rest.AdministratorOnly},
		Routes:      s.routes,
		Conditions:  s.conditions,
		Metrics:     []feature.Metrics{s.metrics()},
	}
}

// Residency says where a tenant's data can be read.
type Residency struct {
	Name    string    `json:"name" example:"tenants/acme/residency"`
	Regions []string  `json:"regions" doc:"empty if the tenant is not bound: then every controller can read all its data"`
	Since   time.Time `json:"since,omitzero" doc:"when the regions last changed"`
	Holders []Holder  `json:"holders" doc:"controllers in the regions that have the tenant's keys"`
	Pending []string  `json:"pending" doc:"what the holders have yet to do"`

	ExposedIssuers       []residency.ExposedIssuer `json:"exposedIssuers" doc:"active CAs whose keys controllers outside could open before the binding"`
	ReadableCertificates int64                     `json:"readableCertificates" doc:"application certificates in the state that every controller can read"`

	Protected []residency.Data `json:"protected" doc:"what only the holders of a bound tenant can read"`
	Readable  []residency.Data `json:"readable" doc:"what every controller holds in readable form, even of a bound tenant"`
}

// Holder is a controller that can open a bound tenant's keys.
type Holder struct {
	Controller string `json:"controller" example:"csm1"`
	Ready      bool   `json:"ready" doc:"it answers, is unsealed and follows a leader"`
}

// TenantBinding is the request to change a tenant's regions.
type TenantBinding struct {
	Regions []string `json:"regions" maxItems:"16" doc:"all regions of the tenant; empty to remove the binding"`
	Reason  string   `json:"reason" minLength:"1" maxLength:"1024" example:"contract requires the EU"`
}

// TenantKeyRecovery is TenantBinding for a tenant whose holders are lost.
type TenantKeyRecovery struct {
	TenantBinding
	RecoveryShare string `json:"recoveryShare" minLength:"1" maxLength:"4096" example:"csm-recovery-1:AAAA" doc:"the line in the file of the recovery share; it is not stored"`
}

func (s *api) routes(a *rest.API) {
	s.API = a
	operation := func(id, method, suffix, summary string) huma.Operation {
		return huma.Operation{OperationID: id, Method: method, Path: "/v1/tenants/{tenant}" + suffix, Tags: []string{"tenants"}, Summary: summary}
	}
	rest.Handle(a, operation("getResidency", http.MethodGet, "/residency", "Show a tenant's regions, and what is readable outside them"),
		"tenant:get", func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.Read
		}) (*rest.Body[Residency], error) {
			return s.get(ctx, in.Tenant)
		})
	rest.Handle(a, operation("bindTenant", http.MethodPost, ":bind", "Bind a tenant to regions, change them, or remove the binding"),
		"tenant:bind", func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.Created
			Body TenantBinding
		}) (*rest.Body[Residency], error) {
			return s.bind(ctx, in.Tenant, in.Body, s.keyring.Bind)
		})
	rest.Handle(a, operation("recoverTenantKeys", http.MethodPost, routing.RecoverVerb,
		"Bind a tenant whose controllers are lost, with the recovery share; send it to a controller in the new regions"),
		"tenant:bind", func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.Created
			Body TenantKeyRecovery
		}) (*rest.Body[Residency], error) {
			share := keyring.NewSecret([]byte(in.Body.RecoveryShare))
			defer share.Zero()
			return s.bind(ctx, in.Tenant, in.Body.TenantBinding, func(ctx context.Context, tenant string, regions []string, actor, reason string) error {
				return s.keyring.BindWithShare(ctx, share, tenant, regions, actor, reason)
			})
		})
	a.Dangerous(rest.Danger{Describe: func(ctx context.Context, c *rest.Call, p *plan.Plan) error {
		return s.describe(ctx, c.Tenant, rest.BodyOf[TenantBinding](c).Regions, p)
	}}, "bindTenant")
	a.Dangerous(rest.Danger{Verb: "bind", Effects: []string{"this controller opens the tenant's keys with the recovery share"},
		Describe: func(ctx context.Context, c *rest.Call, p *plan.Plan) error {
			return s.describe(ctx, c.Tenant, rest.BodyOf[TenantKeyRecovery](c).Regions, p)
		}}, "recoverTenantKeys")
}

type binder func(ctx context.Context, tenant string, regions []string, actor, reason string) error

func (s *api) bind(ctx context.Context, tenant string, to TenantBinding, bind binder) (*rest.Body[Residency], error) {
	if err := rest.Authorize(ctx, "tenant:bind", rest.SystemScope); err != nil {
		return nil, err
	}
	c, err := s.changeOf(ctx, tenant, to.Regions)
	switch {
	case err != nil:
		return nil, err
	case len(c.before.Regions)+len(c.after.Regions) == 0:
		return s.get(ctx, tenant)
	case len(c.inside) > 0 && len(s.ready(keyring.Binding{Holders: c.inside})) == 0:
		return nil, fault.New(fault.Unavailable, "regions-down", "no controller in %s is ready, so tenant %s would stop working",
			list(c.after.Regions), tenant).Do("start or unseal %s first", list(c.inside))
	}
	if err = bind(ctx, tenant, to.Regions, rest.Actor(ctx), to.Reason); err == nil {
		_, err = s.keyring.AwaitSettled(ctx, tenant)
	}
	if err := rest.Effect(err); err != nil {
		return nil, err
	}
	return s.get(ctx, tenant)
}

func (s *api) ready(b keyring.Binding) []string {
	return s.router.Ready(b)
}

func (s *api) get(ctx context.Context, tenant string) (*rest.Body[Residency], error) {
	if tenant == "-" {
		return nil, fault.New(fault.Invalid, "bad-name", "residency is shown for one tenant").Do("name the tenant")
	}
	out := Residency{Name: resource.Tenant(tenant) + "/residency", Regions: []string{}, Holders: []Holder{}, Pending: []string{},
		ExposedIssuers: []residency.ExposedIssuer{}}
	out.Protected, out.Readable = residency.Catalog(s.env.Store.Modules())
	err := s.env.Store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		if out.ReadableCertificates, err = ledger.CountReadable(ctx, q, tenant); err != nil {
			return err
		}
		b, err := keyring.BindingOf(ctx, q, tenant)
		if err != nil || b == nil {
			return err
		}
		out.Regions, out.Since, out.Pending = append(out.Regions, b.Regions...), b.Since, append(out.Pending, pending(*b)...)
		ready := s.ready(*b)
		for _, name := range b.Holders {
			out.Holders = append(out.Holders, Holder{name, slices.Contains(ready, name)})
		}
		if b.Narrowed.IsZero() || b.Shredded {
			return nil
		}
		exposed, err := residency.ExposedIssuers(ctx, q, tenant, b.Narrowed)
		out.ExposedIssuers = append(out.ExposedIssuers, exposed...)
		return err
	})
	return &rest.Body[Residency]{Body: out}, err
}

// pending describes what the holders have yet to do.
func pending(b keyring.Binding) (steps []string) {
	if b.Shredded {
		return nil
	}
	if len(b.Waiting) > 0 {
		steps = append(steps, "give the keys to "+list(b.Waiting))
	}
	if len(b.Strays) > 0 {
		steps = append(steps, "take the keys from "+list(b.Strays)+", which moved to another region")
	}
	if b.Active == "" || b.StaleKeys > 0 {
		steps = append(steps, "encrypt the keys of the CAs with a new data key")
	}
	return steps
}

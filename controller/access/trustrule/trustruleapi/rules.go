package trustruleapi

import (
	"cmp"
	"context"
	"encoding/json"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/accessapi"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/access/trustrule"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/stored/storedapi"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// TrustRuleBody says which ID tokens a rule accepts.
type TrustRuleBody struct {
	Issuer   string              `json:"issuer" minLength:"1" maxLength:"512" example:"https://token.actions.githubusercontent.com" doc:"the claim iss"`
	Audience string              `json:"audience" minLength:"1" maxLength:"256" example:"csm" doc:"a value of the claim aud"`
	Claims   map[string][]string `json:"claims" example:"{\"repository\":[\"acme/orders\"]}" doc:"every claim must have one of its values; * matches any text, and / in a name steps into an object"`
	TTL      string              `json:"ttl,omitempty" maxLength:"20" example:"15m" doc:"lifetime of an access token; default 15m, at most 12h"`
	JWKS     string              `json:"jwks,omitempty" maxLength:"32768" doc:"the issuer's keys as JSON; without it, controllers fetch them by discovery"`
	CA       string              `json:"ca,omitempty" maxLength:"16384" doc:"roots of the issuer's HTTPS certificate in PEM; default: those of the controller's machine"`
}

// NewTrustRule is a request to create a rule.
type NewTrustRule struct {
	ID string `json:"id" maxLength:"63" example:"deploy"`
	TrustRuleBody
	Role    string `json:"role,omitempty" maxLength:"256" example:"developer" doc:"a role to grant to the rule; role bindings can add more"`
	Cluster string `json:"cluster,omitempty" maxLength:"63" example:"prod-eu" doc:"grant the role on this cluster, not on the tenant"`
}

// TrustRule lets the holders of matching ID tokens log in as one subject.
type TrustRule struct {
	Name string `json:"name" example:"tenants/default/trustRules/deploy"`
	TrustRuleBody
	Subject    string          `json:"subject" example:"trustrule:default/deploy" doc:"names the rule in role bindings, groups and applications"`
	Roles      []TrustRuleRole `json:"roles" doc:"its roles in its own tenant and on the system"`
	ETag       string          `json:"etag"`
	CreateTime time.Time       `json:"createTime"`
	UpdateTime time.Time       `json:"updateTime"`
	ExpireTime time.Time       `json:"expireTime,omitzero" doc:"set if an API key or a pipeline saved the rule, which ends with that credential"`
}

// TrustRuleRole is a role that a rule has in a scope.
type TrustRuleRole struct {
	Role  string `json:"role" example:"developer"`
	Scope string `json:"scope" example:"tenants/default"`
}

func (s *api) ruleRoutes() {
	c := &storedapi.Collection[trustrule.Rule, TrustRule]{API: s.API, Store: s.env.Store, Kind: trustrule.Kind, Parent: storedapi.Tenant,
		Singular: "trustRule", Example: "deploy", Tag: "trustRules", View: s.view}
	c.Serve("List trust rules", "Get a trust rule")
	storedapi.Create(c, storedapi.Op{Summary: "Create a trust rule"}, s.create)
	storedapi.Update(c, storedapi.Op{Summary: "Replace what a trust rule accepts, and end its access tokens",
		Description: "The caller must hold every permission of the rule."}, s.update)
	s.plans()
	storedapi.Delete(c, storedapi.Op{Summary: "Delete a trust rule",
		Danger: &rest.Danger{Effects: []string{"its access tokens stop working", "it loses its roles, groups and applications"}}},
		func(ctx context.Context, name string) error {
			return storedapi.Propose(ctx, s.env.Log, name, &clusterv1.DeleteTrustRule{Name: name})
		})
}

func (s *api) rightsOfRule(ctx context.Context, name string) (*rbac.Rights, error) {
	return s.authorizer.RightsOf(ctx, &rest.Principal{Subject: trustrule.Subject(name)})
}

func (s *api) view(ctx context.Context, r trustrule.Rule) (TrustRule, error) {
	out := TrustRule{Name: r.Name, Subject: trustrule.Subject(r.Name), Roles: []TrustRuleRole{}, ETag: rest.Etag(r.Revision),
		TrustRuleBody: TrustRuleBody{r.Issuer, r.Audience, r.Claims, r.TTL.String(), r.JWKS, r.CA},
		CreateTime:    r.CreateTime, UpdateTime: r.UpdateTime, ExpireTime: r.Expires}
	rights, err := s.rightsOfRule(ctx, r.Name)
	if err != nil {
		return out, err
	}
	for _, b := range rights.Bindings {
		if b.Scope == rest.SystemScope || rest.Contains(resource.Parent(r.Name), b.Scope) {
			out.Roles = append(out.Roles, TrustRuleRole{b.Role, b.Scope})
		}
	}
	return out, nil
}

func (s *api) create(ctx context.Context, name string, b NewTrustRule) error {
	c := &clusterv1.SetTrustRule{Name: name}
	if err := s.addRole(ctx, c, resource.Segment(name, "tenants"), b); err != nil {
		return err
	}

	spec, err := s.specOf(ctx, b.TrustRuleBody)
	if err != nil {
		return err
	}
	return s.set(ctx, c, trustrule.Spec{}, spec)
}

// addRole puts the requested role into the command, if the caller could also grant it by a role binding.
func (s *api) addRole(ctx context.Context, c *clusterv1.SetTrustRule, tenant string, b NewTrustRule) error {
	if b.Role == "" && b.Cluster != "" {
		return fault.New(fault.Invalid, "bad-scope", "the request names a cluster but no role").Do("add the role")
	} else if b.Role == "" {
		return nil
	}
	c.Scope = resource.Tenant(tenant)
	if b.Cluster != "" {
		c.Scope = resource.Cluster(tenant, b.Cluster)
		if err := cmp.Or(rbac.CheckScope(c.Scope), s.Exists(ctx, tenant, []string{c.Scope})); err != nil {
			return err
		}
	}
	rights, err := s.authorizer.RightsOf(ctx, rest.PrincipalOf(ctx))
	if err != nil {
		return err
	}
	role, err := accessapi.FindRole(rights.Policy, c.Scope, b.Role)
	if err != nil {
		return err
	}
	if len(role.OwnerPermissions) > 0 && b.Cluster != "" {
		return fault.New(fault.Invalid, "bad-scope", "the role %s is for applications, which belong to a tenant", b.Role).
			Do("leave the cluster out")
	}
	c.Role = role.Name
	return cmp.Or(rest.Authorize(ctx, "roleBinding:create", c.Scope), rights.MayPassOn(role, c.Scope))
}

func (s *api) update(ctx context.Context, old trustrule.Rule, b TrustRuleBody) error {
	spec, err := s.specOf(ctx, b)
	if err != nil {
		return err
	}

	// A narrower rule admits no one new, so its roles elsewhere do not stand in the way. Its expiry then stays.
	if err := s.checkHoldsRightsOf(ctx, old.Name); fault.Is(err, fault.Refused) && spec.Narrows(old.Spec) {
		spec.Expires = old.Expires
	} else if err != nil {
		return err
	}

	return s.set(ctx, &clusterv1.SetTrustRule{Name: old.Name, Revision: old.Revision}, old.Spec, spec)
}

// checkHoldsRightsOf keeps a caller from gaining a rule's rights by pointing it at an issuer of their own.
func (s *api) checkHoldsRightsOf(ctx context.Context, name string) error {
	own, err := s.authorizer.RightsOf(ctx, rest.PrincipalOf(ctx))
	if err != nil {
		return err
	}
	return own.MayActAs(&rest.Principal{Subject: trustrule.Subject(name)})
}

// specOf returns the rule that a request describes, and checks it.
func (s *api) specOf(ctx context.Context, b TrustRuleBody) (trustrule.Spec, error) {
	ttl, err := rest.Span("ttl", b.TTL)
	spec := trustrule.Spec{Issuer: b.Issuer, Audience: b.Audience, Claims: b.Claims, TTL: cmp.Or(ttl, trustrule.DefaultTTL),
		JWKS: b.JWKS, CA: b.CA, Expires: s.logins.CapExpiry(ctx, time.Time{})}
	return spec, cmp.Or(rest.RefuseLimited(ctx), err, spec.Check())
}

func (s *api) set(ctx context.Context, c *clusterv1.SetTrustRule, old, spec trustrule.Spec) (err error) {
	if to := spec.ConnectsTo(); to.URL != "" && to != old.ConnectsTo() {
		if err := rest.Authorize(ctx, discover, rest.SystemScope); fault.Is(err, fault.Refused) {
			return fault.New(fault.Refused, "not-allowed", "only an administrator of the system can make controllers connect to %s",
				to.URL).Do("ask one to set the rule, or store the issuer's keys in it with --jwks")
		} else if err != nil {
			return err
		}
	}

	if c.Spec, err = json.Marshal(spec); err != nil {
		return err
	}
	return storedapi.Propose(ctx, s.env.Log, c.Name, c)
}

package accessapi

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// AccessCheck asks for one permission on one resource.
type AccessCheck struct {
	Permission string `json:"permission" maxLength:"128" example:"node:renew"`
	Name       string `json:"name" minLength:"1" maxLength:"512" example:"tenants/default/clusters/prod-eu" doc:"full name of a resource, a collection or a scope"`
}

// AccessChecks is the body of canI.
type AccessChecks struct {
	Checks []AccessCheck `json:"checks" minItems:"1" maxItems:"100" example:"[{\"permission\":\"node:renew\",\"name\":\"tenants/default/clusters/prod-eu\"}]"`
}

// AccessResult answers an AccessCheck.
type AccessResult struct {
	Allowed bool     `json:"allowed"`
	Within  []string `json:"within,omitempty" doc:"if not allowed: the scopes of the same tenant or cluster in which the permission holds"`
}

// AccessResults holds one result for each check, in order.
type AccessResults struct {
	Results []AccessResult `json:"results"`
}

// ExplainAccessBody asks why a permission holds or not.
type ExplainAccessBody struct {
	AccessCheck
	Subject string   `json:"subject,omitempty" maxLength:"512" doc:"another subject than the caller; needs roleBinding:list on the resource"`
	Groups  []string `json:"groups,omitempty" maxItems:"2000" doc:"with subject: groups to assume besides those that its directory reported last"`
}

// AccessExplanation gives the reasons for a decision.
type AccessExplanation struct {
	AccessResult
	Subject  string           `json:"subject"`
	Blocked  string           `json:"blocked,omitempty" doc:"why the subject cannot act at all, whatever its bindings"`
	Bindings []BindingVerdict `json:"bindings" doc:"what each binding of the subject and its groups contributes"`
	Roles    []string         `json:"roles" doc:"the built-in roles that have the permission"`
}

// BindingVerdict is what one binding contributes to a decision.
type BindingVerdict struct {
	rbac.Binding
	Allows bool   `json:"allows"`
	Reason string `json:"reason" example:"the resource is outside the scope"`
}

func (s *api) checks() {
	rest.Handle(s.API, rest.WorksWithoutQuorum(huma.Operation{OperationID: "canI", Method: http.MethodPost, Path: "/v1/whoami:canI", Tags: tags,
		Summary: "Check permissions of the caller", Description: "Changes nothing and records nothing."}), rest.Authenticated,
		func(ctx context.Context, in *struct{ Body AccessChecks }) (*rest.Body[AccessResults], error) {
			rights, err := s.rights(ctx)
			if err != nil {
				return nil, err
			}
			out := &rest.Body[AccessResults]{}
			for _, c := range in.Body.Checks {
				result, err := s.check(ctx, rights, c)
				if err != nil {
					return nil, err
				}
				out.Body.Results = append(out.Body.Results, result)
			}
			return out, nil
		})
	rest.Handle(s.API, rest.WorksWithoutQuorum(huma.Operation{OperationID: "explainAccess", Method: http.MethodPost, Path: "/v1/whoami:explain",
		Tags: tags, Summary: "Explain why a permission holds or not"}), rest.Authenticated, s.explain)
}

func (s *api) check(ctx context.Context, rights *rbac.Rights, c AccessCheck) (AccessResult, error) {
	if _, declared := s.Catalogue()[c.Permission]; !declared {
		return AccessResult{}, rbac.UnknownPermission(c.Permission, s.authorizer.Permissions())
	}
	if root, _, _ := strings.Cut(c.Name, "/"); root != "tenants" && root != rest.SystemScope {
		return AccessResult{}, fault.New(fault.Invalid, "bad-name", "%.200q is not a full resource name", c.Name).
			Do("begin with tenants/ or system")
	}
	reach := rights.Reach(c.Permission)
	result := AccessResult{Allowed: s.InReach(ctx, reach, c.Name)}
	for _, scope := range reach {
		if !result.Allowed && (rest.Reach{scope}).Touches(c.Name) {
			result.Within = append(result.Within, scope)
		}
	}
	return result, nil
}

func (s *api) explain(ctx context.Context, in *struct{ Body ExplainAccessBody }) (*rest.Body[AccessExplanation], error) {
	b := in.Body
	who, blocked, visible, err := s.explained(ctx, b)
	if err != nil {
		return nil, err
	}
	rights, err := s.authorizer.RightsOf(ctx, who)
	if err != nil {
		return nil, err
	}
	out := AccessExplanation{Subject: who.Subject, Blocked: blocked, Bindings: []BindingVerdict{}, Roles: []string{}}
	if out.AccessResult, err = s.check(ctx, rights, b.AccessCheck); err != nil {
		return nil, err
	}
	if blocked != "" {
		out.AccessResult = AccessResult{}
	}
	out.Within = slices.DeleteFunc(out.Within, func(scope string) bool { return !visible.Covers(scope) })
	for _, v := range rights.Explain(b.Permission, func(r rest.Reach) bool { return s.InReach(ctx, r, b.Name) }) {
		if v.Allows || visible.Covers(v.Scope) {
			if blocked != "" {
				v.Allows, v.Reason = false, "the subject cannot log in"
			}
			out.Bindings = append(out.Bindings, BindingVerdict(v))
		}
	}
	for _, name := range rbac.BuiltInNames() {
		if role, _ := rights.Policy.Role(name); role.Has(b.Permission) {
			out.Roles = append(out.Roles, name)
		}
	}
	return &rest.Body[AccessExplanation]{Body: out}, nil
}

// explained returns the principal that a request asks about, and the scopes in which the caller may see its bindings.
func (s *api) explained(ctx context.Context, b ExplainAccessBody) (who *rest.Principal, blocked string, visible rest.Reach, err error) {
	if b.Subject == "" && len(b.Groups) == 0 {
		return rest.PrincipalOf(ctx), "", rest.Reach{rest.SystemScope}, nil
	}
	if err := rest.Authorize(ctx, "roleBinding:list", b.Name); err != nil {
		return nil, "", nil, err
	}
	b.Subject, b.Groups = canonical(b.Subject), canonicalAll(b.Groups)
	if err := s.checkSubjects(ctx, append([]string{b.Subject}, b.Groups...)...); err != nil {
		return nil, "", nil, err
	}
	if who, blocked, err = s.resolve(ctx, b.Subject); err != nil {
		return nil, "", nil, err
	}
	who.Groups = slices.Compact(slices.Sorted(slices.Values(append(who.Groups, b.Groups...))))
	visible, err = rest.ReachOf(ctx, "roleBinding:list")
	return who, blocked, visible, err
}

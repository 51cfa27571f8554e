package access

import (
	"context"
	"maps"
	"slices"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Authorizer decides from the current state. It keeps the whole policy in memory, so a decision needs no query.
type Authorizer struct {
	read      Reader
	clock     clockwork.Clock
	catalogue rest.Permissions
	policy    cache[*rbac.Policy]
}

// NewAuthorizer returns an Authorizer. The catalogue must be complete before the first decision.
func NewAuthorizer(read Reader, clock clockwork.Clock, catalogue rest.Permissions) *Authorizer {
	a := &Authorizer{read: read, clock: clock, catalogue: catalogue}
	a.policy.read, a.policy.load = read, a.loadPolicy
	a.policy.outdated = func(p *rbac.Policy) bool { return p.Outdated(clock.Now()) }
	return a
}

func (a *Authorizer) loadPolicy(ctx context.Context, q state.Querier) (*rbac.Policy, error) {
	facts := rbac.Facts{Roles: rbac.BuiltInRoles(a.catalogue), Owners: map[string][]string{}, Members: map[string][]string{}}
	roles, err := CustomRoles(ctx, q)
	if err != nil {
		return nil, err
	}
	for _, r := range roles {
		// A later release may have dropped a permission. No one could hold it, so no one could grant the role.
		undeclared := func(p string) bool { _, ok := a.catalogue[p]; return !ok }
		r.Permissions = slices.DeleteFunc(r.Permissions, undeclared)
		r.OwnerPermissions = slices.DeleteFunc(r.OwnerPermissions, undeclared)
		facts.Roles = append(facts.Roles, r.Role)
	}
	bindings, err := Bindings(ctx, q)
	if err != nil {
		return nil, err
	}
	for _, b := range bindings {
		if !b.Inactive && !b.Expired(a.clock.Now()) {
			facts.Bindings = append(facts.Bindings, b.Binding)
		}
	}
	groups, err := Groups(ctx, q)
	if err != nil {
		return nil, err
	}
	for _, g := range groups {
		facts.Members[g.Subject()] = g.Members
	}
	applications, err := ApplicationsIn(ctx, q, rest.SystemScope)
	for _, app := range applications {
		facts.Owners[app.Name] = app.Owners
	}
	return rbac.NewPolicy(facts), err
}

// Permissions lists the declared permissions, sorted.
func (a *Authorizer) Permissions() []string { return slices.Sorted(maps.Keys(a.catalogue)) }

// RightsOf returns what a principal may do now.
func (a *Authorizer) RightsOf(ctx context.Context, who *rest.Principal) (*rbac.Rights, error) {
	policy, err := a.policy.get(ctx)
	if err != nil {
		return nil, err
	}
	if who.Stored {
		if who, err = a.present(ctx, who); err != nil {
			return nil, err
		}
	}
	rights, _ := who.Resolved.Load().(*rbac.Rights)
	if rights == nil || rights.Policy != policy {
		rights = policy.RightsOf(who)
		who.Resolved.Store(rights)
	}
	return rights, nil
}

// Reach implements rest.Authorizer.
func (a *Authorizer) Reach(ctx context.Context, who *rest.Principal, permission string) (rest.Reach, error) {
	if _, ok := a.catalogue[permission]; !ok {
		return nil, fault.New(fault.Internal, "bad-permission", "no feature declares the permission %q", permission)
	}
	rights, err := a.RightsOf(ctx, who)
	if err != nil {
		return nil, err
	}
	return rights.Reach(permission), nil
}

// Refusal implements rest.Authorizer. Its text depends only on the caller and the request, never on the resource.
func (a *Authorizer) Refusal(ctx context.Context, who *rest.Principal, permission, name string) error {
	refusal := fault.New(fault.Refused, "not-allowed", "%s lacks the permission %s on %.300s", who.Subject, permission, name)
	rights, err := a.RightsOf(ctx, who)
	if err != nil {
		return err
	}
	if len(rights.Bindings) == 0 {
		return refusal.Do("you have no role; ask an administrator to run `csm access grant ROLE %s`", who.Subject)
	}
	if reach := rights.Reach(permission); len(reach) > 0 {
		return refusal.Do("you have it on %s; `csm access explain %s %.300s` shows why not here", reach[0], permission, name)
	}
	return refusal.Do("ask an administrator for a role that has it; `csm access explain %s %.300s` lists them", permission,
		name)
}

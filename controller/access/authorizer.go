package access

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Authorizer decides from the current state. It keeps the whole policy in memory, so a decision needs no query.
type Authorizer struct {
	read      Reader
	clock     clockwork.Clock
	catalogue rest.Permissions
	policy    watched.Value[loadedPolicy]
	bindings  watched.Value[[]Binding]
	// alterations counts the changes that are more than an addition.
	alterations func() *state.Watch
}

type loadedPolicy struct {
	*rbac.Policy
	// newest is the latest create_time that it has seen, up to the state's clock. A step of that clock counts as an alteration.
	newest int64
	// alterations is how many of them it includes.
	alterations uint64
}

// NewAuthorizer returns an Authorizer. The catalogue must be complete before the first decision.
func NewAuthorizer(read Reader, clock clockwork.Clock, catalogue rest.Permissions) *Authorizer {
	a := &Authorizer{read: read, clock: clock, catalogue: catalogue}
	a.policy.IsStale = a.isStale
	a.alterations = sync.OnceValue(func() *state.Watch { return read.Watch(accessAltered, resource.Admin("")) })
	return a
}

// BindingsByName returns all bindings in the order of their names. The caller must not change the list.
// A name is a hash, so no query can read one page in that order.
func (a *Authorizer) BindingsByName(ctx context.Context) ([]Binding, error) {
	return a.bindings.Get(a.read, accessChanges, func([]Binding) ([]Binding, error) {
		return state.Read(ctx, a.read, bindingsByName)
	})
}

func bindingsByName(ctx context.Context, q state.Querier) ([]Binding, error) {
	all, err := Bindings(ctx, q)
	return rest.ByName(all, func(b Binding) string { return b.Name }), err
}

// isStale reports whether a policy is wrong in more than that it lacks additions.
func (a *Authorizer) isStale(p loadedPolicy) bool {
	return p.Policy == nil || p.alterations != a.alterations().Version() || p.Outdated(a.clock.Now())
}

// currentPolicy reads only the additions, if there was no other change.
func (a *Authorizer) currentPolicy(ctx context.Context) (loadedPolicy, error) {
	return a.policy.Get(a.read, accessChanges, func(old loadedPolicy) (loadedPolicy, error) {
		alterations := a.alterations().Version() // before the read, so that no change is missed

		next, err := state.Read(ctx, a.read, func(ctx context.Context, q state.Querier) (loadedPolicy, error) {
			if a.isStale(old) {
				return a.loadPolicy(ctx, q)
			}

			extended, err := a.extendPolicy(ctx, q, old)
			if err == nil && a.isStale(old) { // a new binding must not meet a role as it was before
				return a.loadPolicy(ctx, q)
			}
			return extended, err
		})

		next.alterations = alterations
		return next, err
	})
}

func (a *Authorizer) loadPolicy(ctx context.Context, q state.Querier) (none loadedPolicy, _ error) {
	facts := rbac.Facts{Roles: rbac.BuiltInRoles(a.catalogue), Members: map[string][]string{}}
	roles, err := CustomRoles(ctx, q)
	if err != nil {
		return none, err
	}
	for _, r := range roles {
		// A later release may have dropped a permission. No one could hold it, so no one could grant the role.
		undeclared := func(p string) bool { _, ok := a.catalogue[p]; return !ok }
		r.Permissions = slices.DeleteFunc(r.Permissions, undeclared)
		r.OwnerPermissions = slices.DeleteFunc(r.OwnerPermissions, undeclared)
		facts.Roles = append(facts.Roles, r.Role)
	}
	groups, err := Groups(ctx, q)
	if err != nil {
		return none, err
	}
	for _, g := range groups {
		facts.Members[g.Subject()] = g.Members
	}
	newest, err := a.readGrants(ctx, q, 0, &facts)
	return loadedPolicy{Policy: rbac.NewPolicy(facts), newest: newest}, err
}

func (a *Authorizer) extendPolicy(ctx context.Context, q state.Querier, old loadedPolicy) (loadedPolicy, error) {
	var added rbac.Facts
	newest, err := a.readGrants(ctx, q, old.newest, &added)
	return loadedPolicy{Policy: old.With(added), newest: newest}, err
}

// readGrants fills in the bindings and the owners of applications that were created at or after a time, in Unix milliseconds.
func (a *Authorizer) readGrants(ctx context.Context, q state.Querier, since int64, facts *rbac.Facts) (newest int64, _ error) {
	bindings, err := selectBindings(ctx, q, `create_time >= ?`, since)
	if err != nil {
		return 0, err
	}
	for _, b := range bindings {
		newest = max(newest, b.CreateTime.UnixMilli())
		if !b.Inactive && !b.Expired(a.clock.Now()) {
			facts.Bindings = append(facts.Bindings, b.Binding)
		}
	}

	facts.Owners = map[string][]string{}
	applications, err := selectApplications(ctx, q, `WHERE create_time >= ?`, since)
	for _, app := range applications {
		newest = max(newest, app.CreateTime.UnixMilli())
		facts.Owners[app.Name] = app.Owners
	}
	if err != nil {
		return 0, err
	}

	now, err := state.ReadClock(ctx, q)
	return min(newest, now.UnixMilli()), err
}

// Permissions lists the declared permissions, sorted.
func (a *Authorizer) Permissions() []string { return slices.Sorted(maps.Keys(a.catalogue)) }

// RightsOf returns what a principal may do now.
func (a *Authorizer) RightsOf(ctx context.Context, who *rest.Principal) (*rbac.Rights, error) {
	policy, err := a.currentPolicy(ctx)
	if err != nil {
		return nil, err
	}
	if who.Stored {
		if who, err = a.present(ctx, who); err != nil {
			return nil, err
		}
	}
	rights, _ := who.Resolved.Load().(*rbac.Rights)
	if rights == nil || rights.Policy != policy.Policy {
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

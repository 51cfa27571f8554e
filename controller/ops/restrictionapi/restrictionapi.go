// Package restrictionapi applies the levels of package restriction to the routes of all features.
package restrictionapi

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/restriction"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// officer is the permission that puts a caller's freezes and suspensions above those of operators.
const officer = "restriction:override"

// effect is what an operation does to restrictions.
type effect struct {
	// ends lists the kinds that it lifts or replaces on its resource.
	ends []restriction.Kind
	// below is set if it also ends them on everything in its resource.
	below bool
	// scopeOnly is set if its permission already belongs to officers, so that a custom role with it is their equal.
	scopeOnly bool
}

var (
	setsFreeze = effect{ends: []restriction.Kind{restriction.Freeze}}
	deletes    = effect{ends: []restriction.Kind{restriction.Freeze, restriction.Suspension}, below: true}
	// Apply alone decides for these.
	needsLevel = effect{}
)

var effects = map[string]effect{
	"freezeSystem": setsFreeze, "freezeTenant": setsFreeze, "freezeCluster": setsFreeze, "freezeNode": setsFreeze,
	"unfreezeSystem": setsFreeze, "unfreezeTenant": setsFreeze, "unfreezeCluster": setsFreeze, "unfreezeNode": setsFreeze,

	"suspendNode": needsLevel, "resumeNode": needsLevel,
	"rejoinNode": needsLevel, "replaceNode": needsLevel, "createJoinToken": needsLevel,

	"removeNode": deletes, "forgetNode": deletes, "releaseCluster": deletes, "forgetCluster": deletes, "shredTenant": deletes,

	"placeLegalHold": {scopeOnly: true}, "releaseLegalHold": {ends: []restriction.Kind{restriction.Hold}, scopeOnly: true},
}

type api struct {
	*rest.API
	env     feature.Env
	logins  *login.Service
	archive *archive.Archive
}

// Feature returns the interceptor. It must come before approvals, so that no approver is asked for a request that it refuses.
func Feature(env feature.Env, logins *login.Service, holds *archive.Archive) feature.Feature {
	return feature.Feature{
		Permissions: rest.Permissions{officer: rest.SecurityOfficer},
		Routes:      func(a *rest.API) { a.Intercept(api{a, env, logins, holds}.guard) },
	}
}

func (s api) guard(ctx context.Context, c *rest.Call, next func() error) error {
	e, listed := effects[c.Operation]
	if !listed {
		return next()
	}
	caller, err := s.levelOf(ctx, rest.PrincipalOf(ctx), c.Permission(), c.Name)
	if err != nil {
		return err
	}
	if e.scopeOnly {
		caller.Officer = restriction.Nowhere
	}
	placed, err := s.placed(ctx, c.Name, func(kind restriction.Kind, name string) bool {
		return slices.Contains(e.ends, kind) && (name == c.Name || e.below && rest.Contains(c.Name, name))
	})
	if err != nil {
		return err
	}
	for _, r := range placed {
		if err := r.CheckLift(caller); err != nil {
			return err
		}
	}
	rest.RequestOf(ctx).Level = caller.Message()
	return next()
}

func (s api) levelOf(ctx context.Context, who *rest.Principal, permission, name string) (l restriction.Level, err error) {
	if l.Scope, err = s.widthOf(ctx, who, permission, name); err == nil {
		l.Officer, err = s.widthOf(ctx, who, officer, name)
	}
	return l, err
}

// widthOf returns the widest scope around a name in which a principal holds a permission.
func (s api) widthOf(ctx context.Context, who *rest.Principal, permission, name string) (restriction.Width, error) {
	reach, err := s.Authorizer.Reach(ctx, who, permission)
	switch {
	case err != nil || !reach.Covers(name):
		return restriction.Nowhere, err
	case reach.Everything():
		return restriction.System, nil
	case reach.Covers(resource.Tenant(resource.Segment(name, "tenants"))):
		return restriction.Tenant, nil
	}
	return restriction.Cluster, nil
}

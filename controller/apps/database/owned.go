package database

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ReadOwnedRoles returns the live ones of OwnedRoles, or none if the cluster is not connected. It may be called in Apply.
func ReadOwnedRoles(ctx context.Context, q state.Querier, cluster string) ([]Role, error) {
	c, err := ReadConnection(ctx, q, cluster)
	if fault.HasReason(err, NotConnected) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}

	recorded, err := state.Collect(ctx, q, scanRole, selectRoles+`cluster = ? ORDER BY role`, cluster)
	if err != nil {
		return nil, fmt.Errorf("read the roles of %s: %w", cluster, err)
	}
	all := slices.Concat(recorded, c.undeclaredRoles(recorded))
	return slices.DeleteFunc(all, func(r Role) bool { return !r.Live() }), nil
}

// Declaration returns what the role should be. That of an undeclared role lacks its grants.
func (r Role) Declaration() roles.Role {
	if !r.isDeclared() {
		return roles.Role{Spec: r.Spec, FromSecuring: true}
	}
	return r.desired
}

// RevokeOwned is Revoke for a role that ReadOwnedRoles has returned. cause completes "revoked in".
func RevokeOwned(a *state.Apply, r Role, cause string) error {
	cluster := resource.Parent(r.FullName)
	if !r.isDeclared() { // only a declared role can end
		bare := &clusterv1.DatabaseRoleChange{Role: r.Name, Source: FromAPI, Spec: encode(roles.Role{Spec: r.Spec})}
		if err := setRole(a, cluster, bare, Role{}, false); err != nil {
			return fmt.Errorf("declare the role %s: %w", r.Name, err)
		}
	}
	return Revoke(a, cluster, r.Name, cause)
}

package database

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CSM owns the logins that `csm cluster secure` has given their keyspaces, but declares none of them. A GRANT by hand is thus no drift,
// and a roles file can still claim them. The first change through the API declares such a login, with all that it has then.

// undeclaredRoles returns those that the latest survey has seen, without their grants.
func (c Connection) undeclaredRoles(recorded []Role) (out []Role) {
	for _, name := range slices.Sorted(maps.Keys(c.Status.Passwords)) {
		hasRecord := slices.ContainsFunc(recorded, func(r Role) bool { return r.Name == name })
		if c.Status.Passwords[name].IsOwned && !hasRecord {
			out = append(out, Role{FullName: RoleName(c.Cluster, name), Spec: roles.Spec{Name: name, Login: true}, Source: FromAPI,
				State: Active, Revision: c.loginRevision})
		}
	}
	return out
}

// OwnedRoles is Roles with the undeclared ones, whose grants only OwnedRole reads.
func (s *Service) OwnedRoles(ctx context.Context, cluster string) ([]Role, error) {
	c, err := s.Connection(ctx, cluster)
	if err != nil {
		return nil, err
	}
	recorded, err := s.Roles(ctx, cluster)
	return append(recorded, c.undeclaredRoles(recorded)...), err
}

// OwnedRole is RoleByName that reads from the ring which keyspaces a role from securing has.
func (s *Service) OwnedRole(ctx context.Context, name string) (Role, error) {
	r, notFound := s.RoleByName(ctx, name)
	if notFound == nil && r.desired.FromSecuring && r.State == Active {
		if actual, err := s.ReadRing(ctx, resource.Parent(name)); err == nil { // the record is true without the ring
			r.Spec = actual.WithPresentKeyspaces(r.Spec)
			r.desired.Spec = r.Spec
		}
	}
	if !fault.Is(notFound, fault.NotFound) {
		return r, notFound
	}
	c, err := s.Connection(ctx, resource.Parent(name))
	if err != nil {
		return r, notFound
	}

	undeclared := c.undeclaredRoles(nil)
	at := slices.IndexFunc(undeclared, func(r Role) bool { return r.FullName == name })
	if at < 0 {
		return r, notFound
	}
	r = undeclared[at]

	actual, err := s.ReadRing(ctx, c.Cluster)
	if err != nil {
		return r, err
	}
	if _, exists := actual.Roles[r.Name]; !exists || !actual.Owns(r.Name) {
		return r, notFound
	}
	if r.Spec, err = actual.SpecOf(r.Name); err != nil {
		return r, fmt.Errorf("read the role %s: %w", r.Name, err)
	}
	r.desired = roles.Role{Spec: r.Spec, FromSecuring: true}
	return r, nil
}

// isDeclared is false for a role that OwnedRole has read from the ring.
func (r Role) isDeclared() bool { return r.spec != "" }

// Redeclare declares a login as the ring has it, if CSM has ended an earlier role of its name. Otherwise it would count as revived.
func (s *Service) Redeclare(ctx context.Context, cluster, role, actor string) error {
	ended, err := s.roles(ctx, `cluster = ? AND role = ? AND state = ?`, cluster, role, Ended)
	if err != nil || len(ended) == 0 {
		return err
	}
	return s.declareAsItIs(ctx, cluster, role, actor)
}

// Declare gives an undeclared login its record.
func (s *Service) Declare(ctx context.Context, cluster, role, actor string) error {
	if _, err := s.Role(ctx, cluster, role); !fault.Is(err, fault.NotFound) {
		return err
	}
	if _, err := s.OwnedRole(ctx, RoleName(cluster, role)); fault.Is(err, fault.NotFound) {
		return nil
	}
	return s.declareAsItIs(ctx, cluster, role, actor)
}

func (s *Service) declareAsItIs(ctx context.Context, cluster, role, actor string) error {
	actual, err := s.ReadRing(ctx, cluster)
	if err != nil {
		return err
	}
	spec, err := actual.SpecOf(role)
	if err != nil {
		return fmt.Errorf("read the role %s: %w", role, err)
	}

	// The ring has this access already, so the declaration gives nothing to approve.
	change := &clusterv1.DatabaseRoleChange{Role: role, Source: FromAPI, Spec: encode(roles.Role{Spec: spec, FromSecuring: true})}
	return s.change(approval.Exempt(ctx), cluster, actor, []*clusterv1.DatabaseRoleChange{change}, 0)
}

// desiredIn leaves out the dropped keyspaces of a role from securing, because no person has listed them.
func (r Role) desiredIn(actual *roles.Ring) roles.Role {
	if r.desired.FromSecuring {
		r.desired.Spec = actual.WithoutDropped(r.desired.Spec)
	}
	return r.desired
}

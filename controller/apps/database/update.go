package database

import (
	"cmp"
	"context"
	"encoding/json"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Update lets edit change the definition of a role that belongs to no file, and waits for the ring. name is a full name.
func (s *Service) Update(ctx context.Context, name string, edit func(*roles.Spec), actor string) (Role, error) {
	if err := s.Quorum.Linearize(ctx); err != nil { // the fields that edit leaves must be current
		return Role{}, err
	}
	unchanged := &clusterv1.Precondition{Resource: name, Revision: s.Store.Applied()}
	r, err := s.OwnedRole(ctx, name)
	if err != nil {
		return r, err
	}
	if err := r.checkChangeable(); err != nil {
		return r, err
	}
	edit(&r.Spec)
	want, err := s.checkRole(ctx, resource.Parent(name), r.Spec, r.desired)
	if err != nil {
		return r, err
	}

	p := state.Proposal{Actor: actor, Tenant: resource.Segment(name, "tenants"), Precondition: unchanged,
		Command: &clusterv1.UpdateDatabaseRole{Name: name, Spec: encode(want)}}
	if !r.isDeclared() {
		p.Command = &clusterv1.SetDatabaseRoles{Cluster: resource.Parent(name),
			Changes: []*clusterv1.DatabaseRoleChange{{Role: r.Name, Source: FromAPI, Spec: encode(want)}}}
	}
	if _, err := s.Log.Propose(ctx, p); err != nil {
		return r, err
	}
	return s.Await(ctx, resource.Parent(name), r.Name)
}

func (r Role) checkChangeable() error {
	switch {
	case r.Source != FromAPI:
		return r.errOtherSource()
	case !r.Live():
		return fault.New(fault.Conflict, "role-ended", "the role %q has ended: %s", r.Name, r.EndReason).Do("create it again")
	}
	return nil
}

func (r Role) errOtherSource() error {
	return fault.New(fault.Conflict, "other-source", "the role %q has the source %s", r.Name, r.Source).Do("change it there")
}

// Delete is End for a role that OwnedRole has returned.
func (s *Service) Delete(ctx context.Context, r Role, actor string) error {
	cluster := resource.Parent(r.FullName)
	if r.isDeclared() {
		return s.End(ctx, cluster, r.Name, "deleted", actor)
	}

	// Only a declared role can end. The command declares it without any access, so there is nothing to approve.
	return s.change(approval.Exempt(ctx), cluster, actor, []*clusterv1.DatabaseRoleChange{
		{Role: r.Name, Source: FromAPI, Spec: encode(roles.Role{Spec: roles.Spec{Name: r.Name}})},
		{Role: r.Name, Source: FromAPI, Reason: "deleted"}}, 0)
}

func applyUpdateRole(a *state.Apply, c *clusterv1.UpdateDatabaseRole) (*clusterv1.Empty, error) {
	if err := checkGivesAccess(a, resource.Parent(c.Name)); err != nil {
		return nil, err
	}
	old, found, err := findRole(a.Context(), a.Querier(), `name = ?`, c.Name)
	if err != nil || !found {
		return nil, cmp.Or(err, error(state.Changed(c.Name)))
	}
	var desired roles.Role
	if err := cmp.Or(old.checkChangeable(), json.Unmarshal(c.Spec, &desired)); err != nil {
		return nil, err
	}
	a.Touch(state.Signalled, workSignal)
	a.Record(eventSet.On(c.Name).With("role", old.Name).With("source", FromAPI).
		Changed(auditValues(old.desired), auditValues(desired)))
	return &clusterv1.Empty{}, updateRole(a, c.Name, `state = 'pending', status = '{}', generation = ?, spec = ?`, a.Index, string(c.Spec))
}

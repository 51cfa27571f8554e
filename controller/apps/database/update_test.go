package database

import (
	"context"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestOnlyALiveRoleOfTheAPIIsUpdated(t *testing.T) {
	const cluster = "tenants/default/clusters/prod"
	log := statetest.New(t, registry.Module(), Module(), state.Module{Name: "without a ring", Commands: func(r *state.Registry) {
		state.Handle(r, func(a *state.Apply, c *clusterv1.DatabaseRoleChange) (*clusterv1.Empty, error) {
			return &clusterv1.Empty{}, applyChange(a, cluster, c)
		})
	}})
	do := func(c proto.Message) error {
		_, err := log.Propose(t.Context(), state.Proposal{Actor: "ada", Command: c})
		return err
	}
	spec := func(role, owner string) []byte { return encode(roles.Role{Spec: roles.Spec{Name: role, Owner: owner}}) }
	for _, c := range []*clusterv1.DatabaseRoleChange{
		{Role: "reader", Source: FromAPI, Spec: spec("reader", "user:ann")},
		{Role: "declared", Source: FromFile, Spec: spec("declared", "")},
		{Role: "old", Source: FromAPI, Spec: spec("old", "")},
		{Role: "old", Source: FromAPI, Reason: "deleted"},
	} {
		if err := do(c); err != nil {
			t.Fatal(err)
		}
	}
	for role, reason := range map[string]string{"reader": "", "declared": "other-source", "old": "role-ended", "missing": "etag"} {
		err := do(&clusterv1.UpdateDatabaseRole{Name: RoleName(cluster, role), Spec: spec(role, "user:bob")})
		if (err == nil) != (reason == "") || err != nil && !fault.HasReason(err, reason) {
			t.Errorf("%s: want %q, got %v", role, reason, err)
		}
	}
	r, err := state.Read(t.Context(), log.Store, func(ctx context.Context, q state.Querier) (Role, error) {
		return ReadRole(ctx, q, cluster, "reader")
	})
	if err != nil || r.Owner != "user:bob" || r.State != Pending || r.generation != r.Revision {
		t.Errorf("the leader has no new generation to apply: %+v, %v", r, err)
	}
}

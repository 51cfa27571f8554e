package database

import (
	"regexp"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func TestAPersonalLoginNamesItsPerson(t *testing.T) {
	for subject, want := range map[string]string{"user:alice": "alice_", "user:corp/Ann.O'Neil": "corp_ann_o_neil_", "user:李": ""} {
		got := personalRole(subject)
		if !regexp.MustCompile(`^`+want+`[a-z2-7]{8}$`).MatchString(got) || resource.CheckID("role", got) != nil {
			t.Errorf("%s: got %q, want an ID of %q and eight random characters", subject, got, want)
		}
	}
}

func TestAPersonalLoginEndsWithItsUserAlsoAfterARename(t *testing.T) {
	log := statetest.New(t, registry.Module(), Module(), state.Module{Name: "without a ring", Commands: func(r *state.Registry) {
		state.Handle(r, func(a *state.Apply, c *clusterv1.DatabaseRoleChange) (*clusterv1.Empty, error) {
			if err := applyChange(a, prod, c); err != nil {
				return nil, err
			}
			if err := Holding.Rename(a, "user:ann", "user:anna"); err != nil {
				return nil, err
			}
			return &clusterv1.Empty{}, Holding.Stop(a, "user:anna")
		})
	}})

	for holder, want := range map[string]string{"user:ann": Ending, "user:bob": Pending} {
		name := personalRole(holder)
		log.Must(t, &clusterv1.DatabaseRoleChange{Role: name, Source: FromShell, Holder: holder, Spec: encode(roles.Role{Spec: roles.Spec{Name: name}})})

		got, err := state.Select(t.Context(), log.Store, state.Text, `SELECT state FROM database_roles WHERE role = ?`, name)
		if err != nil || len(got) != 1 || got[0] != want {
			t.Errorf("the login of %s: got %q and %v, want %s", holder, got, err, want)
		}
	}
}

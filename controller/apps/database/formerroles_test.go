package database

import (
	"context"
	"fmt"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// useAndLeave connects as a role, reports a login with its password, and disconnects.
func (f *fixture) useAndLeave(role string) {
	f.t.Helper()
	f.Must(f.t, connect(role))
	f.Must(f.t, &clusterv1.ReportDatabase{Cluster: prod, Status: fmt.Appendf(nil, `{"login":%q}`, LoginPassword)})
	f.Must(f.t, &clusterv1.DisconnectDatabase{Cluster: prod})
}

func (f *fixture) wantFormerRole(role string, want bool) {
	f.t.Helper()
	got, err := f.service.ownsPassword(f.t.Context(), prod, role)
	f.check(err)
	if got != want {
		f.t.Errorf("CSM owns the password of %s: got %t, want %t", role, got, want)
	}
}

func TestOnlyTheLatestFormerRolesAreRemembered(t *testing.T) {
	f := newFixture(t)
	for i := range maxFormerRoles {
		f.useAndLeave(fmt.Sprintf("role%d", i))
	}
	f.useAndLeave("role0")
	f.useAndLeave("latest")

	for role, want := range map[string]bool{"role0": true, "role1": false, "role2": true, "latest": true} {
		f.wantFormerRole(role, want)
	}
}

func TestFormerRolesAreDeletedWithTheirCluster(t *testing.T) {
	f := newFixture(t)
	f.useAndLeave("manager")
	f.wantFormerRole("manager", true)

	f.Must(t, &clusterv1.Forget{Name: prod, Reason: "closed"})
	f.wantFormerRole("manager", false)
}

func TestARotationAffectsOnlyALoginThatNamesTheOutgoingCA(t *testing.T) {
	const outgoing = "tenants/default/authorities/main"
	f := newFixture(t)

	for named, want := range map[string]bool{"": true, "tenants/default/authorities/clients": true, outgoing: false} {
		c := connect("csm")
		c.Authority = named
		f.Must(t, c)

		unaffected, err := state.Read(t.Context(), f.Store, func(ctx context.Context, q state.Querier) (map[string]bool, error) {
			return fleetdb.UnaffectedLogins(ctx, q, prod, outgoing)
		})
		f.check(err)
		if got := unaffected["csm-db.prod"]; got != want {
			t.Errorf("a login with the CA %q keeps working: got %t, want %t", named, got, want)
		}
	}
}

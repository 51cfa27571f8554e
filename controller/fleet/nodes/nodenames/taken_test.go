package nodenames_test

import (
	"context"
	"maps"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
)

const (
	prod    = "tenants/a/clusters/prod"
	staging = "tenants/a/clusters/staging"

	fleetTables = `CREATE TABLE nodes (name TEXT PRIMARY KEY, cluster TEXT, uid TEXT, incarnation INTEGER, names TEXT) STRICT;
CREATE TABLE agents (uid TEXT, incarnation INTEGER, state TEXT) STRICT;`
)

func newFleet(t *testing.T) *state.Store {
	var seeder statetest.Seeder
	log := statetest.New(t, seeder.Module(), state.Module{Name: "fleet",
		Migrations: []state.Migration{{Number: 500, SQL: fleetTables}, {Number: 1110, SQL: nodenames.SharedSchema}}})

	add := func(cluster, uid, names string) {
		seeder.Insert(t, log, "nodes", statetest.Row{"name": cluster + "/nodes/" + uid, "cluster": cluster, "uid": uid, "incarnation": 2,
			"names": names})
	}
	add(prod, "n1", `{"dns":["n1.db.example","short"],"ips":["10.0.0.1"]}`)
	add(staging, "s1", `{"dns":["s1.db.example"]}`)
	add(prod, "removed", `{"dns":["removed.old.example"]}`)
	add("tenants/ab/clusters/prod", "other", `{"dns":["other.example"]}`)

	seeder.Insert(t, log, "agents", statetest.Row{"uid": "n1", "incarnation": 1, "state": "revoked"}) // its host was replaced
	seeder.Insert(t, log, "agents", statetest.Row{"uid": "removed", "incarnation": 2, "state": "revoked"})
	seeder.Insert(t, log, "shared_names", statetest.Row{"owner": prod + "/gateways/g", "cluster": prod, "dns": "cql.gateway.example"})
	return log.Store
}

func TestTheRefusalAndTheReportAgreeOnWhichNamesAreTaken(t *testing.T) {
	store := newFleet(t)
	tenants, err := state.Read(t.Context(), store, nodenames.TakenByTenant)
	if err != nil {
		t.Fatal(err)
	}

	for name, want := range map[string]map[string]string{
		"n1.db.example":       {prod: "n1.db.example"},
		"10.0.0.1":            {prod: "10.0.0.1"},
		"short":               {prod: "short"},
		"*.db.example":        {prod: "n1.db.example", staging: "s1.db.example"},
		"cql.gateway.example": {prod: "cql.gateway.example"},
		"*.gateway.example":   {prod: "cql.gateway.example"},
		"1.db.example":        nil,
		"db.example":          nil,
		"10.0.0.11":           nil,
		"*.example":           nil,
		"*.n1.db.example":     nil,
		"removed.old.example": nil,
		"other.example":       nil,
	} {
		names := []string{"web.shop.example", name}
		if got := tenants["a"].HostsFor(names); !maps.Equal(got, want) {
			t.Errorf("hosts for %s: got %v, want %v", name, got, want)
		}

		first, err := state.Read(t.Context(), store, func(ctx context.Context, q state.Querier) (string, error) {
			return nodenames.FirstTaken(ctx, q, "a", names)
		})
		if err != nil {
			t.Fatal(err)
		}
		if isTaken := first == name; isTaken != (want != nil) {
			t.Errorf("first taken of %v: got %q, want taken to be %t", names, first, want != nil)
		}
	}
}

package server

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func queryTexts(t *testing.T, log *statetest.Log, query string, args ...any) []string {
	t.Helper()
	texts, err := state.Read(t.Context(), log.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return state.Collect(ctx, q, state.Text, query, args...)
	})
	if err != nil {
		t.Fatal(err)
	}
	return texts
}

func TestEveryTableIsClassified(t *testing.T) {
	log := statetest.New(t, Modules()...)
	var ofTenants, ofSystem []string
	for _, m := range log.Store.Modules() {
		ofSystem = append(ofSystem, strings.Fields(m.SystemTables)...)
		for _, d := range m.TenantData {
			ofTenants = append(ofTenants, d.TableNames()...)
			if d.Readable == "" && d.Protected == "" {
				t.Errorf("module %s does not say who can read %s", m.Name, d.Tables)
			}
		}
	}
	tables := queryTexts(t, log, `SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite_%'`)
	for _, table := range tables {
		if slices.Contains(ofTenants, table) == slices.Contains(ofSystem, table) {
			t.Errorf("table %s must be in either TenantData or SystemTables of its module", table)
		}
	}
	for _, table := range slices.Concat(ofTenants, ofSystem) {
		if !slices.Contains(tables, table) {
			t.Errorf("there is no table %s", table)
		}
	}
	for _, table := range queryTexts(t, log, `SELECT DISTINCT t.name FROM sqlite_schema t, pragma_table_info(t.name) c
		WHERE t.type = 'table' AND c.name IN ('tenant', 'cluster', 'node')`) {
		if slices.Contains(ofSystem, table) {
			t.Errorf("table %s names tenants, clusters or nodes, so it belongs in TenantData", table)
		}
	}
}

// insertRowOf inserts a row whose columns all name the tenant, so that it also joins the tenant's row in any other table. A few
// columns get the value without which the deletion would refuse, or fail to read the row.
func insertRowOf(a *state.Apply, table, tenant string) error {
	values, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT CASE
		WHEN name = 'tenant' THEN quote(?2) WHEN name = 'version' THEN '1' WHEN name = 'state' AND type = 'TEXT' THEN quote('ended')
		WHEN name IN ('owners', 'dns', 'ips', 'uris', 'templates', 'permissions', 'owner_permissions') THEN quote('[]')
		WHEN type = 'TEXT' THEN quote(?3) WHEN type = 'BLOB' THEN quote(CAST(?3 AS BLOB)) ELSE quote(length(?2)) END
		FROM pragma_table_info(?1) ORDER BY cid`, table, tenant, "tenants/"+tenant+"/things/one")
	if err == nil {
		_, err = a.Exec(`INSERT INTO ` + table + ` VALUES (` + strings.Join(values, ",") + `)`)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", table, err)
	}
	return nil
}

// withTenants returns a state in which two suspended tenants have one row in each table that is not declared as kept.
func withTenants(t *testing.T) (log *statetest.Log, tables []string) {
	fill := state.Module{Name: "fill", Commands: func(r *state.Registry) {
		state.Handle(r, func(a *state.Apply, c *clusterv1.TermStart) (*clusterv1.Empty, error) {
			for _, table := range tables {
				if err := insertRowOf(a, table, c.Leader); err != nil {
					t.Error(err)
				}
			}
			return &clusterv1.Empty{}, nil
		})
	}}
	log = statetest.New(t, append(Modules(), fill)...)
	for _, m := range log.Store.Modules() {
		for _, d := range m.TenantData {
			if d.Kept == "" {
				tables = append(tables, d.TableNames()...)
			}
		}
	}
	slices.Sort(tables)
	tables = slices.Compact(tables)
	for _, tenant := range []string{"acme", "acme-2"} {
		propose(t, log, &clusterv1.CreateTenant{Tenant: tenant}, &clusterv1.SetTenantState{Tenant: tenant, State: "suspended"},
			&clusterv1.TermStart{Leader: tenant})
	}
	return log, tables
}

func propose(t *testing.T, log *statetest.Log, commands ...proto.Message) {
	t.Helper()
	for _, c := range commands {
		if _, err := log.Propose(t.Context(), state.Proposal{Actor: "test", Command: c}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestDeletingATenantEmptiesItsTablesAndNoOthers(t *testing.T) {
	log, tables := withTenants(t)
	for i, tenant := range []string{"acme", "acme-2"} {
		propose(t, log, &clusterv1.SetTenantState{Tenant: tenant, State: "deleted"})
		for _, table := range tables {
			if rows := queryTexts(t, log, `SELECT '' FROM `+table); len(rows) != 1-i {
				t.Errorf("%s has %d rows after the deletion of %s, want %d: name its column in TenantData.Tables, or say why it is Kept",
					table, len(rows), tenant, 1-i)
			}
		}
	}
}

// Controllers of a release run these functions in this order, and each of them refuses, touches resources or records events.
func TestTheReleasedOrderOfDeletionStays(t *testing.T) {
	var got []string
	for _, m := range statetest.New(t, Modules()...).Store.Modules() {
		if m.DeleteOrder != 0 {
			got = append(got, m.Name)
		}
	}
	want := []string{"archive", "authority", "rulebook", "notify", "people", "trustrule", "acme", "database"}
	if len(got) < len(want) || !slices.Equal(got[:len(want)], want) {
		t.Errorf("got %v, want %v first", got, want)
	}
}

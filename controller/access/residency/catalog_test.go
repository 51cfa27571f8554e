package residency_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access/residency"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server"
)

// ofTheSystem lists the tables that hold nothing of a tenant.
var ofTheSystem = strings.Fields(`
	meta local_meta migrations local_migrations local_since finalized_schema schema_rebuild schema_cursor revision_times
	members removed_members controller_join_tokens eras renewal_grace backups
	keks custodians ticket_keys login_token_keys system_rotations system_rotation_events
	audit_bounds audit_checkpoints audit_keys notification_settings outbox ledger_access
	drill_runs drill_marks drill_schedules service_level_cursor forecast_intervals
`)

func TestEveryTableIsClassified(t *testing.T) {
	store := statetest.New(t, server.Modules()...).Store
	list := func(query string) []string {
		names, err := state.Read(t.Context(), store, func(ctx context.Context, q state.Querier) ([]string, error) {
			return state.Collect(ctx, q, state.Text, query)
		})
		if err != nil {
			t.Fatal(err)
		}
		return names
	}
	var listed []string
	for _, data := range slices.Concat(residency.Protected, residency.Readable) {
		listed = append(listed, data.Tables...)
	}
	tables := list(`SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite_%'`)
	for _, table := range tables {
		if slices.Contains(listed, table) == slices.Contains(ofTheSystem, table) {
			t.Errorf("table %s must be either in catalog.go, or in ofTheSystem if it holds nothing of a tenant", table)
		}
	}
	for _, table := range slices.Concat(listed, ofTheSystem) {
		if !slices.Contains(tables, table) {
			t.Errorf("there is no table %s", table)
		}
	}
	for _, table := range list(`SELECT DISTINCT t.name FROM sqlite_schema t, pragma_table_info(t.name) c
		WHERE t.type = 'table' AND c.name IN ('tenant', 'cluster', 'node')`) {
		if slices.Contains(ofTheSystem, table) {
			t.Errorf("table %s names tenants, clusters or nodes, so it belongs in catalog.go", table)
		}
	}
}

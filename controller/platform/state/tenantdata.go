package state

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// TenantData describes tables that hold data of tenants: who can read it, and what becomes of it when its tenant is deleted.
type TenantData struct {
	// Readable describes what every controller and backup holds in readable form, even of a tenant that is bound to regions.
	// Protected describes what only the controllers in those regions can read. Users see both texts.
	Readable, Protected string
	// Tables are separated by spaces. With "table.column", the deletion of a tenant deletes the rows that name it in the column. A
	// column called tenant holds its ID. Any other holds its full name, or a name below it.
	//
	// A table without a column is emptied by Module.DeleteTenant, unless it is Kept.
	Tables string
	// Kept says why the rows outlive their tenant.
	Kept string
}

// TableNames returns the tables without their columns.
func (d TenantData) TableNames() (names []string) {
	for entry := range strings.FieldsSeq(d.Tables) {
		table, _, _ := strings.Cut(entry, ".")
		names = append(names, table)
	}
	return names
}

// Modules returns the modules of this state, and one for the state machine's own tables. Callers must not change them.
func (s *Store) Modules() []Module { return s.registry.modules }

// inDeletionOrder makes the result of a deletion independent of the order in which the program lists its modules.
func inDeletionOrder(modules []Module) []Module {
	return slices.SortedFunc(slices.Values(modules), func(a, b Module) int {
		return cmp.Or(cmp.Compare(a.DeleteOrder, b.DeleteOrder), cmp.Compare(a.Name, b.Name))
	})
}

// DeleteTenant deletes what all modules store for a tenant. Each module's function runs before its declared rows are deleted.
func (a *Apply) DeleteTenant(tenant string) error {
	for _, m := range a.registry.modules {
		if m.DeleteTenant != nil {
			if err := m.DeleteTenant(a, tenant); err != nil {
				return err
			}
		}
		for _, d := range m.TenantData {
			if err := d.deleteRows(a, tenant); err != nil {
				return err
			}
		}
	}
	return nil
}

func (d TenantData) deleteRows(a *Apply, tenant string) (err error) {
	for entry := range strings.FieldsSeq(d.Tables) {
		switch table, column, _ := strings.Cut(entry, "."); column {
		case "":
		case "tenant":
			_, err = a.Exec(`DELETE FROM `+table+` WHERE tenant = ?`, tenant)
		default:
			_, err = a.Exec(`DELETE FROM `+table+` WHERE `+column+` = ?1 OR `+Below(column), resource.Tenant(tenant))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Below returns the SQL condition that a column holds a name below the name ?1. It can use an index, because "0" follows "/".
func Below(column string) string { return column + ` > ?1 || '/' AND ` + column + ` < ?1 || '0'` }

// own classifies the tables of the state machine itself.
var own = Module{Name: "state", TenantData: []TenantData{
	{Tables: "audit audit_events audit_index outcomes kept_outcomes kept_counts local_changes",
		Readable: "Audit events: time, type, result, actor, source address, resource names and changed values; reasons that a resource " +
			"listed here keeps, or that a controller outside recorded; whole events from before the binding",
		Kept: "the audit log is complete until retention removes its oldest part, and outcomes expire"},
	{Tables: "local_journal", Readable: "Access that has ended since the oldest backup: the names of users, credentials and nodes",
		Kept: "a restore of that backup must end it again"},
	{Tables: "audit_events", Kept: "the shredding of the tenant's keys makes them unreadable",
		Protected: "Audit events after the binding: reasons, subjects of application certificates, and the text of refused requests"},
}, SystemTables: `meta local_meta migrations local_migrations local_since finalized_schema schema_rebuild schema_cursor
	revision_times audit_bounds local_journal_start clock_steps`}

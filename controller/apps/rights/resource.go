package rights

import (
	"slices"
	"strings"
)

// The roots of Cassandra's resource names, as in system_auth.role_permissions.
const (
	AllKeyspaces = "data"
	AllRoles     = "roles"
	AllFunctions = "functions"
	AllMBeans    = "mbean"
)

var systemKeyspaces = []string{"system", "system_accord", "system_accord_debug", "system_auth", "system_cluster_metadata",
	"system_distributed", "system_metrics", "system_schema", "system_traces", "system_views", "system_virtual_schema"}

// IsSystemKeyspace reports whether a keyspace is Cassandra's own.
func IsSystemKeyspace(name string) bool { return slices.Contains(systemKeyspaces, name) }

// split returns the parts of a resource name. The name of a role or an MBean counts as a keyspace, also if it has a slash.
func split(resource string) (root, keyspace, item string) {
	root, keyspace, _ = strings.Cut(resource, "/")
	if root == AllKeyspaces || root == AllFunctions {
		keyspace, item, _ = strings.Cut(keyspace, "/")
	}
	return root, keyspace, item
}

// Lineage returns a resource and those above it, the nearest first.
func Lineage(resource string) []string {
	switch root, keyspace, item := split(resource); {
	case keyspace == "":
		return []string{resource}
	case item == "":
		return []string{resource, root}
	case root == AllKeyspaces:
		return slices.Compact([]string{resource, root + "/" + keyspace + "/*", root + "/" + keyspace, root})
	default:
		return []string{resource, root + "/" + keyspace, root}
	}
}

// isPublic reports whether every login may read a resource (READABLE_SYSTEM_RESOURCES of ClientState).
func isPublic(resource string) bool {
	root, keyspace, table := split(resource)
	if root != AllKeyspaces {
		return false
	}
	if keyspace == "system" {
		return slices.Contains([]string{"local", "peers", "peers_v2", "size_estimates", "table_estimates"}, table)
	}
	return slices.Contains([]string{"system_schema", "system_traces", "system_virtual_schema"}, keyspace)
}

// View is a materialized view of a table.
type View struct{ Keyspace, Name, Table string }

// Need is a permission on a table of some keyspace. An empty Table stands for the keyspace.
type Need struct{ Table, Permission string }

// Needs returns what Cassandra checks for a statement, the permission on its own table first. A view has the permissions of its
// table. A write to that table also needs SELECT on it, and MODIFY on each view (SelectStatement and ModificationStatement).
func Needs(views []View, keyspace string, statement Need) []Need {
	needs := []Need{statement}
	for _, v := range views {
		switch {
		case v.Keyspace != keyspace:
		case v.Name == statement.Table:
			needs[0].Table = v.Table
		case v.Table == statement.Table && statement.Permission == "MODIFY":
			needs = append(needs, Need{v.Table, "SELECT"}, Need{v.Name, "MODIFY"})
		}
	}
	return needs
}

package roles

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/apps/rights"
)

const (
	wildcard       = "*"
	allPermissions = "ALL"

	dataRoot      = rights.AllKeyspaces
	rolesRoot     = rights.AllRoles
	functionsRoot = rights.AllFunctions
	mbeanRoot     = rights.AllMBeans
)

// Quote returns text as a CQL string. Cassandra takes no bind markers for role names and identities.
func Quote(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// DataResource returns the resource name of a keyspace, or of one of its tables.
func DataResource(keyspace, table string) string {
	return strings.TrimSuffix(dataRoot+"/"+keyspace+"/"+table, "/")
}

func roleResource(role string) string { return rolesRoot + "/" + role }

func isData(resource string) bool {
	return resource == dataRoot || strings.HasPrefix(resource, dataRoot+"/")
}

// applicable returns what ALL means on a resource that a file can name. Dynamic data masking came with Cassandra 5.0.
func applicable(resource string, masking bool) []string {
	all := []string{"ALTER", "AUTHORIZE", "DROP", "MODIFY", "SELECT"}
	switch root, _, _ := strings.Cut(resource, "/"); root {
	case mbeanRoot:
		return []string{"AUTHORIZE", "DESCRIBE", "EXECUTE", "MODIFY", "SELECT"}
	case functionsRoot:
		all, masking = []string{"ALTER", "AUTHORIZE", "DROP", "EXECUTE"}, false
	}
	if strings.Count(resource, "/") < 2 || strings.HasSuffix(resource, "/"+wildcard) {
		all = append(all, "CREATE")
	}
	if masking {
		all = append(all, "SELECT_MASKED", "UNMASK")
	}
	slices.Sort(all)
	return all
}

// Applicable returns the permissions that a resource of any kind can have.
func Applicable(resource string, masking bool) []string {
	switch root, name, _ := strings.Cut(resource, "/"); {
	case root != rolesRoot:
		return applicable(resource, masking)
	case name == "":
		return []string{"ALTER", "AUTHORIZE", "CREATE", "DESCRIBE", "DROP"}
	}
	return []string{"ALTER", "AUTHORIZE", "DROP"}
}

// ResourceCQL returns a resource as GRANT names it. Unknown kinds keep their internal names.
func ResourceCQL(resource string) string {
	quoted := func(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
	root, rest, below := strings.Cut(resource, "/")
	keyspace, table, isTable := strings.Cut(rest, "/")
	switch {
	case root == rolesRoot && below:
		return "ROLE " + Quote(rest)
	case root == rolesRoot:
		return "ALL ROLES"
	case root == mbeanRoot && below:
		return "MBEAN " + Quote(rest)
	case root == mbeanRoot:
		return "ALL MBEANS"
	case root == functionsRoot && isTable:
		name, arguments, _ := strings.Cut(signatureOf(table), "(")
		return "FUNCTION " + quoted(keyspace) + "." + quoted(name) + "(" + arguments
	case root == functionsRoot && below:
		return "ALL FUNCTIONS IN KEYSPACE " + quoted(keyspace)
	case root == functionsRoot:
		return "ALL FUNCTIONS"
	case root != dataRoot:
		return resource
	case !below:
		return "ALL KEYSPACES"
	case table == "*":
		return "ALL TABLES IN KEYSPACE " + quoted(keyspace)
	case isTable:
		return "TABLE " + quoted(keyspace) + "." + quoted(table)
	}
	return "KEYSPACE " + quoted(keyspace)
}

func permissionsOn(permissions []string, resource string) string {
	return strings.Join(permissions, ", ") + " ON " + ResourceCQL(resource)
}

func grantCQL(permissions []string, resource, role string) string {
	return "GRANT " + permissionsOn(permissions, resource) + " TO " + Quote(role)
}

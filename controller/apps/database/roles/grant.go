package roles

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/config"
)

// DataGrant gives permissions on keyspaces, tables, functions or MBeans.
type DataGrant struct {
	Keyspace    string   `yaml:"keyspace,omitempty" json:"keyspace" example:"shop" doc:"* for all keyspaces; empty with mbean"`
	Table       string   `yaml:"table,omitempty" json:"table,omitempty" example:"orders" doc:"* for all tables of the keyspace"`
	Function    string   `yaml:"function,omitempty" json:"function,omitempty" doc:"such as tax(int, text); * for all functions"`
	MBean       string   `yaml:"mbean,omitempty" json:"mbean,omitempty" doc:"name or pattern of MBeans; * for all"`
	Permissions []string `yaml:"permissions" json:"permissions" example:"[\"SELECT\"]"`
}

// Extended reports whether a grant is on more than a table, a keyspace or all keyspaces.
func (g DataGrant) Extended() bool { return g.Table == wildcard || g.Function != "" || g.MBean != "" }

// On returns what a grant is on, as GRANT names it.
func (g DataGrant) On() string { return ResourceCQL(g.resource()) }

func (g DataGrant) resource() string {
	switch {
	case g.MBean == wildcard:
		return mbeanRoot
	case g.MBean != "":
		return mbeanRoot + "/" + g.MBean
	case g.Function != "" && g.Keyspace == wildcard:
		return functionsRoot
	case g.Function == wildcard:
		return functionsRoot + "/" + g.Keyspace
	case g.Function != "":
		return FunctionResource(g.Keyspace, g.Function)
	case g.Keyspace == wildcard:
		return dataRoot
	}
	return DataResource(g.Keyspace, g.Table)
}

// grantOn is the inverse of resource. It reports false for a resource that a file cannot name.
func grantOn(resource string) (g DataGrant, ok bool) {
	root, rest, below := strings.Cut(resource, "/")
	if !below {
		rest = wildcard
	}
	keyspace, item, _ := strings.Cut(rest, "/")
	switch {
	case root == dataRoot:
		return DataGrant{Keyspace: keyspace, Table: item}, true
	case root == mbeanRoot:
		g.MBean = rest
	case root == functionsRoot && item == "":
		g = DataGrant{Keyspace: keyspace, Function: wildcard}
	case root == functionsRoot:
		g = DataGrant{Keyspace: keyspace, Function: signatureOf(item)}
	}
	return g, g.resource() == resource
}

var (
	schemaName = regexp.MustCompile(`^\w{1,222}$`)
	// JMXResource splits names at a slash. For the apostrophe, see NameProblem.
	mbeanName = regexp.MustCompile(`^(\*|[\w.*?-]{1,128}:[^'/\pC]{1,384})$`)
)

func (g *DataGrant) check(p *config.Problems, key string) {
	if field, message, remedy := g.resourceProblem(); field != "" {
		p.Add(key+"."+field, message, remedy)
		return
	}
	if len(g.Permissions) == 0 {
		p.Add(key+".permissions", "the grant has no permission", "for example [SELECT, MODIFY]")
	}
	known := applicable(g.resource(), true)
	normal, _ := grantOn(g.resource())
	g.Function, g.Permissions = normal.Function, slices.Clone(g.Permissions)
	for i, name := range g.Permissions {
		if g.Permissions[i] = strings.ToUpper(name); g.Permissions[i] != allPermissions && !slices.Contains(known, g.Permissions[i]) {
			p.Add(key+".permissions", fmt.Sprintf("%.40q is not a permission on this resource", name),
				"use ALL, "+strings.Join(known, ", "))
		}
	}
}

func (g DataGrant) resourceProblem() (field, message, remedy string) {
	switch {
	case g.MBean != "" && g.Keyspace+g.Table+g.Function != "":
		return "mbean", "an MBean belongs to no keyspace", "write a grant of its own for it"
	case g.MBean != "" && !mbeanName.MatchString(g.MBean):
		return "mbean", fmt.Sprintf("%.60q is not the name of an MBean", g.MBean), `write it like "org.apache.cassandra.db:*", or "*"`
	case g.MBean != "":
	case g.Table != "" && g.Function != "":
		return "function", "the grant names a table and a function", "write two grants"
	case g.Keyspace == wildcard && g.Table != "":
		return "table", "a table needs the name of its keyspace", "replace * by that name"
	case g.Keyspace == wildcard && g.Function != "" && g.Function != wildcard:
		return "function", "a function needs the name of its keyspace", "replace * by that name"
	case g.Keyspace != wildcard && !schemaName.MatchString(g.Keyspace):
		return "keyspace", fmt.Sprintf("%.60q is not the name of a keyspace", g.Keyspace), `write a name, or "*" for all keyspaces`
	case g.Table != "" && g.Table != wildcard && !schemaName.MatchString(g.Table):
		return "table", fmt.Sprintf("%.60q is not the name of a table", g.Table), "leave it out for the whole keyspace"
	case g.resource() == "":
		return "function", fmt.Sprintf("%.60q is not a function with native argument types", g.Function),
			`write it like "tax(int, text)", in quotes, or "*" for all functions of the keyspace`
	}
	return "", "", ""
}

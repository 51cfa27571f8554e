package ledger

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Scopes narrows a list to what a caller with a limited role may see. A certificate matches if any field selects it.
type Scopes struct {
	// Tenants holds IDs, Clusters full names.
	Tenants, Clusters []string
	// Names selects, by tenant, the certificates that have one of these names. "*.DOMAIN" stands for every name below.
	Names map[string][]string
}

// scopes adds the condition of s for a table's alias. Lists travel as JSON, so their length is not limited.
func (w *where) scopes(table string, s *Scopes) {
	if s == nil {
		return
	}
	const inList = " IN (SELECT value FROM json_each(?))"
	var either where
	if len(s.Tenants) > 0 {
		either.add(table+".tenant"+inList, jsonList(s.Tenants))
	}
	if len(s.Clusters) > 0 {
		either.add(table+".cluster <> '' AND "+table+".cluster"+inList, jsonList(s.Clusters))
	}
	for _, tenant := range slices.Sorted(maps.Keys(s.Names)) {
		var exact, suffixes []string
		for _, name := range s.Names[tenant] {
			if strings.HasPrefix(name, "*.") {
				suffixes = append(suffixes, name[1:])
			} else {
				exact = append(exact, strings.ToLower(name))
			}
		}
		own := func(cond string, list []string) {
			cond, args := usesOf(cond, jsonList(list))
			either.add(table+".tenant = ? AND +"+table+".node = '' AND "+cond, append([]any{tenant}, args...)...)
		}
		own("n.value"+inList, exact)
		if len(suffixes) > 0 {
			own("EXISTS (SELECT 1 FROM json_each(?) s WHERE substr(n.value, -length(s.value)) = s.value)", suffixes)
		}
	}
	if len(either.parts) == 0 {
		either.add("FALSE")
	}
	w.add("("+strings.Join(either.parts, " OR ")+")", either.args...)
}

// touch reports whether s may select any certificate of a tenant.
func (s *Scopes) touch(tenant string) bool {
	return s == nil || slices.Contains(s.Tenants, tenant) || len(s.Names[tenant]) > 0 ||
		slices.ContainsFunc(s.Clusters, func(cluster string) bool { return resource.Segment(cluster, "tenants") == tenant })
}

func jsonList(list []string) string {
	text, _ := json.Marshal(list) // strings always encode
	return string(text)
}

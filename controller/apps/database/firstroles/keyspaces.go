package firstroles

import (
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// grants are permissions by resource.
type grants = map[string][]string

// The words that an operator may name in place of a keyspace.
const (
	allKeyspaces = "*"
	newKeyspaces = "CREATE"
)

// medusa restores keyspaces that no one knew when it got its login.
const medusa = "medusa"

// dataPermissions are what an application can do with a keyspace while the ring has no authorizer.
func dataPermissions(actual *roles.Ring) []string {
	data := []string{"ALTER", "CREATE", "DROP", "MODIFY", "SELECT"}
	if actual.Version5 { // without these, queries would return masked values
		data = append(data, "SELECT_MASKED", "UNMASK")
	}
	return data
}

// broadAccess lasts until the end of the first securing, because applications may create keyspaces without a login until then.
func broadAccess(actual *roles.Ring) grants { return accessTo(actual, []string{allKeyspaces}) }

// accessTo returns the grants for the keyspaces that an operator has named. It leaves out those that the ring no longer has.
func accessTo(actual *roles.Ring, keyspaces []string) grants {
	if slices.Contains(keyspaces, allKeyspaces) {
		return grants{"data": dataPermissions(actual), "functions": {"EXECUTE"}}
	}

	out := grants{}
	for _, name := range keyspaces {
		if name == newKeyspaces { // Cassandra asks for this even if the keyspace of CREATE KEYSPACE IF NOT EXISTS exists
			out["data"] = []string{"CREATE"}
		} else if resource := roles.DataResource(name, ""); actual.Resources[resource] {
			out[resource], out["functions/"+name] = dataPermissions(actual), []string{"EXECUTE"}
		}
	}
	return out
}

// lastingAccess is what a login of the first securing keeps. named is empty unless the operator has named its keyspaces.
func lastingAccess(actual *roles.Ring, role string, named []string) grants {
	if named = withToolDefault(role, named); len(named) == 0 {
		named = append(actual.ApplicationKeyspaces(), newKeyspaces)
	}
	return accessTo(actual, named)
}

func withToolDefault(role string, named []string) []string {
	if role == medusa && len(named) == 0 {
		return []string{allKeyspaces}
	}
	return named
}

// hasBroadAccess recognises CSM's own grant. An administrator's GRANT ALL differs, because it includes AUTHORIZE.
func hasBroadAccess(actual *roles.Ring, role string) bool {
	held := actual.Permissions[role]
	onAnyVersion := broadAccess(&roles.Ring{})
	return len(excess(onAnyVersion, held)) == 0 && !slices.Contains(held["data"], "AUTHORIZE")
}

// namedKeyspaces returns the keyspaces of each role. It refuses one that the ring lacks, which a typing error would give.
func namedKeyspaces(actual *roles.Ring, all []securing.RingGrant) (map[string][]string, error) {
	known := append(actual.ApplicationKeyspaces(), allKeyspaces, newKeyspaces)

	named := map[string][]string{}
	for _, g := range all {
		if unknown := missing(g.Keyspaces, known); len(unknown) > 0 {
			return nil, fault.New(fault.Invalid, "bad-login", "role %.60q: the cluster has no keyspace %.60q for applications", g.Role, unknown[0]).
				Do("capitals count; if the application creates that keyspace itself, name CREATE")
		}
		named[g.Role] = slices.Compact(slices.Sorted(slices.Values(append(named[g.Role], g.Keyspaces...))))
	}
	return named, nil
}

// checkNamed refuses keyspaces for a role that would not get them.
func checkNamed(named map[string][]string, getsThem func(role string) bool) error {
	for _, role := range slices.Sorted(maps.Keys(named)) {
		if !getsThem(role) {
			return fault.New(fault.Invalid, "bad-login", "role %.60q gets no keyspaces from this request", role).
				Do("name a new application with --app too; for a role that has its access, use `csm db grant`")
		}
	}
	return nil
}

// missing returns the elements of want that have lacks.
func missing(want, have []string) []string {
	return slices.DeleteFunc(slices.Clone(want), func(s string) bool { return slices.Contains(have, s) })
}

// excess returns the grants of have that want lacks.
func excess(have, want grants) grants {
	out := grants{}
	for resource, held := range have {
		if extra := missing(held, want[resource]); len(extra) > 0 {
			out[resource] = extra
		}
	}
	return out
}

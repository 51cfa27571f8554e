package activity

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/apps/rights"
	"github.com/cassandra-security-manager/csm/shared/config"
)

// blindSpots open every proposal.
var blindSpots = []string{
	"An observation misses:",
	"- work that did not run or succeed in the period, such as monthly jobs, schema changes and error handling",
	"- materialized views that are created later: a write then needs SELECT on the table and MODIFY on the view",
	"- reads of masked columns: a role keeps UNMASK and SELECT_MASKED only if its grant names them",
	"- queries that a node without an agent coordinated",
	"Grants on functions, MBeans and system keyspaces stay as they are. AUTHORIZE is not proposed.",
}

// Propose returns the cluster's roles file, in which each observed role keeps only the permissions that it has used.
func Propose(ctx context.Context, db *database.Service, cluster string, u DatabaseUsage) (string, error) {
	file, _, err := db.Export(ctx, cluster)
	if err != nil {
		return "", err
	}
	ring, err := db.ReadRing(ctx, cluster)
	if err != nil {
		return "", err
	}
	recorded, err := db.Roles(ctx, cluster)
	if err != nil {
		return "", err
	}
	notes := []string{fmt.Sprintf("Permissions in use from %s to %s.", u.StartTime.Format(time.RFC3339), u.EndTime.Format(time.RFC3339))}
	if u.Running {
		notes = append(notes, "INCOMPLETE: the observation still runs")
	}
	for _, gap := range u.Gaps {
		notes = append(notes, "INCOMPLETE: "+gap)
	}
	return file.YAML(slices.Concat(notes, blindSpots, narrowFile(file, ring, recorded, u.Uses))), nil
}

// proposal attributes uses to the roles that may have granted them.
type proposal struct {
	// memberships also has the logins of bundles that have ended since.
	memberships rights.Roles

	ring     *roles.Ring
	recorded map[string]database.Role
	uses     map[string][]PermissionUse
	notes    []string
}

func (p *proposal) note(format string, args ...any) {
	p.notes = append(p.notes, fmt.Sprintf(format, args...))
}

// narrowFile changes an exported file. Of the roles that stay as they are, it keeps only those that are declared already.
func narrowFile(file *roles.File, ring *roles.Ring, recorded []database.Role, uses []PermissionUse) (notes []string) {
	p := &proposal{ring: ring, recorded: map[string]database.Role{}, uses: map[string][]PermissionUse{}}
	p.memberships.ByName = maps.Clone(ring.Roles)
	for _, r := range recorded {
		p.recorded[r.Name] = r
		p.memberships.ByName[r.Name] = rights.Role{MemberOf: slices.Concat(ring.Roles[r.Name].MemberOf, r.MemberOf)}
	}
	for _, u := range uses {
		for _, n := range rights.Needs(ring.Views, u.Keyspace, rights.Need{Table: u.Table, Permission: u.Permission}) {
			p.add(PermissionUse{u.Role, u.Keyspace, n.Table, n.Permission})
		}
	}
	unseen := map[string]string{} // a role, and a login that depends on it
	for _, name := range slices.Sorted(maps.Keys(ring.Roles)) {
		if ring.Roles[name].Login && p.uses[name] == nil && p.recorded[name].Source != database.FromBundle {
			for _, role := range p.memberships.Inherited(name) {
				unseen[role] = name
			}
		}
	}
	exported := file.Roles
	file.Roles = nil
	for _, spec := range exported {
		isNarrowed := p.narrowRole(&spec, unseen[spec.Name])
		if r := p.recorded[spec.Name]; isNarrowed || r.Live() || r.RevokedBy != "" {
			file.Roles = append(file.Roles, spec)
		}
		delete(p.uses, spec.Name)
	}
	for name := range p.uses {
		if ring.IsSuperuser(name) {
			p.note("%q is a superuser and has used data; give its applications a role of their own", name)
		} else if source := p.recorded[name].Source; source != database.FromBundle && source != database.FromGroup {
			p.note("%q has used data, but a roles file cannot change it", name)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(p.notes)))
}

func (p *proposal) add(u PermissionUse) {
	if isSystem(u.Keyspace) || u.Keyspace != "*" && !p.ring.Resources[roles.DataResource(u.Keyspace, "")] {
		return
	}
	if u.Table != "" && !p.ring.Resources[roles.DataResource(u.Keyspace, u.Table)] {
		p.note("%q has used a dropped table or view of %q, which counts as the whole keyspace", u.Role, u.Keyspace)
		u.Table = ""
	}
	for _, role := range p.memberships.Inherited(u.Role) {
		p.uses[role] = append(p.uses[role], u)
	}
}

func (p *proposal) narrowRole(spec *roles.Spec, unseenMember string) bool {
	narrowed, uses := *spec, p.uses[spec.Name]
	narrowed.Grants = narrowGrants(spec.Grants, uses)
	var problems config.Problems
	switch narrowed.Check(&problems, "role"); {
	case len(spec.Grants) == 0 || len(uses) == 0 && len(narrowed.Grants) == len(spec.Grants):
	case len(uses) == 0:
		p.note("%q stays as it is: it was not seen to use data", spec.Name)
	case unseenMember != "":
		p.note("%q stays as it is: its member %q was not seen to use data", spec.Name, unseenMember)
	case len(problems.List()) > 0:
		p.note("%q stays as it is: %s", spec.Name, problems.List()[0].Message)
	default:
		*spec = narrowed
		return true
	}
	return false
}

// narrowGrants intersects grants with uses, so no report of an agent can add a permission.
func narrowGrants(grants []roles.DataGrant, uses []PermissionUse) (out []roles.DataGrant) {
	used := map[[2]string][]string{}
	for _, g := range grants {
		if g.Function != "" || g.MBean != "" || isSystem(g.Keyspace) {
			out = append(out, g)
			continue
		}
		for _, u := range uses {
			if table, ok := overlap(g, u); ok {
				key := [2]string{u.Keyspace, table}
				used[key] = append(used[key], permissionsFor(g, u)...)
			}
		}
	}
	for key, permissions := range used {
		if len(permissions) > 0 {
			out = append(out, roles.DataGrant{Keyspace: key[0], Table: key[1], Permissions: permissions})
		}
	}
	return out
}

// overlap returns the part of the use's keyspace that both cover.
func overlap(g roles.DataGrant, u PermissionUse) (table string, ok bool) {
	sameTable := g.Table == "" || g.Table == "*" || g.Table == u.Table || u.Table == "" && u.Permission != "CREATE"
	return cmp.Or(u.Table, g.Table), sameTable && (g.Keyspace == "*" || g.Keyspace == u.Keyspace)
}

// permissionsFor lets a reader keep the permissions on masked columns, because the log does not show their use.
func permissionsFor(g roles.DataGrant, u PermissionUse) []string {
	if slices.Contains(g.Permissions, "ALL") {
		return []string{u.Permission}
	}
	return slices.DeleteFunc(slices.Clone(g.Permissions), func(held string) bool {
		return held != u.Permission && (u.Permission != "SELECT" || held != "UNMASK" && held != "SELECT_MASKED")
	})
}

func isSystem(keyspace string) bool { return strings.HasPrefix(keyspace+"_", "system_") }

package roles

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Limits say where a role may be used. Both lists are sorted, and an empty one limits nothing. Cassandra checks only the
// limits of the role that logs in: members do not inherit them.
type Limits struct {
	Datacenters []string
	// Networks are the names of CIDR groups.
	Networks []string
}

// The tables of system_auth that hold limits.
const (
	DatacenterTable = "network_permissions"
	NetworkTable    = "cidr_permissions"
)

// LimitTable is one kind of limit on a ring. It is zero if the ring does not enforce that kind.
type LimitTable struct {
	Enforced bool
	ByRole   map[string][]string
}

// MayRead reports whether the controllers may read a table of system_auth.
func (r *Ring) MayRead(table string) bool {
	return len(r.Rights().Lacks(r.Manager, []string{"SELECT"}, DataResource("system_auth", table))) == 0
}

type limitKind struct {
	LimitTable
	table, clause, setting string
	want                   []string
}

func (r *Ring) limitKinds(s Spec) []limitKind {
	return []limitKind{
		{r.Datacenters, DatacenterTable, "ACCESS TO DATACENTERS", "network_authorizer: CassandraNetworkAuthorizer", s.Datacenters},
		{r.Networks, NetworkTable, "ACCESS FROM CIDRS", "cidr_authorizer: {class_name: CassandraCIDRAuthorizer}", s.Networks},
	}
}

// LimitsOf returns the limits that the ring enforces on a role. It fails if the controllers may not read them.
func (r *Ring) LimitsOf(role string) (Limits, error) {
	var needs []string
	for _, k := range r.limitKinds(Spec{}) {
		if k.Enforced && !r.MayRead(k.table) {
			needs = append(needs, grantCQL([]string{"SELECT"}, DataResource("system_auth", k.table), r.Manager))
		}
	}
	if len(needs) > 0 {
		return Limits{}, fault.New(fault.Refused, "limits-unknown", "CSM may not read the cluster's data centre and network limits").
			Do("a superuser must run: %s", strings.Join(needs, "; "))
	}
	return Limits{sorted(r.Datacenters.ByRole[role]), sorted(r.Networks.ByRole[role])}, nil
}

func checkLimit(p *config.Problems, key string, names []string) []string {
	for _, name := range names {
		if NameProblem(name) != "" || strings.Contains(name, "/") {
			p.Add(key, fmt.Sprintf("%.60q is not a name", name),
				"use a data centre of `nodetool status`, or a CIDR group of `nodetool listcidrgroups`")
		}
	}
	return sorted(names)
}

func (k limitKind) cql() string {
	var quoted []string
	for _, name := range k.want {
		quoted = append(quoted, Quote(name))
	}
	return k.clause + " {" + strings.Join(quoted, ", ") + "}"
}

// limitsPossible reports whether a role has its declared limits, or can get them. Cassandra lets any creator set limits,
// but only a superuser change them.
func (p *planner) limitsPossible(r Role) bool {
	_, exists := p.Roles[r.Name]
	before := len(p.Problems)
	for _, k := range p.limitKinds(r.Spec) {
		switch {
		case len(k.want) == 0:
		case !k.Enforced:
			p.problem(r.Name, "the ring would ignore %s; set `%s` on every node", k.cql(), k.setting)
		case !p.permitted(r.Name, []string{"SELECT"}, DataResource("system_auth", k.table)):
		case exists && !slices.Equal(k.want, sorted(k.ByRole[r.Name])):
			p.need(r.Name, "Cassandra does not let CSM change the limits of a role", "ALTER ROLE "+Quote(r.Name)+" WITH "+k.cql())
		}
	}
	return len(p.Problems) == before
}

// limitOptions returns the options of CREATE ROLE for a role's limits.
func (p *planner) limitOptions(r Role) (cql string) {
	for _, k := range p.limitKinds(r.Spec) {
		if len(k.want) > 0 {
			cql += " AND " + k.cql()
		}
	}
	return cql
}

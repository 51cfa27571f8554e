package fleetdb

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// NoCluster returns the error for a cluster that does not exist.
func NoCluster(name string) error {
	return fault.New(fault.NotFound, "no-cluster", "there is no cluster %.200q", name).Do("see `csm cluster list`")
}

// ClustersOf counts the clusters of a tenant.
func ClustersOf(ctx context.Context, q state.Querier, tenant string) (n int, err error) {
	err = q.QueryRowContext(ctx, `SELECT count(*) FROM clusters WHERE substr(name, 1, length(?1)) = ?1`, tenant+"/").Scan(&n)
	return n, err
}

// NoTenant returns the fault for a tenant without clusters.
func NoTenant(name string) error {
	return fault.New(fault.NotFound, "no-tenant", "there is no tenant %.200q with a cluster", name).
		Do("see `csm cluster list -T -` for all clusters")
}

// ScopeKind is the kind of a scope: System, "tenant", "cluster" or "node".
func ScopeKind(scope string) string {
	switch {
	case resource.Segment(scope, "nodes") != "":
		return "node"
	case resource.Segment(scope, "clusters") != "":
		return "cluster"
	case scope == System:
		return System
	}
	return "tenant"
}

// ScopeExists refuses a scope that does not exist, so that a mistyped freeze does not appear to succeed.
func ScopeExists(a state.Reading, scope string) error {
	var n int
	var err error
	missing := NoTenant
	switch ScopeKind(scope) {
	case System:
		return nil
	case "node":
		missing = NoNode
		err = a.Querier().QueryRowContext(a.Context(), `SELECT count(*) FROM nodes WHERE name = ?`, scope).Scan(&n)
	case "cluster":
		missing = NoCluster
		err = a.Querier().QueryRowContext(a.Context(), `SELECT count(*) FROM clusters WHERE name = ?`, scope).Scan(&n)
	default:
		if scope == resource.Tenant(resource.DefaultTenant) {
			return nil
		}
		n, err = ClustersOf(a.Context(), a.Querier(), scope)
	}
	if err == nil && n == 0 {
		err = missing(scope)
	}
	return err
}

package nodenames

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// isPresent is the condition on a row n of nodes that has not been removed.
const isPresent = `NOT EXISTS (SELECT 1 FROM agents a WHERE a.uid = n.uid AND a.incarnation = n.incarnation AND a.state = 'revoked')`

// FirstTaken returns the first of names with which a certificate could pose as a node of a tenant, or "" if there is none.
// names are in canonical form, and may be wildcards. A node has its names from its join token until it is removed.
func FirstTaken(ctx context.Context, q state.Querier, tenant string, names []string) (string, error) {
	// SQL only narrows the search, so that a large fleet is not decoded for each certificate.
	var endings []string
	for _, name := range names {
		endings = append(endings, strings.TrimPrefix(name, "*")+`"`)
	}
	list, err := json.Marshal(endings)
	if err != nil {
		return "", err
	}

	prefix := resource.Tenant(tenant) + "/"
	columns, err := state.Collect(ctx, q, state.Text, `SELECT names FROM nodes n WHERE name > ?1 AND name < ?1 || '~'
		AND EXISTS (SELECT 1 FROM json_each(?2) WHERE instr(n.names, value)) AND `+isPresent, prefix, string(list))
	if err != nil {
		return "", fmt.Errorf("read the names of nodes: %w", err)
	}
	taken, err := state.Collect(ctx, q, state.Text, `SELECT dns FROM shared_names WHERE cluster > ?1 AND cluster < ?1 || '~'`, prefix)
	if err != nil {
		return "", fmt.Errorf("read the names that nodes share: %w", err)
	}
	for _, column := range columns {
		n, err := FromColumn(column)
		if err != nil {
			return "", err
		}
		taken = append(taken, n.All()...)
	}

	for _, name := range names {
		if slices.ContainsFunc(taken, func(host string) bool { return slices.Contains(covering(host), name) }) {
			return name, nil
		}
	}
	return "", nil
}

// covering returns the names of a certificate that a client accepts for a host. A wildcard stands for one label (RFC 9525, 6.3).
func covering(host string) []string {
	if _, domain, found := strings.Cut(host, "."); found {
		return []string{host, "*." + domain}
	}
	return []string{host}
}

// Taken holds the names with which a certificate could pose as a node of one tenant. For each it has the full names of the
// clusters, each with one of its hosts that the name covers.
type Taken map[string]map[string]string

// TakenByTenant returns all names that FirstTaken would find, by the ID of their tenant.
func TakenByTenant(ctx context.Context, q state.Querier) (map[string]Taken, error) {
	query := `SELECT cluster, names FROM nodes n WHERE ` + isPresent +
		` UNION ALL SELECT cluster, json_object('dns', json_array(dns)) FROM shared_names`

	type row struct{ cluster, column string }
	rows, err := state.Collect(ctx, q, func(s state.Scanner) (r row, err error) {
		err = s.Scan(&r.cluster, &r.column)
		return r, err
	}, query)
	if err != nil {
		return nil, fmt.Errorf("read the names of nodes: %w", err)
	}

	tenants := map[string]Taken{}
	for _, r := range rows {
		names, err := FromColumn(r.column)
		if err != nil {
			return nil, err
		}

		tenant := resource.Segment(r.cluster, "tenants")
		for _, host := range names.All() {
			if tenants[tenant] == nil {
				tenants[tenant] = Taken{}
			}
			tenants[tenant].add(r.cluster, host)
		}
	}
	return tenants, nil
}

func (t Taken) add(cluster, host string) {
	for _, name := range covering(host) {
		if t[name] == nil {
			t[name] = map[string]string{}
		}
		t[name][cluster] = cmp.Or(t[name][cluster], host)
	}
}

// HostsFor returns, by cluster, a host that a certificate with these names could pose as.
func (t Taken) HostsFor(names []string) map[string]string {
	hosts := map[string]string{}
	for _, name := range slices.Backward(names) { // the first name counts
		maps.Copy(hosts, t[name])
	}
	return hosts
}

// Clusters returns the full names of the clusters, sorted.
func (t Taken) Clusters() []string {
	return slices.Sorted(maps.Keys(t.HostsFor(slices.Collect(maps.Keys(t)))))
}

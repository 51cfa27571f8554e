package nodenames

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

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
		AND EXISTS (SELECT 1 FROM json_each(?2) WHERE instr(n.names, value))
		AND NOT EXISTS (SELECT 1 FROM agents a WHERE a.uid = n.uid AND a.incarnation = n.incarnation AND a.state = 'revoked')`,
		prefix, string(list))
	if err != nil {
		return "", fmt.Errorf("read the names of nodes: %w", err)
	}
	taken, err := readShared(ctx, q, `SELECT dns FROM shared_names WHERE cluster > ?1 AND cluster < ?1 || '~'`, prefix)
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
		if slices.ContainsFunc(taken, func(host string) bool { return covers(name, host) }) {
			return name, nil
		}
	}
	return "", nil
}

// covers reports whether a client accepts a certificate's name for a host. A wildcard stands for one label (RFC 9525, 6.3).
func covers(name, host string) bool {
	_, domain, _ := strings.Cut(host, ".")
	return name == host || name == "*."+domain
}

package survey

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"strings"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
)

// toolWords maps a part of a driver's or application's name, in lower case, to its tool. cqlsh, Medusa and sstableloader report
// only the name of their driver.
var toolWords = map[string]string{
	"spark-cassandra-connector": "spark",
	"bulk loader":               "dsbulk",
	"reaper":                    "reaper",
}

const (
	optionsQuery = `SELECT address, client_options FROM system_views.clients`
	reaperQuery  = `SELECT keyspace_name FROM system_schema.keyspaces WHERE keyspace_name = 'reaper_db'`
)

// Tools remembers the known programs that have used a Cassandra. The zero value is ready for one goroutine.
type Tools struct {
	addresses         map[string]netip.Addr
	hasReaperKeyspace bool
}

// Find looks at the names that the clients report, and for Reaper's keyspace. A query that fails finds nothing: Cassandra 4.0
// has no client_options, and the other surveys report a missing grant.
func (t *Tools) Find(ctx context.Context, r Reader, seen []*agentv1.SeenClient) {
	for _, c := range seen {
		address, _ := netip.AddrFromSlice(c.Address)
		t.note(c.Driver, address)
	}

	if rows, _, err := r.Query(ctx, reaperQuery, cql.One, 1); err == nil {
		t.hasReaperKeyspace = len(rows) > 0
	}

	rows, _, _ := r.Query(ctx, optionsQuery, cql.One, maxConnections)
	for _, row := range rows {
		t.note(row.Map("client_options")["APPLICATION_NAME"], row.Address("address"))
	}
}

func (t *Tools) note(name string, address netip.Addr) {
	if t.addresses == nil {
		t.addresses = map[string]netip.Addr{}
	}

	name = strings.ToLower(name)
	for word, tool := range toolWords {
		if strings.Contains(name, word) {
			t.addresses[tool] = address.Unmap()
		}
	}
}

// Facts returns the tools for a report.
func (t *Tools) Facts() (out []*agentv1.SeenTool) {
	all := map[string]netip.Addr{}
	if t.hasReaperKeyspace {
		all["reaper"] = netip.Addr{}
	}
	maps.Copy(all, t.addresses)

	for _, name := range slices.Sorted(maps.Keys(all)) {
		out = append(out, &agentv1.SeenTool{Name: name, Address: all[name].AsSlice()})
	}
	return out
}

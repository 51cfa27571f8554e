package placement

import (
	"context"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql/cqltest"
)

// Table is the only one that there is.
const Table = "app.users"

// Reader is a connection to one node of the ring: it answers what package survey asks.
type Reader struct {
	Ring *Ring
	Self int
	// Forbidden is a level that a guardrail refuses; 0 for none.
	Forbidden cql.Consistency
}

// HostID of a node.
func HostID(node int) []byte { return binary.BigEndian.AppendUint64(make([]byte, 8), uint64(node+1)) }

func address(node int) []byte { return []byte{10, 0, byte(node >> 8), byte(node)} }

// Query answers like the node's Cassandra.
func (r Reader) Query(_ context.Context, statement string, level cql.Consistency, _ int) ([]cql.Row, bool, error) {
	self := r.Ring.Nodes[r.Self]
	switch {
	case strings.Contains(statement, "FROM system.local"):
		return []cql.Row{{"host_id": HostID(r.Self), "data_center": []byte(self.DC),
			"partitioner": []byte("org.apache.cassandra.dht.Murmur3Partitioner"), "tokens": texts(self.Tokens)}}, false, nil
	case strings.Contains(statement, "FROM system.peers_v2"):
		return r.peers(statement), false, nil
	case strings.Contains(statement, "FROM system_schema.keyspaces"):
		return []cql.Row{{"keyspace_name": []byte("app"), "replication": cqltest.Pairs(r.Ring.Keyspace.options()...)}}, false, nil
	case strings.Contains(statement, "FROM system_schema.columns"):
		return []cql.Row{{"column_name": []byte("id"), "kind": []byte("partition_key"), "position": cqltest.Number(0)}}, false, nil
	}
	return nil, false, r.read(statement, level)
}

func (r Reader) peers(statement string) (rows []cql.Row) {
	for i, n := range r.Ring.Nodes {
		if i == r.Self || strings.Contains(statement, "WHERE") && !strings.Contains(statement, fmt.Sprintf("'10.0.%d.%d'", i>>8, i&255)) {
			continue
		}
		rows = append(rows, cql.Row{"peer": address(i), "peer_port": cqltest.Number(7000), "host_id": HostID(i),
			"data_center": []byte(n.DC), "tokens": texts(n.Tokens)})
	}
	return rows
}

func (r Reader) read(statement string, level cql.Consistency) error {
	_, end, ok := strings.Cut(statement, " <= ")
	token, err := strconv.ParseInt(strings.TrimSuffix(end, " LIMIT 1"), 10, 64)
	switch {
	case !ok || err != nil:
		return &cql.Error{Code: 0x2000, Message: "not understood: " + statement}
	case level == r.Forbidden:
		return &cql.Error{Code: 0x2200, Message: "Provided values [" + level.String() + "] are not allowed for Read Consistency Levels"}
	case !r.Ring.Answers(r.Ring.At(token), level, r.Ring.Nodes[r.Self].DC):
		return &cql.Error{Code: 0x1000, Message: "Cannot achieve consistency level " + level.String()}
	}
	return nil
}

func texts(tokens []int64) []byte {
	if len(tokens) == 0 {
		return nil
	}
	var out []string
	for _, t := range tokens {
		out = append(out, strconv.FormatInt(t, 10))
	}
	return cqltest.Texts(out...)
}

// options are those of system_schema.keyspaces.
func (k Keyspace) options() []string {
	out := []string{"class", "org.apache.cassandra.locator." + k.Strategy}
	for dc, f := range k.Factors {
		if k.Strategy == Simple {
			dc = "replication_factor"
		}
		n := strconv.Itoa(f.All)
		if f.Transient > 0 {
			n += "/" + strconv.Itoa(f.Transient)
		}
		out = append(out, dc, n)
	}
	return out
}

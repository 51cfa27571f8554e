package survey

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql/cqltest"
)

func keyspaceRow(name, class string, options ...string) cql.Row {
	return cql.Row{"keyspace_name": []byte(name), "replication": cqltest.Pairs(append([]string{"class", class}, options...)...)}
}

func TestKeyspacesAreGroupedByTheirReplication(t *testing.T) {
	const simple, byRack = "org.apache.cassandra.locator.SimpleStrategy", "org.apache.cassandra.locator.NetworkTopologyStrategy"
	rows := []cql.Row{
		keyspaceRow("system_auth", simple, "replication_factor", "1"),
		keyspaceRow("cache", simple, "replication_factor", "1"),
		keyspaceRow("system", "org.apache.cassandra.locator.LocalStrategy"),
		keyspaceRow("system_traces", simple, "replication_factor", "2"),
		keyspaceRow("odd", "com.example.SimpleStrategy", "replication_factor", "many"),
	}
	for i := range 10 {
		rows = append(rows, keyspaceRow(fmt.Sprint("t", i), byRack, "west", "0", "east", "3/1"))
	}

	var got []string
	list := keyspacesOf(rows, false)
	for _, g := range list.Groups {
		text := fmt.Sprintf("%v+%d %s", g.Names, g.Unnamed, g.Strategy)
		for _, f := range g.Factors {
			text += fmt.Sprintf(" %s:%d/%d", f.Datacenter, f.Replicas, f.Transient)
		}
		got = append(got, text)
	}

	want := []string{"[cache]+0 SimpleStrategy :1/0", "[odd]+0 com.example.SimpleStrategy", "[system_auth]+0 SimpleStrategy :1/0",
		"[t0 t1 t2 t3 t4 t5 t6 t7]+2 NetworkTopologyStrategy east:3/1 west:0/0"}
	if !slices.Equal(got, want) || list.Truncated {
		t.Errorf("got %q, cut: %t; want %q", got, list.Truncated, want)
	}
}

func TestAListOfKeyspacesThatIsNotWholeSaysSo(t *testing.T) {
	var many []cql.Row
	for i := range maxGroups + 1 {
		many = append(many, keyspaceRow(fmt.Sprint("k", i), "SimpleStrategy", "replication_factor", fmt.Sprint(i+1)))
	}

	for name, isCut := range map[string]bool{
		"Cassandra has more rows":      keyspacesOf(many[:1], true).Truncated,
		"too many replications":        keyspacesOf(many, false).Truncated,
		"a factor that cannot be read": keyspacesOf([]cql.Row{keyspaceRow("k", "SimpleStrategy", "replication_factor", "x")}, false).Truncated,
	} {
		if !isCut {
			t.Errorf("%s: got a whole list, want one that is cut off", name)
		}
	}
}

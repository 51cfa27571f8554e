package database

import (
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
)

// atLevels takes nodes as "DATACENTER READ WRITE", and names them a, b and so on.
func atLevels(described ...string) (nodes []nodeSettings) {
	for i, text := range described {
		words := strings.Fields(text)
		nodes = append(nodes, nodeSettings{Node: ringdb.Node{Address: string(rune('a' + i)), Datacenter: words[0]},
			Settings: ringdb.Settings{ReadLevel: words[1], WriteLevel: words[2]}})
	}
	return nodes
}

func TestOnlyALargeDatacenterMustReadAQuorum(t *testing.T) {
	nodes := atLevels("dc1 LOCAL_ONE ALL", "dc1 LOCAL_ONE ALL", "dc2 LOCAL_ONE ALL", "dc2 ONE ALL", "dc2 LOCAL_QUORUM ALL")
	if got, want := oneReplicaReaders(nodes), []string{"c", "d"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAWriteMustReachAQuorumOfEachDatacenter(t *testing.T) {
	for want, nodes := range map[string][]nodeSettings{
		"":                 atLevels("dc1 ONE LOCAL_QUORUM", "dc1 ONE QUORUM", "dc1 ONE EACH_QUORUM"),
		"b (ONE)":          atLevels("dc1 ONE ALL", "dc1 ONE ONE"),
		"a (LOCAL_QUORUM)": atLevels("dc1 ONE LOCAL_QUORUM", "dc2 ONE EACH_QUORUM"),
	} {
		if got := strings.Join(weakWriters(nodes), ", "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

package topology_test

import (
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
)

func owner(hostID, rack string) topology.Member {
	return topology.Member{HostID: hostID, Place: topology.Place{Datacenter: "dc1", Rack: rack}, State: topology.Normal, OwnsTokens: true,
		Addresses: topology.Addresses{Broadcast: netip.MustParseAddrPort("192.0.2.1:7000")}}
}

// test/model/replicas covers the rings that Cassandra's classes can judge. These are the others.
func TestLostBeyondCassandrasClasses(t *testing.T) {
	joining := owner("d", "r1")
	joining.State = topology.Joining

	quorums := []topology.Loss{{Keyspace: "shop", Level: topology.LocalQuorum, Datacenter: "dc1"}, {Keyspace: "shop", Level: topology.Quorum}}
	tests := []struct {
		name, strategy string
		further        []topology.Member
		down           []string
		want           topology.Outage
	}{
		{name: "a member named twice counts once", strategy: topology.Everywhere, down: []string{"a", "a"}},
		{name: "a member without a place makes each answer unknown", strategy: topology.NetworkTopology,
			further: []topology.Member{owner("d", "")}, down: []string{"a"},
			want: topology.Outage{Unknown: []string{"the data centre and rack of 192.0.2.1 are not known"}}},
		{name: "an unknown strategy is named", strategy: "OwnStrategy", down: []string{"a"},
			want: topology.Outage{Unknown: []string{"CSM does not know where OwnStrategy puts the replicas of shop"}}},
		{name: "writes may need a joining member", strategy: topology.NetworkTopology, further: []topology.Member{joining}, down: []string{"d"},
			want: topology.Outage{Unknown: []string{"192.0.2.1 joins the ring, so writes may need it"}}},
		{name: "a joining member is no replica", strategy: topology.Everywhere, further: []topology.Member{joining}, down: []string{"a"}},
		{name: "an unlisted member hides no known loss", strategy: topology.NetworkTopology, down: []string{"a", "b", "x"},
			want: topology.Outage{Losses: quorums, Unknown: []string{"a node is not matched with a member of the ring"}}},
		{name: "Everywhere survives two of five", strategy: topology.Everywhere,
			further: []topology.Member{owner("d", "r1"), owner("e", "r2")}, down: []string{"a", "b"}},
		{name: "Everywhere loses its quorum with two of four, even in one rack", strategy: topology.Everywhere,
			further: []topology.Member{owner("d", "r1")}, down: []string{"a", "d"}, want: topology.Outage{Losses: quorums}},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			r := topology.New(append([]topology.Member{owner("a", "r1"), owner("b", "r2"), owner("c", "r3")}, test.further...))
			r.Keyspaces = []topology.Keyspace{{Name: "shop", Strategy: test.strategy, Factors: map[string]topology.Factor{"dc1": {Replicas: 3}}}}

			got := r.Lost(test.down...)
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("Lost(%q) (-want +got):\n%s", test.down, diff)
			}
			if want := test.want.Losses == nil && test.want.Unknown == nil; got.IsNone() != want {
				t.Errorf("IsNone: got %t, want %t", got.IsNone(), want)
			}
		})
	}
}

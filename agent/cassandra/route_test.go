package cassandra_test

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestAPeerIsDialledWhereCassandraDialsIt(t *testing.T) {
	member := func(last byte, port uint32, datacenter string) *agentv1.RingMember {
		return &agentv1.RingMember{Address: []byte{203, 0, 113, last}, Port: port, Datacenter: datacenter}
	}
	view := &agentv1.RingView{Members: []*agentv1.RingMember{member(1, 0, "dc1"), member(2, 7000, "dc1"), member(2, 7001, "dc1"),
		member(3, 7000, "dc2"), member(4, 7000, "dc1")}}
	local := []*agentv1.LocalPeer{{BroadcastAddress: "203.0.113.1", ListenAddress: "10.1.0.1", StoragePort: 7000},
		{BroadcastAddress: "203.0.113.2", ListenAddress: "10.1.0.2", StoragePort: 7001}}

	for prefersLocal, want := range map[bool]string{
		false: "203.0.113.2:7001 203.0.113.3:7000 203.0.113.4:7000 203.0.113.1:7000 ",
		true:  "10.1.0.2:7001 203.0.113.3:7000 203.0.113.4:7000? 10.1.0.1:7000 ",
	} {
		i := &cassandra.Instance{Broadcast: netip.MustParseAddr("203.0.113.2"), StoragePort: 7000, PrefersLocal: prefersLocal}
		got := ""
		for _, p := range i.Peers(view, local) {
			got += fmt.Sprint(p.Dial, map[bool]string{true: "? ", false: " "}[p.IsGuess])
		}
		if got != want {
			t.Errorf("prefer_local=%t: got %q, want %q", prefersLocal, got, want)
		}
	}
}

func TestPreferLocalIsReadAsTheSnitchReadsIt(t *testing.T) {
	for _, c := range []struct {
		yaml, rackdc string
		want         bool
	}{
		{"endpoint_snitch: GossipingPropertyFileSnitch", "prefer_local=True", true},
		{"endpoint_snitch: GossipingPropertyFileSnitch", "# prefer_local=true", false},
		{"endpoint_snitch: PropertyFileSnitch", "prefer_local=true", false},
		{"endpoint_snitch: org.apache.cassandra.locator.Ec2MultiRegionSnitch", "", true},
		{"initial_location_provider: RackDCFileLocationProvider\nprefer_local_connections: true", "", true},
	} {
		dir := t.TempDir()
		for name, text := range map[string]string{"cassandra.yaml": "listen_address: 127.0.0.1\n" + c.yaml, "cassandra-rackdc.properties": c.rackdc} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}

		i, _, err := cassandra.Read(filepath.Join(dir, "cassandra.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		if i.PrefersLocal != c.want {
			t.Errorf("%q with %q: got %t, want %t", c.yaml, c.rackdc, i.PrefersLocal, c.want)
		}
	}
}

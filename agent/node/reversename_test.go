package node

import (
	"crypto/x509"
	"net/netip"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
)

func TestTheReverseNameOfTheClientsAddressIsReported(t *testing.T) {
	ring, clients := netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.9.0.1")
	inst := &cassandra.Instance{NativeTransport: true, Broadcast: ring, RPC: netip.IPv4Unspecified(), BroadcastRPC: clients,
		HostNames: []cassandra.HostName{{Name: "db1.ring.test", Addresses: []netip.Addr{ring}, Dialled: true}}}
	r := reverseName{address: ring, clients: []netip.Addr{clients},
		forClients: []cassandra.HostName{{Name: "db1.apps.test", Addresses: []netip.Addr{clients}}}}

	if got := r.addTo(inst); len(got) != 2 || got[1].Name != "db1.apps.test" || got[1].Dialled {
		t.Errorf("names: got %v, want db1.apps.test too, not dialled", got)
	}
	for certified, want := range map[string]int{"db1.ring.test": 1, "db1.apps.test": 0} {
		if got := uncertifiedClientName("node", &x509.Certificate{DNSNames: []string{certified}}, r.clientNames(inst)); len(got) != want {
			t.Errorf("a certificate for %s: got the findings %v, want %d", certified, got, want)
		}
	}

	inst.BroadcastRPC = netip.MustParseAddr("10.9.0.2")
	if got := r.addTo(inst); len(got) != 1 {
		t.Errorf("after a new address: got %v, want only the name of cassandra.yaml", got)
	}
}

package cassandra_test

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

const (
	firstID  = "00000000-0000-4000-8000-000000000001"
	secondID = "00000000-0000-4000-8000-000000000002"
)

func mustParseRing(t *testing.T, status string) *agentv1.RingView {
	t.Helper()

	view, err := cassandra.ParseRing(status)
	if err != nil {
		t.Fatal(err)
	}
	return view
}

func TestTheListingPlacesEachMember(t *testing.T) {
	for name, tt := range map[string]struct {
		status string
		want   []string
	}{
		"vnodes":                  {vnodes, []string{"dc1/rack 1:0", "dc2/rack2:0", "dc2/rack2:7000", "dc1/rack1:0"}},
		"one token each":          {"Datacenter: us east\r\n" + oneToken, []string{"us east/rack1:0"}},
		"no data centre":          {oneToken, []string{"/:0"}},
		"the snitch has refused":  {"UN  [::1]:7001  " + firstID + "  \n", []string{"/:7001"}},
		"gossip has yet to place": {"Datacenter: UNKNOWN_DC\nUN  10.0.0.1  " + firstID + "  UNKNOWN_RACK\n", []string{"/:0"}},
	} {
		var got []string
		for _, m := range mustParseRing(t, tt.status).Members {
			got = append(got, fmt.Sprintf("%s/%s:%d", m.Datacenter, m.Rack, m.Port))
		}

		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestTwoInstancesOnOneAddressAreToldApartByTheirPorts(t *testing.T) {
	const status = "Datacenter: west\nUN  10.0.0.1%s  " + firstID + "  a\nUN  10.0.0.1%s  " + secondID + "  b\n"
	withPorts, without := mustParseRing(t, fmt.Sprintf(status, ":7000", ":7001")), mustParseRing(t, fmt.Sprintf(status, "", ""))

	for _, tt := range []struct {
		view *agentv1.RingView
		port uint16
		want string
	}{
		{withPorts, 7000, firstID + " west/a"},
		{withPorts, 7001, secondID + " west/b"},
		{withPorts, 7002, " file/file"},
		{without, 7000, " file/file"},
	} {
		instance := &cassandra.Instance{Listen: netip.MustParseAddr("10.0.0.1"), StoragePort: tt.port}
		f := &agentv1.InstanceFacts{Ring: tt.view, Datacenter: "file", Rack: "file"}
		instance.Identify(f)

		if got := fmt.Sprintf("%s %s/%s", f.HostId, f.Datacenter, f.Rack); got != tt.want {
			t.Errorf("port %d: got %q, want %q", tt.port, got, tt.want)
		}
	}
}

package node

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
)

func TestOnlyAnAddressThatPeersVerifyPages(t *testing.T) {
	inst := &cassandra.Instance{Listen: netip.MustParseAddr("10.0.0.2"), StoragePort: 7000, NativePort: 9042}
	inst.Internode.Enabled = true

	for name, c := range map[string]struct {
		port     cassandra.Port
		verifies bool
		missing  []string
		want     []string
	}{
		"nothing is missing": {inst.InternodePort(), true, nil, nil},
		"peers verify it":    {inst.InternodePort(), true, []string{"10.0.0.2"}, []string{"address-not-certified", "address-refused"}},
		"peers do not":       {inst.InternodePort(), false, []string{"10.0.0.2"}, []string{"address-not-certified"}},
		"the clients' store": {inst.CQLPort(), true, []string{"10.0.0.2"}, []string{"address-not-certified"}},
		"a new rpc_address":  {inst.InternodePort(), true, []string{"10.0.0.3"}, []string{"address-not-certified"}},
	} {
		inst.Internode.EndpointVerification = c.verifies

		var got []string
		for _, f := range addressFindings(inst, &cassandra.Store{Ports: []cassandra.Port{c.port}}, c.missing) {
			got = append(got, f.Code)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

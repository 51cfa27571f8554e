package agenttest

import (
	"context"
	"net/netip"
	"os"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/links"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func TestRemoteJMXClientsAreSeenBeforeAClusterIsSecured(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	h := newHost(w, "n1", keystore.PKCS12)
	yaml, err := os.ReadFile(h.conf.Cassandra[0].Config)
	must(t, err)
	must(t, os.WriteFile(h.conf.Cassandra[0].Config, append(yaml, "jmx_server_options: {enabled: true, remote: true}\n"...), 0o600))

	from := func(client string) []links.Link {
		return []links.Link{{Local: netip.MustParseAddrPort("10.0.0.1:7199"), Remote: netip.MustParseAddrPort(client + ":40000")}}
	}
	reported := func() []string {
		c, err := state.Read(t.Context(), w.log.Store, func(ctx context.Context, q state.Querier) (protection.Cluster, error) {
			return protection.ReadCluster(ctx, q, cluster, w.now())
		})
		must(t, err)
		return c.JMXClients()
	}

	k := &kernel{list: from("10.9.0.1")}
	h.table, h.conf.Mode = k, "observe"
	h.start()
	w.await("a client that was there first is reported", func() bool { return slices.Equal(reported(), []string{"10.9.0.1"}) })

	k.mu.Lock()
	k.list = from("10.9.0.2")
	k.mu.Unlock()
	w.await("a later client is reported too", func() bool { return slices.Equal(reported(), []string{"10.9.0.1", "10.9.0.2"}) })
}

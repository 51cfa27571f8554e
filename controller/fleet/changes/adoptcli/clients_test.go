package adoptcli

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

func TestThePlanPromisesClientsOnlyTheTimeThatTheyGet(t *testing.T) {
	const waits, goesOn = "the others wait until its clients have reconnected", "CSM does not wait for you"
	seen := []api.PlanClient{{Seen: true, Detail: "10.4.0.17 speaks TLS to n1"}}
	for name, c := range map[string]struct {
		change func(*ring)
		want   []string
	}{
		"no client is seen": {func(*ring) {}, []string{"pins a node's certificate", "seen no TLS client", goesOn}},
		"a client is seen":  {func(r *ring) { r.Plan.Clients = seen }, []string{"client: 10.4.0.17", waits}},
		"one node has TLS":  {func(r *ring) { r.Plan.Clients = seen; withoutTLS(r, "plaintext") }, []string{"client: 10.4.0.17", goesOn}},
		"the agents have no login": {func(r *ring) { r.Plan.Clients = []api.PlanClient{{Name: "unseen", Seen: true}} },
			[]string{"the others wait for you", "csm rotation resume --except unseen"}},
		"only links have TLS": {func(r *ring) { each(r, func(n *api.Node) { n.Stores[0].Name = n.Name + "/stores/internode" }) },
			[]string{"no known client must change"}},
	} {
		r := foreignRing()
		c.change(&r)
		got := makePlan(r).text(func(words string) string { return "csm " + words })

		for _, want := range c.want {
			if !strings.Contains(got, want) {
				t.Errorf("%s: got\n%s\nwant %q", name, got, want)
			}
		}
	}
}

// withoutTLS takes TLS from the second node. proof is what the controllers say of it.
func withoutTLS(r *ring, proof string) {
	r.Nodes[1].Stores, r.Plan.Members[1].InternodeProof = nil, proof
}

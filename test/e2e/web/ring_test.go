//go:build linux && components

package web

import (
	"encoding/json"
	"net/netip"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/handmade"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

func TestThreeNodesAreSecuredRotatedAndReplaced(t *testing.T) {
	onlyInFull(t)
	runOnThreeNodes(t, ring.Options{Plaintext: true}, "secure.mjs")
}

func TestThreeNodesAreAdopted(t *testing.T) {
	onlyInFull(t)
	runOnThreeNodes(t, ring.Options{}, "adopt.mjs")
}

// runOnThreeNodes starts three real nodes, and prepares a fourth that the script may start in place of the third.
func runOnThreeNodes(t *testing.T, options ring.Options, script string) {
	dist, err := ring.Prepare(t.Context(), "../../../build/cassandra/"+ring.Version, false, func(text string) { t.Log(text) })
	must(t, err)
	hosts, err := process.Claim(170, 4, ring.StoragePort, ring.NativePort)
	must(t, err)
	t.Cleanup(hosts.Release)

	options.Dir, options.Cluster, options.Seeds = t.TempDir(), "Bücher EU", 2
	options.Addresses = []netip.Addr{hosts.Host(1), hosts.Host(2), hosts.Host(3)}
	r, err := ring.New(dist, options)
	must(t, err)
	t.Cleanup(r.Kill)
	previousCA := handmade.New(t)
	for _, node := range r.Nodes {
		node.JVM = append(node.JVM, ring.QuickRestarts...)
		killAfterRestarts(t, node)
		if !r.Plaintext {
			previousCA.Equip(node)
		}
	}
	must(t, r.Start(t.Context()))

	spare, err := r.Add(hosts.Host(4), "dc1")
	must(t, err)
	spare.JVM = append(spare.JVM, "-Dcassandra.replace_address_first_boot="+r.Nodes[2].Address.String())
	killAfterRestarts(t, spare)
	startSpare, err := spare.Command()
	must(t, err)

	site, err := json.Marshal(map[string]any{"nodes": r.Nodes[:3], "spare": spare, "startSpare": startSpare})
	must(t, err)
	runScript(t, startControllers(t, "lab", "eu-west"), script, "CSM_RING="+string(site))
}

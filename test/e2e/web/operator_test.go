//go:build linux && components

package web

import (
	"bytes"
	"encoding/json"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/handmade"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

func TestJourneysOnCassandra(t *testing.T) {
	onlyInFull(t)
	dist, err := ring.Prepare(t.Context(), "../../../build/cassandra/"+ring.Version, false, func(text string) { t.Log(text) })
	must(t, err)
	for _, name := range []string{"legacy", "shop", "older"} {
		t.Run(name, func(t *testing.T) {
			hosts, err := process.Claim(170, 1, ring.StoragePort, ring.NativePort)
			must(t, err)
			t.Cleanup(hosts.Release)
			r, err := ring.New(dist, ring.Options{Dir: t.TempDir(), Cluster: name, Addresses: []netip.Addr{hosts.Host(1)},
				Plaintext: name != "legacy"})
			must(t, err)
			t.Cleanup(r.Kill)
			node := r.Nodes[0]
			killAfterRestarts(t, node)
			if !r.Plaintext {
				handmade.New(t).Equip(node)
			}
			must(t, r.Start(t.Context()))
			nodes, err := json.Marshal(map[string]*ring.Node{name: node})
			must(t, err)
			runScript(t, startControllers(t, "lab", "eu-west"), "operator.mjs", "CSM_NODES="+string(nodes), "CSM_SCENARIOS=^"+name)
		})
	}
}

// killAfterRestarts ends a Cassandra that the agent's hook has started, which is not the test's child.
func killAfterRestarts(t *testing.T, node *ring.Node) {
	mark := "-Dcsm.test.node=" + node.Dir // unique to this run
	node.JVM = append(node.JVM, mark)
	t.Cleanup(func() {
		lines, _ := filepath.Glob("/proc/[0-9]*/cmdline")
		for _, path := range lines {
			line, _ := os.ReadFile(path)
			if pid, err := strconv.Atoi(filepath.Base(filepath.Dir(path))); err == nil && bytes.Contains(line, []byte(mark)) {
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
		}
	})
}

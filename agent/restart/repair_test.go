//go:build unix

package restart_test

import (
	"os"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

var onlyInternodeTLS = []string{nodeconfig.InternodeTLS}

// protectedNode runs with the operator's own stores.
func protectedNode(t *testing.T) (n *node, model nodeconfig.Settings) {
	n = nodeWithTLS(t, "  keystore: KEYS\n")
	n.startCassandra("2")
	return n, *n.look().Settings()
}

func TestARepairBringsBackTheNodesOwnStoresOrNone(t *testing.T) {
	for name, c := range map[string]struct {
		saved, shared bool
		reason        string
	}{
		"both have the keys":      {true, true, ""},
		"only the agent has them": {true, false, "no-yaml-copy"},
		"neither has them":        {false, false, "no-yaml-copy"},
	} {
		t.Run(name, func(t *testing.T) {
			n, model := protectedNode(t)
			if c.saved {
				n.must(n.runner.SaveKeys(onlyInternodeTLS))
			}
			if c.shared {
				n.must(n.runner.ShareKeys(t.Context()))
			}

			n.writeYAML(head)
			err := n.runner.Repair(t.Context(), onlyInternodeTLS, model)
			if c.reason != "" {
				expectReason(t, "the repair", err, c.reason)
				n.expectYAML(head)
			} else if err != nil || !strings.Contains(n.yaml(), "secret1") {
				t.Errorf("got %q, %v; want the node's own stores", n.yaml(), err)
			}
		})
	}
}

func TestTheKeysOfAWeakerFileAreNotSaved(t *testing.T) {
	n, _ := protectedNode(t)
	n.must(n.runner.SaveKeys(onlyInternodeTLS))
	want := n.runner.Keys().Digest()

	n.writeYAML(head)
	n.must(n.runner.SaveKeys(onlyInternodeTLS))
	if got := n.runner.Keys().Digest(); got != want {
		t.Errorf("the agent's keys: got %s, want %s", got, want)
	}
	expectReason(t, "the helper's keys", n.runner.ShareKeys(t.Context()), "helper-refused")
}

func TestARepairNeedsValuesForEachProtection(t *testing.T) {
	n := newNode(t, head, "")

	expectReason(t, "a model without TLS", n.runner.Repair(t.Context(), onlyInternodeTLS, *n.look().Settings()), "bad-settings")
}

func TestASecuredNodeGetsItsOwnStoresBackWithoutARecord(t *testing.T) {
	n, _ := protectedNode(t)
	n.runner.HasInstalled = func(string) bool { return false }
	n.must(n.runner.SaveKeys(onlyInternodeTLS), os.WriteFile(n.StoreFolder+"/k", []byte("its own"), 0o600))

	n.writeYAML(head)
	n.look()
	if got := n.runner.Findings(); len(got) > 0 {
		t.Errorf("got %v, want no blocker", got)
	}
}

func TestARepairKeepsMedusasRestoreWorking(t *testing.T) {
	for port, want := range map[string]bool{"7000": true, "7443": false} {
		n, model := protectedNode(t)
		n.must(n.runner.SaveKeys(onlyInternodeTLS), n.runner.ShareKeys(t.Context()))
		model.SSLStoragePort = port

		n.writeYAML(head)
		n.must(n.runner.Repair(t.Context(), onlyInternodeTLS, model))

		if got := strings.Contains(n.yaml(), "ssl_storage_port: "+port); got != want {
			t.Errorf("got %q, want ssl_storage_port: %s in it: %t", n.yaml(), port, want)
		}
	}
}

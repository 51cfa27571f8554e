//go:build unix

package restart_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

func TestTheCQLPortKeepsItsStoreOnTheWayToThePeerCAAndBack(t *testing.T) {
	const script = "# the operator's options\n"
	n := newNode(t, "listen_address: 127.0.0.1\n", "")
	n.must(os.WriteFile(n.look().EnvFile(), []byte(script), 0o644))
	want := n.look().Settings().After(nodeconfig.Require, false)

	for _, step := range []nodeconfig.PeerTrust{3, 2, 1, 0, 1, 2, 3, 0} {
		want.Internode.Peers, want.JVM = step, nodeconfig.JVM{GuardJMX: step > 1, PostQuantum: step > 2}
		n.must(n.EditFrom(t.Context(), restart.Recall{}, want, password))
		if got := *n.look().Settings(); got != want {
			t.Fatalf("got %+v, want %+v", got, want)
		}

		stores := []string{"", ""}
		for i, s := range n.look().Stores {
			stores[i] = s.Name
		}
		if !slices.Equal(stores, []string{"node", step.Store()}) {
			t.Errorf("step %d: got the stores %q, want node and %q", step, stores, step.Store())
		}
	}

	if got, err := os.ReadFile(n.look().EnvFile()); string(got) != script {
		t.Errorf("cassandra-env.sh: got %q, %v; want %q", got, err, script)
	}
}

func TestStoresKeepTheirPasswordWhenTLSReturnsAfterARollback(t *testing.T) {
	const laterPassword = "ZYXWVUTSRQPONMLKJIHGFEDCBA"
	for name, c := range map[string]struct{ first, second nodeconfig.PeerTrust }{
		"without the peer CA": {nodeconfig.OnlyPeerCA, nodeconfig.NoPeerCA},
		"with the peer CA":    {nodeconfig.NoPeerCA, nodeconfig.OnlyPeerCA},
		"as before":           {nodeconfig.OnlyPeerCA, nodeconfig.OnlyPeerCA},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, head, "")
			plain := *n.look().Settings()
			secured := plain.After(nodeconfig.Require, false)

			secured.Internode.Peers = c.first
			n.must(n.EditFrom(t.Context(), restart.Recall{}, secured, password))
			n.must(n.EditFrom(t.Context(), restart.Recall{}, plain, password))

			n.look()
			if got := n.runner.Findings(); len(got) > 0 {
				t.Errorf("blockers after the rollback: got %v, want none", got)
			}

			secured.Internode.Peers = c.second
			n.must(n.EditFrom(t.Context(), restart.Recall{}, secured, laterPassword))
			if got := strings.Count(n.yaml(), password); got != 4 {
				t.Errorf("keys with the first password: got %d, want 4 in\n%s", got, n.yaml())
			}
		})
	}
}

func TestAForeignFileAtThePathOfANewStoreBlocksThePlan(t *testing.T) {
	for file, store := range map[string]string{"node-keystore.p12": "node", "node-truststore.p12": "node", "csm-peers.node-keystore.p12": "peers"} {
		t.Run(file, func(t *testing.T) {
			n := newNode(t, head, "")
			n.must(os.WriteFile(n.StoreFolder+"/"+file, []byte("old"), 0o600))
			n.look()

			n.runner.HasInstalled = func(name string) bool { return name != store }
			if got := n.runner.Findings(); len(got) != 1 || !strings.HasSuffix(got[0].Remedy, "/"+file) {
				t.Errorf("a foreign file: got %v, want one blocker that names it", got)
			}

			n.runner.HasInstalled = func(name string) bool { return name == store }
			if got := n.runner.Findings(); len(got) > 0 {
				t.Errorf("the agent's own file: got %v, want no blocker", got)
			}
		})
	}
}

func TestAStoreInUseIsNeverCalledUnused(t *testing.T) {
	n := newNode(t, head, "")
	keystore, truststore := n.StoreFolder+"/client-keystore.p12", n.StoreFolder+"/client-truststore.p12"
	yaml := head + "server_encryption_options:\n  internode_encryption: all\n  store_type: PKCS12\n" +
		"  keystore: " + nodeconfig.Quote(keystore) + "\n  keystore_password: secret1\n" +
		"  truststore: " + nodeconfig.Quote(truststore) + "\n  truststore_password: secret1\n"
	n.must(os.WriteFile(n.Config, []byte(yaml), 0o640), os.WriteFile(keystore, []byte("in use"), 0o600))
	n.look()

	n.runner.HasInstalled = func(string) bool { return false }
	if got := n.runner.Findings(); len(got) > 0 {
		t.Errorf("got %v, want no blocker", got)
	}
}

// nodeWithTLS has more keys in its internode section. KEYS is the path of its keystore.
func nodeWithTLS(t *testing.T, more string) *node {
	n := newNode(t, head, "")
	yaml := head + "server_encryption_options:\n  internode_encryption: all\n  optional: false\n  keystore_password: secret1\n" +
		"  truststore: TRUST\n  truststore_password: secret1\n" + more
	paths := strings.NewReplacer("KEYS", nodeconfig.Quote(n.StoreFolder+"/k"), "TRUST", nodeconfig.Quote(n.StoreFolder+"/t"))
	n.must(os.WriteFile(n.Config, []byte(paths.Replace(yaml)), 0o640))
	return n
}

func TestTheOutboundKeystoreFollowsTheKeystore(t *testing.T) {
	n := nodeWithTLS(t, "  keystore: KEYS\n  outbound_keystore: KEYS\n  outbound_keystore_password: secret1\n")
	before, want := n.yaml(), *n.look().Settings()
	if got := n.runner.WhyNoPeerStores(); got != "" {
		t.Errorf("got the obstacle %q, want none", got)
	}

	for _, step := range []nodeconfig.PeerTrust{1, 2, 3, 0, 3, 2, 1, 0} {
		want.Internode.Peers = step
		n.must(n.EditFrom(t.Context(), restart.Recall{}, want, password))
		if got := strings.Count(n.yaml(), step.File(n.StoreFolder + "/k")[len(n.StoreFolder):]+`"`); got != 2 {
			t.Errorf("step %d: got %d keys with its keystore, want 2 in\n%s", step, got, n.yaml())
		}
	}
	if got := n.yaml(); got != before {
		t.Errorf("the way back: got %q, want %q", got, before)
	}
}

func TestAnEditThatCannotMoveTheStoresIsKnownBeforehand(t *testing.T) {
	n := nodeWithTLS(t, "  keystore: &keys KEYS\nclient_encryption_options:\n  keystore: *keys\n  keystore_password: secret1\n")
	n.look()

	if got := n.runner.WhyNoPeerStores(); !strings.Contains(got, "anchors") {
		t.Errorf("got %q, want an obstacle that names anchors", got)
	}
}

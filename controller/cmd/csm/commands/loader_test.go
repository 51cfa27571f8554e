//go:build components

package commands_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func TestTheLoadersCredentialOpensOnlyItsOwnCluster(t *testing.T) {
	t.Parallel()
	u, dir := newUser(t), t.TempDir()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	prod, other := u.w.Cluster("prod"), u.w.Cluster("other")
	command := "cluster loader-credential prod --ip 10.0.0.9 --reason restore --out-dir " + dir
	u.prints(3, command)

	for node, cluster := range map[string]string{"n1": prod, "n2": other} {
		agent := u.w.Join(cluster, node)
		agent.Store.Store = "peers"
		agent.Report()
	}
	must((&peers.Keeper{Store: u.w.Log.Store, Authorities: u.w.Authorities, Clock: u.w.Log.Clock}).Upkeep(t.Context()))
	u.prints(2, command+" --ttl 25h")
	u.prints(0, command+" --dry-run")
	u.prints(0, command, "sstableloader.yaml")
	u.prints(2, command) // it never replaces a key

	settings, err := os.ReadFile(filepath.Join(dir, "sstableloader.yaml"))
	must(err)
	data, err := os.ReadFile(filepath.Join(dir, "keystore.p12"))
	must(err)
	keys, err := keystore.DecodeKeyStore(keystore.PKCS12, data, regexp.MustCompile(`password: "(\w+)"`).FindSubmatch(settings)[1])
	must(err)

	now := u.w.Log.Clock.Now()
	for cluster, want := range map[string]bool{prod: true, other: false} {
		ders, err := peers.Anchors(t.Context(), u.w.Log.Store, cluster, "peers", now)
		must(err)
		anchors, err := certificate.ParseAll(ders)
		must(err)
		if err := certificate.VerifyChain(keys.Leaf(), nil, anchors, now); (err == nil) != want || len(anchors) != 1 {
			t.Errorf("%s, with %d peer CAs: got %v, want trusted: %t", cluster, len(anchors), err, want)
		}
	}
}

// peerCluster has one node with the store peers.
type peerCluster struct{ user }

// create lets a node join whose truststore has these CAs.
func (c peerCluster) create(node string, trusted ...[]byte) string {
	c.w.Log.Clock.Advance(time.Second)
	cluster := c.w.Cluster("prod")
	agent := c.w.Join(cluster, node)
	agent.Store.Store = "peers"
	for _, der := range trusted {
		sum := certificate.Fingerprint(der)
		agent.Store.Anchors = append(agent.Store.Anchors, sum[:])
	}
	agent.Report()
	return cluster
}

// peerCA returns the only CA that the nodes are told to trust, and checks that it also signs.
func (c peerCluster) peerCA(cluster string) []byte {
	c.must((&peers.Keeper{Store: c.w.Log.Store, Authorities: c.w.Authorities, Clock: c.w.Log.Clock}).Upkeep(c.t.Context()))
	anchors, err := peers.Anchors(c.t.Context(), c.w.Log.Store, cluster, "peers", c.w.Log.Clock.Now())
	c.must(err)
	if len(anchors) != 1 {
		c.t.Fatalf("got %d peer CAs, want 1", len(anchors))
	}

	ca, err := c.w.Authorities.Get(c.t.Context(), "tenants/default/authorities/internal")
	c.must(err)
	root := slices.IndexFunc(ca.Issuers, func(i authority.Issuer) bool { return i.Kind == authority.Root })
	signer, err := c.w.Authorities.PeerOf(c.t.Context(), ca.Issuers[root].Name, cluster)
	c.must(err)
	if !bytes.Equal(signer.Certificate.Raw, anchors[0]) {
		c.t.Errorf("got %s as the signer, want the CA that the nodes trust", signer.Name)
	}
	return anchors[0]
}

func (c peerCluster) delete(node string) {
	for _, command := range []string{"node remove prod/" + node, "node delete prod/" + node, "cluster delete prod"} {
		c.confirms(command + " --reason test")
	}
}

func TestANewClusterInheritsAPeerCAOnlyWithTheRingThatTrustsIt(t *testing.T) {
	t.Parallel()
	c := peerCluster{newUser(t)}
	first := c.peerCA(c.create("n1"))

	c.delete("n1")
	if !bytes.Equal(c.peerCA(c.create("n2", first)), first) {
		t.Error("the same ring got another peer CA, so its nodes could not link")
	}

	c.delete("n2")
	cluster := c.create("n3")
	second := c.peerCA(cluster)
	if bytes.Equal(second, first) {
		t.Error("a new ring got the peer CA of the deleted cluster")
	}
	if !bytes.Equal(c.peerCA(cluster), second) {
		t.Error("the new cluster did not keep its peer CA")
	}
}

// fullHSM creates no key.
type fullHSM struct{ authority.Keys }

func (fullHSM) CreateKey(context.Context, string, algorithm.Key, string) (keyring.KeyInfo, error) {
	return keyring.KeyInfo{}, errors.New("the token is full")
}

func TestAPeerCAThatCannotBeCreatedIsReportedUntilItExists(t *testing.T) {
	t.Parallel()
	c := peerCluster{newUser(t)}
	cluster, log := c.create("n1"), c.w.Log
	keeper := &peers.Keeper{Store: log.Store, Clock: log.Clock,
		Authorities: authority.New(log.Store, log, fullHSM{c.w.Keyring}, log.Clock, rand.Reader, authority.Options{})}
	if keeper.Upkeep(t.Context()) == nil {
		t.Fatal("got no error without a key")
	}
	c.must(keeper.Upkeep(t.Context())) // it pauses

	got, err := keeper.Conditions(t.Context())
	c.must(err)
	if len(got) != 1 || got[0].Resource != cluster || !strings.Contains(got[0].Message, "the token is full") {
		t.Errorf("got %+v, want one condition with the cause", got)
	}

	c.peerCA(cluster) // by another controller
	if got, err := keeper.Conditions(t.Context()); len(got) > 0 || err != nil {
		t.Errorf("got %+v and %v, want no condition", got, err)
	}
}

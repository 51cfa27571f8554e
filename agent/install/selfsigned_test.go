package install_test

import (
	"crypto/x509"
	"os"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// servingOnlyClients is a node whose CQL port serves l, and loads no truststore.
func servingOnlyClients(t *testing.T, l cassandratest.Leaf) *world {
	t.Helper()
	w := newWorld(t, keystore.PEM)
	w.store.Name, w.store.TrustUnused, w.store.ClientAuth = cassandra.StoreClient, true, false
	cassandratest.Write(t, w.store, l, w.ca.Root)
	if err := os.Remove(w.store.TruststorePath); err != nil {
		t.Fatal(err)
	}

	w.node.Restart(t)
	return w
}

func (w *world) trustPlan() install.Plan {
	return install.Plan{Site: w.site(), Claim: "trust", Generation: 5, Anchors: []*x509.Certificate{w.ca.Root}}
}

func (w *world) wantProven(what string, p install.Plan) {
	w.t.Helper()
	if o, err := w.installer().Run(w.t.Context(), p); err != nil || o.Result != proven {
		w.t.Fatalf("%s: got %v, %v, want it proven", what, o.Result, err)
	}
}

func TestACQLPortWithoutATruststoreIsTakenOverAndGivenBack(t *testing.T) {
	forServers := func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }
	for name, l := range map[string]cassandratest.Leaf{
		"self-signed":             cassandratest.SelfSigned(t, false),
		"self-signed, and a CA":   cassandratest.SelfSigned(t, true),
		"of a CA, for servers":    cassandratest.NewCA(t, "theirs").Leaf(forServers),
		"of a CA, for both sides": cassandratest.NewCA(t, "theirs").Leaf(),
	} {
		t.Run(name, func(t *testing.T) {
			w := servingOnlyClients(t, l)

			w.wantProven("adding trust", w.trustPlan())
			w.serves(leafSum(l.Chain))
			w.wantProven("the take-over", w.plan(6))

			back := w.trustPlan()
			back.Generation, back.GiveBack = 7, leafSum(l.Chain)
			w.wantProven("the way back", back)
			w.serves(leafSum(l.Chain))
		})
	}
}

func TestAFailedTakeoverReturnsToASelfSignedLeaf(t *testing.T) {
	l := cassandratest.SelfSigned(t, false)
	w := servingOnlyClients(t, l)
	w.wantProven("adding trust", w.trustPlan())
	w.node.IgnoreReloads(true)

	if o, err := w.installer().Run(t.Context(), w.plan(6)); o.Result != rolledBack {
		t.Errorf("got %v, %v, want it rolled back", o.Result, err)
	}
}

func TestATruststoreOfSelfSignedLeavesIsTakenOver(t *testing.T) {
	l := cassandratest.SelfSigned(t, true)
	w := newWorld(t, keystore.PEM)
	cassandratest.Write(t, w.store, l, l.Chain[0], cassandratest.SelfSigned(t, true).Chain[0])
	w.node.Restart(t)

	w.wantProven("adding trust", w.trustPlan())
	w.wantProven("the take-over", w.plan(6))
}

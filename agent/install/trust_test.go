package install_test

import (
	"bytes"
	"context"
	"crypto/x509"
	"os"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// onboarding plans to add our CA to a foreign truststore.
func onboarding(w *world) install.Plan {
	return install.Plan{Site: w.site(), Claim: "claim", Generation: 1, Anchors: []*x509.Certificate{w.ca.Root}}
}

func (w *world) anchorsOnDisk() []*x509.Certificate {
	w.t.Helper()
	cs, err := keystore.DecodeTrustStore(w.store.Format, w.read(w.store.TruststorePath), w.store.TruststorePassword)
	if err != nil {
		w.t.Fatal(err)
	}
	return cs
}

func (w *world) read(path string) []byte {
	w.t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		w.t.Fatal(err)
	}
	return data
}

func (w *world) write(path string, data []byte) {
	w.t.Helper()
	if err := os.WriteFile(path, data, 0o644); err != nil {
		w.t.Fatal(err)
	}
}

// holds fails unless all of these certificates are anchors on disk.
func (w *world) holds(cs ...*x509.Certificate) {
	w.t.Helper()
	have := w.anchorsOnDisk()
	for _, c := range cs {
		if !slices.ContainsFunc(have, c.Equal) {
			w.t.Errorf("%s is trusted no more", certificate.Subject(c))
		}
	}
}

func TestWhatStandsBehindAByteOrderMarkStaysTrusted(t *testing.T) {
	w := newWorld(t, keystore.PEM)
	ring, other := cassandratest.NewCA(t, "ring"), cassandratest.NewCA(t, "other datacentre")
	cassandratest.Write(t, w.store, ring.Leaf(), other.Root, ring.Root)
	w.write(w.store.TruststorePath, append([]byte("\ufeff"), w.read(w.store.TruststorePath)...))
	if o, err := w.installer().Run(context.Background(), onboarding(w)); err != nil {
		t.Fatalf("%v %v", o.Result, err)
	}
	w.holds(other.Root, ring.Root, w.ca.Root)
}

func TestTheLeafOfAKeyEntryStaysTrusted(t *testing.T) {
	w := newWorld(t, keystore.JKS)
	ring := cassandratest.NewCA(t, "ring")
	l := ring.Leaf()
	cassandratest.Write(t, w.store, l, ring.Root)
	own := w.read(w.store.KeystorePath) // a copy of the keystore as truststore: Cassandra trusts the leaf in it
	w.write(w.store.TruststorePath, own)
	w.node.Stop()
	if o, err := w.installer().Run(context.Background(), onboarding(w)); err != nil {
		t.Fatalf("%v %v", o.Result, err)
	}
	w.holds(l.Chain[0], w.ca.Root)
}

func TestATruststoreKeepsTheFormatOfItsFile(t *testing.T) {
	w := newWorld(t, keystore.JKS)
	ring := cassandratest.NewCA(t, "ring")
	cassandratest.Write(t, w.store, ring.Leaf(), ring.Root)
	data, err := keystore.EncodeTrustStore(keystore.PKCS12, []*x509.Certificate{ring.Root}, w.store.TruststorePassword)
	if err != nil {
		t.Fatal(err)
	}
	w.write(w.store.TruststorePath, data)
	if o, err := w.installer().Run(context.Background(), onboarding(w)); err != nil {
		t.Fatalf("%v %v", o.Result, err)
	}
	if f := keystore.Sniff(w.read(w.store.TruststorePath)); f != keystore.PKCS12 {
		t.Errorf("it is %s now", f)
	}
	w.holds(ring.Root, w.ca.Root)
}

func TestATruststoreThatCannotBeReadIsNotReplaced(t *testing.T) {
	w := newWorld(t, keystore.PKCS12)
	ring := cassandratest.NewCA(t, "ring")
	cassandratest.Write(t, w.store, ring.Leaf(), ring.Root)
	data, err := keystore.EncodeTrustStore(keystore.PKCS12, []*x509.Certificate{ring.Root}, []byte("of last year"))
	if err != nil {
		t.Fatal(err)
	}
	w.write(w.store.TruststorePath, data)
	w.node.Stop() // under a running node there is no way back either
	p := w.plan(1)
	p.NoWayBack = true // this applies to an expired leaf, not to trust
	if o, err := w.installer().Run(context.Background(), p); o.Result != refused || !fault.HasReason(err, "trust-unknown") {
		t.Errorf("%v %v", o.Result, err)
	}
	if !bytes.Equal(w.read(w.store.TruststorePath), data) {
		t.Error("the truststore was changed all the same")
	}
	if err := os.Remove(w.store.TruststorePath); err != nil {
		t.Fatal(err)
	}
	if o, err := w.installer().Run(context.Background(), p); err != nil {
		t.Errorf("an operator moved it away, as nothing in it is needed: %v %v", o.Result, err)
	}
}

func TestAnAnchorThatCassandraOverlooksIsNotWrittenOver(t *testing.T) {
	w := newWorld(t, keystore.PEM)
	ring, other := cassandratest.NewCA(t, "ring"), cassandratest.NewCA(t, "other datacentre")
	cassandratest.Write(t, w.store, ring.Leaf(), ring.Root)
	joined := append(bytes.TrimSpace(certificate.EncodePEM(ring.Root)), certificate.EncodePEM(other.Root)...)
	w.write(w.store.TruststorePath, joined)
	if o, err := w.installer().Run(context.Background(), onboarding(w)); o.Result != refused || !fault.HasReason(err, "trust-overlooked") {
		t.Errorf("%v %v", o.Result, err)
	}
	if !bytes.Equal(w.read(w.store.TruststorePath), joined) {
		t.Error("the truststore was changed all the same")
	}
}

func TestAnAnchorThatSomebodyAddsToOurTruststoreStays(t *testing.T) {
	w := running(t, keystore.PKCS12)
	app := cassandratest.NewCA(t, "application")
	data, err := keystore.EncodeTrustStore(keystore.PKCS12, []*x509.Certificate{w.ca.Root, app.Root}, w.store.TruststorePassword)
	if err != nil {
		t.Fatal(err)
	}
	w.write(w.store.TruststorePath, data)
	for range 3 {
		if o, err := w.installer().Restore(context.Background(), w.site()); o != nil || err != nil {
			t.Fatalf("an added anchor is no change to undo: %+v %v", o, err)
		}
	}
	if !bytes.Equal(w.read(w.store.TruststorePath), data) {
		t.Error("the truststore was written again")
	}
	// A damaged keystore is restored, and no anchor is lost.
	w.write(w.store.KeystorePath, []byte("damaged"))
	if o, err := w.installer().Restore(context.Background(), w.site()); err != nil || o.Result != proven {
		t.Fatalf("restore: %+v %v", o, err)
	}
	w.holds(w.ca.Root, app.Root)
	if o, err := w.installer().Run(context.Background(), w.plan(2)); err != nil {
		t.Fatalf("a renewal after it: %v %v", o.Result, err)
	}
	w.holds(w.ca.Root, app.Root)
	w.clean()
}

func TestARestoreKeepsWhatWasAddedBesideTheDamage(t *testing.T) {
	w := running(t, keystore.PEM)
	app := cassandratest.NewCA(t, "application")
	w.write(w.store.TruststorePath, certificate.EncodePEM(app.Root)) // ours is gone, theirs is there
	if o, err := w.installer().Restore(context.Background(), w.site()); err != nil || o.Result != proven {
		t.Fatalf("restore: %+v %v", o, err)
	}
	w.holds(w.ca.Root, app.Root)
	if o, err := w.installer().Restore(context.Background(), w.site()); o != nil || err != nil {
		t.Errorf("what was restored counts as changed: %+v %v", o, err)
	}
}

func TestAnOldTruststoreDoesNotUndoARetire(t *testing.T) {
	w, next := rotated(t, keystore.PEM)
	before := w.read(w.store.TruststorePath)
	retire := install.Plan{Site: w.site(), Generation: 5, Anchors: []*x509.Certificate{next.Root}, Shrink: true, Withdraw: sums(w.ca.Root)}
	if o, err := w.installer().Run(context.Background(), retire); err != nil || o.Result != proven {
		t.Fatalf("retire: %v %v", o.Result, err)
	}
	w.write(w.store.TruststorePath, before)
	if o, err := w.installer().Restore(context.Background(), w.site()); err != nil || o.Result != proven {
		t.Fatalf("restore: %+v %v", o, err)
	}
	w.holds(next.Root)
	w.trusts(1)
}

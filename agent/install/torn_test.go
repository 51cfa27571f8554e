package install_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// loseCopies removes the pairs that the agent keeps to put back.
func (w *world) loseCopies() {
	w.t.Helper()
	if err := os.RemoveAll(filepath.Join(w.state, w.store.Name, "generations")); err != nil {
		w.t.Fatal(err)
	}
}

func cut(t *testing.T, path string, to int) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, data[:min(to, len(data))], 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestOnlyAStoreOfOursThatCannotBePutBackIsTorn(t *testing.T) {
	for _, format := range []keystore.Format{keystore.PKCS12, keystore.JKS, keystore.PEM} {
		for name, c := range map[string]struct {
			change func(*world)
			torn   bool
		}{
			"as it was left":            {func(w *world) { w.loseCopies() }, false},
			"cut off, with a copy":      {func(w *world) { cut(t, w.store.KeystorePath, 300) }, false},
			"cut off, without":          {func(w *world) { cut(t, w.store.KeystorePath, 300); w.loseCopies() }, true},
			"empty, without":            {func(w *world) { cut(t, w.store.KeystorePath, 0); w.loseCopies() }, true},
			"gone, without":             {func(w *world) { os.Remove(w.store.KeystorePath); w.loseCopies() }, true},
			"the truststore is cut off": {func(w *world) { cut(t, w.store.TruststorePath, 100); w.loseCopies() }, true},
			"a truststore that does not load": {func(w *world) {
				cut(t, w.store.TruststorePath, 100)
				w.loseCopies()
				w.store.TrustUnused = true
			}, false},
			"a whole pair of another CA": {func(w *world) {
				ca := cassandratest.NewCA(t, "other")
				cassandratest.Write(t, w.store, ca.Leaf(), ca.Root)
				w.loseCopies()
			}, false},
			"an unknown format": {func(w *world) {
				os.WriteFile(w.store.KeystorePath, bytes.Repeat([]byte("?"), 900), 0o600)
				w.loseCopies()
			}, false},
			"another password since then": {func(w *world) { w.store.KeystorePassword = []byte("changed"); w.loseCopies() }, false},
		} {
			t.Run(string(format)+" "+name, func(t *testing.T) {
				w := newWorld(t, format)
				w.firstInstall()
				c.change(w)
				err := w.installer().Torn(w.site())
				if fault.HasReason(err, "store-torn") != c.torn || (err != nil) != c.torn || c.torn && fault.From(err).Remedy == "" {
					t.Errorf("%v", err)
				}
			})
		}
	}
}

func TestAStoreOfSomebodyElseIsNeverTorn(t *testing.T) {
	w := newWorld(t, keystore.PEM)
	ca := cassandratest.NewCA(t, "other")
	cassandratest.Write(t, w.store, ca.Leaf(), ca.Root)
	cut(t, w.store.KeystorePath, 100)
	if err := w.installer().Torn(w.site()); err != nil {
		t.Error(err)
	}
}

// A CQL port that asks for no certificate is served with a server's certificate and no truststore: both go over to CSM, and back.
func TestAKeystoreOfTheCQLPortAloneIsTakenOver(t *testing.T) {
	w := running(t, keystore.PKCS12)
	s := *w.store
	s.Name, s.TrustUnused, s.TruststorePath = cassandra.StoreClient, true, w.store.TruststorePath+"-unused"
	p := w.plan(1)
	p.Store = &s
	o, err := w.installer().Run(context.Background(), p)
	if err != nil || o.Result != proven {
		t.Fatalf("%+v %v", o, err)
	}
	if _, err := os.Stat(s.TruststorePath); err != nil {
		t.Error(err)
	}
}

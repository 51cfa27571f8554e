package install_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// loseFolder removes the store folder, and reports whether the installer makes it again.
func (w *world) loseFolder(roots ...string) (made bool) {
	w.t.Helper()
	if err := os.RemoveAll(filepath.Dir(w.store.KeystorePath)); err != nil {
		w.t.Fatal(err)
	}

	made, err := w.installer().RemakeFolders(&cassandra.Instance{Stores: []*cassandra.Store{w.store}}, roots)
	if err != nil {
		w.t.Fatal(err)
	}
	return made
}

func TestALostFolderComesBackWithItsStoresEachTime(t *testing.T) {
	w := installed(t)
	want := w.installer().Facts(w.site()).State

	for range 3 {
		if !w.loseFolder(filepath.Dir(w.store.KeystorePath)) {
			t.Fatal("got no folder, want it made again")
		}
		if err := w.installer().Refill(t.Context(), w.site()); err != nil {
			t.Fatal(err)
		}
		if got := w.installer().Facts(w.site()); got.State != want {
			t.Errorf("got %s (%s), want %s", got.State, got.Detail, want)
		}
	}
}

func TestDeletedStoresAreNeverContested(t *testing.T) {
	w := running(t, keystore.PEM)
	want := w.keystoreSum()

	for range 3 {
		if err := errors.Join(os.Remove(w.store.KeystorePath), os.Remove(w.store.TruststorePath)); err != nil {
			t.Fatal(err)
		}
		if _, err := w.installer().Restore(t.Context(), w.site()); err != nil {
			t.Fatal(err)
		}
		if got := w.keystoreSum(); got != want {
			t.Fatalf("got the keystore %x, want %x", got, want)
		}
	}
}

func TestOnlyAFolderOfTheAgentsOwnStoresComesBack(t *testing.T) {
	if installed(t).loseFolder(t.TempDir()) {
		t.Error("outside the roots: got a folder, want none")
	}
	if w := newWorld(t, keystore.PEM); w.loseFolder(filepath.Dir(w.store.KeystorePath)) {
		t.Error("before the first install: got a folder, want none")
	}
}

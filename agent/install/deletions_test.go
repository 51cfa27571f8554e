package install_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func TestTheSecondDeletionOfAStoreIsReported(t *testing.T) {
	for name, deleteAndRestore := range map[string]func(*world) error{
		"the files": func(w *world) error {
			removal := errors.Join(os.Remove(w.store.KeystorePath), os.Remove(w.store.TruststorePath))
			_, err := w.installer().Restore(t.Context(), w.site())
			return errors.Join(removal, err)
		},
		"the folder": func(w *world) error {
			w.loseFolder(filepath.Dir(w.store.KeystorePath))
			return w.installer().Refill(t.Context(), w.site())
		},
	} {
		w := running(t, keystore.PEM)
		for i, want := range []bool{false, true, true} {
			if err := deleteAndRestore(w); err != nil {
				t.Fatal(err)
			}
			if got := !w.installer().RepeatedDeletion(w.site()).IsZero(); got != want {
				t.Errorf("%s, deletion %d: got reported %t, want %t", name, i+1, got, want)
			}
		}
	}
}

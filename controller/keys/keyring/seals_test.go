package keyring_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// gone is a seal that cannot be reached.
type gone struct{ keyring.Sealer }

func (g gone) Seal(keyring.Secret, []byte) ([]byte, error) {
	return nil, fault.New(fault.Unavailable, "gone", "it is gone")
}

func (g gone) Open([]byte, []byte) (keyring.Secret, error) {
	return keyring.Secret{}, fault.New(fault.Unavailable, "gone", "it is gone")
}

func TestAnySealOpensTheKeyAndOneIsReplacedByNamingBothOnce(t *testing.T) {
	phrase := filepath.Join(t.TempDir(), "phrase")
	must(t, os.WriteFile(phrase, []byte("a long passphrase"), 0o600))
	old, young := keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")}, keyring.PassphraseSealer{Path: phrase}
	dir := filepath.Join(t.TempDir(), "kek")
	k, err := keyring.CreateKEK(dir, old)
	must(t, err)
	same := func(k2 *keyring.KEK, err error) {
		t.Helper()
		must(t, err)
		if !bytes.Equal(k.Public(), k2.Public()) {
			t.Error("another key came back")
		}
	}
	_, err = keyring.LoadKEK(dir, young)
	wantReason(t, err, "wrong-sealer")
	same(keyring.LoadKEK(dir, old, young))
	same(keyring.LoadKEK(dir, gone{old}, young)) // either opens it
	same(keyring.LoadKEK(dir, old, gone{young}))
	same(keyring.LoadKEK(dir, young, old))
	same(keyring.LoadKEK(dir, young))
	_, err = keyring.LoadKEK(dir, old)
	wantReason(t, err, "wrong-sealer")
}

func TestAChangedMasterKeyIsNamedByItsPath(t *testing.T) {
	seal := keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")}
	sealed, err := seal.Seal(keyring.NewSecret([]byte("key")), nil)
	must(t, err)
	must(t, os.WriteFile(seal.Path, bytes.Repeat([]byte{1}, 32), 0o600))

	_, err = seal.Open(sealed, nil)

	wantReason(t, err, "wrong-kek-seal")
	if !strings.Contains(err.Error(), seal.Path) {
		t.Errorf("got %q, want the path %s in it", err, seal.Path)
	}
}

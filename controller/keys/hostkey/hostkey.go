// Package hostkey owns the one secret of a controller that lies outside its data folder. It seals the controller's identity, and is
// the default seal of the key encryption key. So a copy of the folder opens nothing.
//
// It never creates the key where it would be lost sooner than the data, such as in a container's writable layer. If a host has no
// other place, the key lies in the data folder until it has one.
package hostkey

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// Credential is the name under which systemd gives the key to the package's unit, and CredentialFile its encrypted form.
	Credential     = "csm-host"
	CredentialFile = "/etc/csm/" + Credential + ".cred"

	// ReasonMissing is the reason of the error if the key is in none of its places.
	ReasonMissing = "no-host-key"
	// ReasonNoCredential replaces ReasonMissing if systemd has the key, and this process does not run in the unit.
	ReasonNoCredential = "no-credential"
)

// Key is the host key of the controller in a data folder. It is a keyring.Sealer.
type Key struct{ DataDir string }

// Kind returns "file" wherever the key lies, so that it can move without a change to controller.yaml.
func (Key) Kind() string { return "file" }

// Place returns the type of seal that describes where the key lies.
func (k Key) Place() string {
	if hasCredential() && !k.IsInDataFolder() {
		return keyring.CredentialSealer{}.Kind()
	}
	return k.Kind()
}

// InDataFolder returns the path of the key on a host that has no other place for it. Release 1.2 kept it there on every host.
func (k Key) InDataFolder() string { return filepath.Join(k.DataDir, "kek", "master.key") }

// retiring is the path of that key from the start of MoveOut until nothing needs it.
func (k Key) retiring() string { return k.InDataFolder() + ".retiring" }

// IsInDataFolder reports whether a copy of the data folder holds a key.
func (k Key) IsInDataFolder() bool { return exists(k.InDataFolder()) || exists(k.retiring()) }

// Seal creates the key if there is none.
func (k Key) Seal(plain keyring.Secret, aad []byte) ([]byte, error) {
	sealer, ok := k.outside()
	if !ok || exists(k.InDataFolder()) {
		sealer = keyring.FileSealer{Path: k.InDataFolder()}
	}
	return sealer.Seal(plain, aad)
}

// Open tries the key in each place, because a move may have been interrupted.
func (k Key) Open(sealed, aad []byte) (keyring.Secret, error) {
	var first error
	for _, sealer := range append(k.existing(), fileSealers(k.InDataFolder(), k.retiring())...) {
		plain, err := sealer.Open(sealed, aad)
		if err == nil {
			return plain, nil
		}
		first = cmp.Or(first, err)
	}

	if exists(CredentialFile) && !hasCredential() {
		return keyring.Secret{}, fault.New(fault.Invalid, ReasonNoCredential, "systemd holds the host key of this controller").
			Do("run the command as root, without runuser; start the controller with systemctl")
	}
	return keyring.Secret{}, cmp.Or(first, k.errMissing())
}

func (k Key) errMissing() error {
	return fault.New(fault.Invalid, ReasonMissing, "the host key of %s is missing; it is not in %s", k.DataDir, strings.Join(k.files(), " or ")).
		Do("put it back, or mount its volume; if it is lost, replace this controller (docs/runbooks/controller-lost.md)")
}

// Sealed is something that the host key seals, and that the controller also holds in memory.
type Sealed struct {
	// Read returns the bytes on disk and their associated data. They need not be sealed yet.
	Read func() (sealed, aad []byte, err error)
	// Write seals it again with Key.Seal.
	Write func() error
}

// MoveOut puts all under the best key outside the data folder, and then deletes the key in that folder. It also replaces a key that
// was deleted. It does nothing if the host has no place, and can be interrupted at any point.
func (k Key) MoveOut(all ...Sealed) error {
	best, ok := k.outside()
	if !ok {
		return nil
	}
	if err := k.retire(); err != nil {
		return fmt.Errorf("retire the key in the data folder: %w", err)
	}

	for _, s := range all {
		if s.opensWith(best) == nil {
			continue
		}
		if err := s.Write(); err != nil {
			return err
		}
		if err := s.opensWith(best); err != nil {
			return err
		}
	}

	if err := os.Remove(k.retiring()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("delete the key in the data folder: %w", err)
	}
	return nil
}

// retire makes Seal use the key outside. It never replaces a key that an interrupted move still needs.
func (k Key) retire() error {
	if !exists(k.InDataFolder()) || exists(k.retiring()) {
		return nil
	}
	return os.Rename(k.InDataFolder(), k.retiring())
}

func (s Sealed) opensWith(sealer keyring.Sealer) error {
	sealed, aad, err := s.Read()
	if err != nil {
		return err
	}

	plain, err := sealer.Open(sealed, aad)
	plain.Zero()
	return err
}

// outside returns the best key outside the data folder. Its file may not exist yet.
func (k Key) outside() (_ keyring.Sealer, ok bool) {
	if found := k.existing(); len(found) > 0 {
		return found[0], true
	}

	folder, ok := k.LastingFolder()
	return keyring.FileSealer{Path: k.FileIn(folder)}, ok
}

// existing returns the keys outside the data folder, the best first.
func (k Key) existing() []keyring.Sealer {
	found := fileSealers(k.files()...)
	if hasCredential() {
		return slices.Insert(found, 0, keyring.Sealer(keyring.CredentialSealer{Name: Credential}))
	}
	return found
}

func fileSealers(paths ...string) (found []keyring.Sealer) {
	for _, path := range paths {
		if exists(path) {
			found = append(found, keyring.FileSealer{Path: path})
		}
	}
	return found
}

func hasCredential() bool {
	folder := os.Getenv("CREDENTIALS_DIRECTORY")
	return folder != "" && exists(filepath.Join(folder, Credential))
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

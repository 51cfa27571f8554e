package hostkey

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/prometheus/procfs"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// item is a secret under the host key. Its next write fails if isKilled is set.
type item struct {
	key      Key
	sealed   []byte
	isKilled bool
}

func (i *item) write() (err error) {
	if i.isKilled {
		return errors.New("killed")
	}
	i.sealed, err = i.key.Seal(keyring.NewSecret([]byte("secret")), nil)
	return err
}

func (i *item) asSealed() Sealed {
	return Sealed{Write: i.write, Read: func() ([]byte, []byte, error) { return i.sealed, nil, nil }}
}

func (i *item) checkOpens(t *testing.T, when string) {
	t.Helper()
	if plain, err := i.key.Open(i.sealed, nil); err != nil || string(plain.Reveal()) != "secret" {
		t.Fatalf("%s: got %v, want the secret", when, err)
	}
}

func newKey(t *testing.T) Key {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("CREDENTIALS_DIRECTORY", "")
	return Key{DataDir: filepath.Join(t.TempDir(), "data")}
}

func TestAMoveThatIsKilledLosesNothingAndContinues(t *testing.T) {
	for killed := range 2 {
		k := newKey(t)
		inside := keyring.FileSealer{Path: k.InDataFolder()}
		items := []*item{{key: k}, {key: k}}
		for _, i := range items {
			var err error
			i.sealed, err = inside.Seal(keyring.NewSecret([]byte("secret")), nil)
			must(t, err)
		}
		previous, err := os.ReadFile(inside.Path)
		must(t, err)

		items[killed].isKilled = true
		if err := k.MoveOut(items[0].asSealed(), items[1].asSealed()); err == nil || !k.IsInDataFolder() {
			t.Fatalf("killed at %d: got %v, want an error and the old key kept", killed, err)
		}
		for _, i := range items {
			i.checkOpens(t, "half-way")
			i.isKilled = false
		}

		must(t, k.MoveOut(items[0].asSealed(), items[1].asSealed()))
		if k.IsInDataFolder() {
			t.Error("the key is still in the data folder")
		}

		must(t, os.WriteFile(inside.Path, previous, 0o600))
		for _, i := range items {
			i.checkOpens(t, "afterwards")
			if _, err := inside.Open(i.sealed, nil); err == nil {
				t.Error("the previous key still opens")
			}
		}
	}
}

func TestADeletedKeyIsNamedAndReplaced(t *testing.T) {
	i := &item{key: newKey(t)}
	must(t, i.write())
	must(t, os.RemoveAll(i.key.besideData()))

	if _, err := i.key.Open(i.sealed, nil); !fault.HasReason(err, ReasonMissing) {
		t.Fatalf("got %v, want %s", err, ReasonMissing)
	}
	must(t, i.key.MoveOut(i.asSealed()))
	i.checkOpens(t, "after the replacement")
}

func TestWithoutAPlaceTheKeyWaitsInTheDataFolder(t *testing.T) {
	i := &item{key: newKey(t)}
	t.Setenv("HOME", i.key.DataDir)
	must(t, os.WriteFile(i.key.besideData(), nil, 0o600))

	must(t, i.write())
	must(t, i.key.MoveOut(i.asSealed()))
	if !i.key.IsInDataFolder() {
		t.Fatal("got no key in the data folder, want it there")
	}

	t.Setenv("HOME", t.TempDir())
	must(t, i.key.MoveOut(i.asSealed()))
	if i.key.IsInDataFolder() {
		t.Error("with a home folder: the key is still in the data folder")
	}
	i.checkOpens(t, "in the home folder")
}

func TestOnlyAPlaceThatLastsAsLongAsTheDataGetsTheKey(t *testing.T) {
	const unnamed = "/volumes/0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef/_data"
	data := procfs.MountInfo{MountID: 1, MajorMinorVer: "8:1", MountPoint: "/var/lib/csm", FSType: "btrfs"}
	at := func(point, device, kind, root string) procfs.MountInfo {
		return procfs.MountInfo{MountID: 2, MajorMinorVer: device, MountPoint: point, FSType: kind, Root: root}
	}

	for _, c := range []struct {
		name              string
		key               procfs.MountInfo
		isContainer, want bool
	}{
		{"the data's own volume", data, true, true},
		{"a host's root disk", at("/", "8:2", "ext4", "/"), false, true},
		{"a named volume", at(Folder, "8:1", "btrfs", "/volumes/csm1-seal/_data"), true, true},
		{"a writable layer", at("/", "0:40", "overlay", "/"), true, false},
		{"a writable layer of an unknown engine", at("/", "0:40", "overlay", "/"), false, false},
		{"a writable layer on the data's device", at("/", "8:1", "btrfs", "/subvolumes/a"), true, false},
		{"an unnamed volume", at(Folder, "8:1", "btrfs", unnamed), true, false},
		{"an emptyDir", at(Folder, "8:2", "ext4", "/pods/p/volumes/kubernetes.io~empty-dir/seal"), true, false},
		{"memory", at("/home", "0:30", "tmpfs", "/"), false, false},
	} {
		if got := lasts(c.key, data, c.isContainer); got != c.want {
			t.Errorf("%s: got %t, want %t", c.name, got, c.want)
		}
	}
}

package install

import (
	"context"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/install/storefs"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// ReturnBefore is the minimum remaining lifetime for putting a saved leaf back. For a short-lived leaf the minimum is a
// third of its lifetime.
const ReturnBefore = 7 * 24 * time.Hour

// original describes another CA's keystore that ours replaced. Each store keeps at most one, until it is no longer
// needed for a rollback.
type original struct {
	Format int `json:"format"`
	// Dir is the folder, beside original.json, that holds the unchanged keystore.
	Dir       string    `json:"dir"`
	Keystore  string    `json:"keystore"` // hex SHA-256 of the file
	Leaf      string    `json:"leaf"`     // hex SHA-256 of the certificate
	NotBefore time.Time `json:"not_before"`
	NotAfter  time.Time `json:"not_after"`
	Since     time.Time `json:"since"`
}

// until returns the deadline for putting the keystore back.
func (o *original) until() time.Time {
	return o.NotAfter.Add(-min(ReturnBefore, o.NotAfter.Sub(o.NotBefore)/3))
}

func (f folder) original() (*original, error) {
	return load(f.path("original.json"), func(o *original) int { return o.Format })
}

// originalData reads the saved keystore. It fails if the file is missing or has changed.
func (f folder) originalData(o *original) ([]byte, error) {
	path := f.path(filepath.Join(filepath.Base(o.Dir), "keystore"))
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return nil, fault.New(fault.Refused, "kept-missing", "%s is missing", path).
			Do("this node keeps the certificate of CSM: name it with --except when you roll the rotation back")
	}
	x, err := storefs.Read(path)
	switch {
	case err != nil:
		return nil, fault.Wrap(err, fault.Refused, "kept-unreadable", "%s", path).
			Do("give the agent's user read access to its state folder")
	case x.Sum != o.Keystore:
		return nil, fault.New(fault.Refused, "kept-changed", "%s was changed after it was stored", path).
			Do("restore the file from a backup of the state folder, or let this node keep the certificate of CSM")
	}
	return x.Data, nil
}

// takesOver reports whether this install replaces another CA's leaf with ours.
func (t *transaction) takesOver() bool {
	return t.plan.Key != nil && !t.plan.Given && t.old.key != nil && t.old.key.Leaf() != nil &&
		(t.rec == nil || t.rec.Theirs || len(t.rec.History) == 0)
}

// keepOriginal durably saves another CA's keystore in the state folder before the first rename, because CSM cannot
// recreate it. It then removes any other saved keystore.
func (t *transaction) keepOriginal() error {
	if !t.takesOver() {
		return nil
	}
	l := t.old.key.Leaf()
	o := &original{Format: format, Dir: "original-" + t.old.keystore.Sum[:24], Keystore: t.old.keystore.Sum,
		Leaf: anchorID(l), NotBefore: l.NotBefore, NotAfter: l.NotAfter, Since: t.i.o.Clock.Now()}
	if have, err := t.f.original(); err == nil && have != nil && have.Keystore == o.Keystore {
		if _, err := t.f.originalData(have); err == nil {
			return nil
		}
	}
	if len(t.old.keystore.Data) > keystore.MaxSize {
		return fault.New(fault.Refused, "kept-too-large",
			"the current keystore is larger than %d bytes, so the agent cannot keep a copy for a rollback", keystore.MaxSize).
			Do("take out of it what Cassandra does not need")
	}
	err := t.f.d.Replace(t.f.path(filepath.Join(o.Dir, "keystore")), t.old.keystore.Data)
	if err == nil {
		err = t.f.d.SyncFolder(t.f.dir)
	}
	if err == nil {
		err = t.f.save("original.json", o)
	}
	if err != nil {
		return unwritable(err, t.f.path("original.json"))
	}
	return unwritableOrNil(t.f.dropOriginals(o.Dir), t.f.path("original.json"))
}

// dropOriginals removes all saved keystores except the folder named but.
func (f folder) dropOriginals(but string) error {
	dirs, _ := filepath.Glob(f.path("original-*"))
	for _, d := range dirs {
		if filepath.Base(d) == but {
			continue
		}
		if err := f.d.RemoveAll(d); err != nil {
			return err
		}
	}
	return nil
}

// givesBack reports whether the plan puts a kept leaf of another CA back.
func (p Plan) givesBack() bool { return p.GiveBack != [32]byte{} }

// returning loads the saved keystore for this move. It must hold the requested leaf, with enough lifetime left.
func (t *transaction) returning() (storefs.File, *keystore.KeyStore, error) {
	refuse := func(reason, format string, args ...any) (storefs.File, *keystore.KeyStore, error) {
		return storefs.File{}, nil, fault.New(fault.Refused, reason, format, args...).
			Do("this node keeps the certificate of CSM: name it with --except when you roll the rotation back")
	}
	o, err := t.f.original()
	switch {
	case err != nil:
		return storefs.File{}, nil, err
	case o == nil:
		return refuse("kept-missing", "nothing is kept of the certificate that store %s had before it was taken over", t.site.Store.Name)
	case o.Leaf != hex.EncodeToString(t.plan.GiveBack[:]):
		return refuse("kept-other", "certificate %.12s is kept, and %.12s is to come back", o.Leaf, hex.EncodeToString(t.plan.GiveBack[:]))
	case !t.i.o.Now().Before(o.until()):
		return refuse("kept-ends", "the kept certificate ends on %s: it could be put back until %s",
			o.NotAfter.UTC().Format(time.RFC3339), o.until().UTC().Format(time.RFC3339))
	}
	data, err := t.f.originalData(o)
	if err != nil {
		return storefs.File{}, nil, err
	}
	key, err := keystore.DecodeKeyStore(t.site.Store.Format, data, t.site.Store.KeystorePassword)
	if err != nil {
		return refuse("kept-unreadable",
			"the kept keystore cannot be read as the store is configured now (%s): were its format or password changed?",
			fault.From(err).Message)
	}
	if key.Leaf() == nil || anchorID(key.Leaf()) != o.Leaf {
		return refuse("kept-changed", "the kept keystore holds another certificate than %.12s", o.Leaf)
	}
	f := t.new.keystore
	f.Data = data
	return t.inherit(f, t.site.Store.KeystorePath, 0o600), key, nil
}

// Kept describes the saved keystore of another CA, for the status.
type Kept struct {
	Leaf [32]byte
	// Path is the folder with the unchanged keystore, which includes a private key.
	Path string
	// NotAfter is when the certificate expires. Until is the deadline for putting it back.
	NotAfter, Until time.Time
}

// Kept returns the saved keystore of a store. ok is false if there is none.
func (i *Installer) Kept(site Site) (k Kept, ok bool) {
	f := i.folder(site)
	o, err := f.original()
	if err != nil || o == nil {
		return k, false
	}
	copy(k.Leaf[:], unhex(o.Leaf))
	k.Path, k.NotAfter, k.Until = f.path(filepath.Base(o.Dir)), o.NotAfter, o.until()
	return k, true
}

// Forget removes the saved keystore if it holds this leaf. It removes the key first.
func (i *Installer) Forget(_ context.Context, site Site, leaf [32]byte) error {
	t, end, err := i.begin(site)
	if err != nil {
		return err
	}
	defer end()
	o, err := t.f.original()
	if err != nil || o == nil || o.Leaf != hex.EncodeToString(leaf[:]) {
		return err
	}
	if err := t.f.dropOriginals(""); err != nil {
		return unwritable(err, t.f.path("original.json"))
	}
	if err := t.f.d.Remove(t.f.path("original.json")); err != nil {
		return unwritable(err, t.f.path("original.json"))
	}
	return unwritableOrNil(t.f.d.SyncFolder(t.f.dir), t.f.dir)
}

// keptFacts adds the saved leaf to the facts, unless its file is missing, changed or unreadable.
func (f folder) keptFacts(t *transaction, disk pair, to *agentv1.StoreFacts) {
	o, err := f.original()
	if err != nil || o == nil {
		return
	}
	data, err := f.originalData(o)
	if err != nil {
		return
	}
	key, err := keystore.DecodeKeyStore(t.site.Store.Format, data, t.site.Store.KeystorePassword)
	if err != nil || key.Leaf() == nil || anchorID(key.Leaf()) != o.Leaf {
		return
	}
	to.KeptSha256, to.KeptUntil = unhex(o.Leaf), timestamppb.New(o.until())
	if id := (pair{key: key, anchors: disk.anchors}).root(); id != "" {
		to.KeptAnchorSha256 = unhex(id)
	}
}

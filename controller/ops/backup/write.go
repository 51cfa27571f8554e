package backup

import (
	"bufio"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"filippo.io/age"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// Source is a state that can be copied; *state.Pinned is one.
type Source interface {
	Info() state.SnapshotInfo
	Migrations() []int
	Write(w io.Writer) (state.SnapshotInfo, error)
}

// Order says what to write and for whom.
type Order struct {
	// Omits is Description.Omits.
	Omits []string

	// ID is the backup's ID; see name. Folder is the destination and must exist.
	ID         string
	Folder     string
	Controller string
	Version    string
	// Holders are the controllers and the recovery share; Further come from the configuration.
	Holders []keyring.Recipient
	Further []age.Recipient
	Now     time.Time
	// Segments is the catalog of the state, and ReadSegment returns the file of one, or nil to leave it to Archive.
	Segments    []archive.Segment
	ReadSegment func(id string) ([]byte, error)
	Archive     string
	// Progress gets the number of bytes written so far. An error from it stops the backup. It may be nil.
	Progress func(written int64) error
}

// Written is a complete backup on disk.
type Written struct {
	Header Header
	Path   string
	Size   int64
	SHA256 [32]byte
}

// Write writes a backup to a temporary file, syncs it, and only then renames it, so a file with a backup's name is
// always complete. On failure it removes the temporary file and touches no other backup.
func Write(src Source, o Order) (w Written, err error) {
	info := src.Info()
	w.Header = Header{ID: o.ID, SystemID: info.ClusterID, Index: info.Applied, Term: info.AppliedTerm,
		StateFormat: info.Format, Migrations: src.Migrations(), Version: o.Version, Created: o.Now.UTC().Truncate(time.Second),
		Controller: o.Controller}
	w.Header.Segments, w.Header.Archive = len(o.Segments), o.Archive
	w.Header.Omits = o.Omits
	recipients := slices.Clone(o.Further)
	for _, h := range o.Holders {
		recipients = append(recipients, holder(h))
		w.Header.Opens = append(w.Header.Opens, h.Name)
	}
	for _, r := range o.Further {
		w.Header.Opens = append(w.Header.Opens, fmt.Sprint(r))
	}
	w.Path = filepath.Join(o.Folder, w.Header.ID+Extension)
	beside := partialPath(o.Folder, o.ID)
	if _, err := os.Lstat(w.Path); err == nil {
		return w, cannotWrite(o.Folder, os.ErrExist)
	}
	f, err := os.OpenFile(beside, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return w, cannotWrite(o.Folder, err)
	}
	defer func() {
		if err != nil {
			os.Remove(beside)
		}
	}()
	sum := sha256.New()
	out := bufio.NewWriterSize(f, 1<<20)
	content := io.MultiWriter(out, sum)
	if o.Progress != nil {
		content = &progressWriter{to: content, report: o.Progress}
	}
	err = fill(content, src, o, w.Header, recipients)
	if err == nil {
		_, err = out.Write(sum.Sum(nil))
	}
	if err = errors.Join(err, out.Flush(), f.Sync(), f.Close()); err != nil {
		return w, cannotWrite(o.Folder, err)
	}
	if w.Size, w.SHA256, err = hashFile(beside); err != nil {
		return w, cannotWrite(o.Folder, err)
	}
	if err = errors.Join(os.Rename(beside, w.Path), atomicfile.SyncFolder(o.Folder)); err != nil {
		return w, cannotWrite(o.Folder, err)
	}
	return w, nil
}

func partialPath(folder, id string) string { return filepath.Join(folder, "."+id+Extension+partial) }

// name returns a backup ID that sorts by time. The index distinguishes backups of different systems or controllers.
func name(now time.Time, index uint64) string {
	return fmt.Sprintf("%s-%d", strings.ToLower(now.UTC().Format(idLayout)), index)
}

func fill(out io.Writer, src Source, o Order, h Header, recipients []age.Recipient) error {
	head, err := encodeHeader(h)
	if err != nil {
		return err
	}
	if _, err := out.Write(append([]byte(h.magic()), head...)); err != nil {
		return err
	}
	sealed, err := age.Encrypt(out, recipients...)
	if err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	if _, err := sealed.Write(head); err != nil {
		return err
	}
	if err := writeSegments(sealed, o); err != nil {
		return err
	}
	if _, err := src.Write(sealed); err != nil {
		return err
	}
	return sealed.Close()
}

// hashFile reads the file back from disk, checks its trailing checksum, and returns its size and SHA-256.
func hashFile(path string) (size int64, sum [32]byte, err error) {
	f, err := File{Path: path}.open(context.Background())
	if err != nil {
		return 0, sum, err
	}
	defer f.Close()
	b, err := f.body()
	if err != nil {
		return 0, sum, err
	}
	all := sha256.New()
	if _, err := io.Copy(all, b); err != nil {
		return 0, sum, err
	}
	if err := b.check(); err != nil {
		return 0, sum, err
	}
	all.Write(b.sum.Sum(nil))
	return f.size, [32]byte(all.Sum(nil)), nil
}

func cannotWrite(folder string, err error) error {
	var f *fault.Error
	switch {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return fault.Wrap(err, fault.Unavailable, "backup-disk-full",
			"the backup does not fit into %s; earlier ones are untouched", folder).
			Do("free some space there or keep fewer backups, then run `csm backup create`")
	case errors.Is(err, syscall.EROFS):
		return fault.Wrap(err, fault.Unavailable, "backup-not-written", "%s is read-only for the controller, by its sandbox or its mount", folder).
			Do("run `systemctl edit csm-controller`, add `ReadWritePaths=%s` under [Service], and restart it", folder)
	case errors.As(err, &f):
		return err
	case errors.Is(err, os.ErrNotExist):
		return fault.New(fault.Unavailable, "no-backup-folder", "the folder %s does not exist", folder).
			Do("mount it or make it: install -d -m 700 -o csm %s", folder)
	case errors.Is(err, os.ErrExist):
		return fault.New(fault.Conflict, "backup-exists", "a backup of this second and index exists already in %s", folder).
			Do("nothing was written since; use that one")
	}
	return fault.Wrap(err, fault.Unavailable, "backup-not-written",
		"the backup cannot be written into %s; earlier ones are untouched", folder).Do("check the owner and the disk of that folder")
}

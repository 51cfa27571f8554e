package backup

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Reader is an open backup. Its content must not be trusted until Restore has returned without an error.
type Reader struct {
	Header Header
	// Size of the file in bytes.
	Size int64
	// Archive receives the segments during Restore. If it is nil, they are only checked.
	Archive archive.Store
	// Lacks lists, after Restore, the segments that the backup does not hold. After FetchArchive, only lost ones are left.
	Lacks []string

	state  io.Reader
	body   *summed
	file   *content
	path   string
	access s3.Config
}

// Open is File.Open for a local file.
func Open(path string, keys ...age.Identity) (*Reader, error) {
	return File{Path: path}.Open(context.Background(), keys...)
}

// Open opens a backup with any of these keys and compares its two headers. ctx must last until the Reader is closed.
func (f File) Open(ctx context.Context, keys ...age.Identity) (r *Reader, err error) {
	path := f.Path
	c, err := f.open(ctx)
	if err != nil {
		return nil, err
	}
	defer func() {
		if c.blame(&err); err != nil {
			c.Close()
		}
	}()
	b, err := c.body()
	if err != nil {
		return nil, err
	}
	h, raw, err := readHeader(path, b)
	if err != nil {
		return nil, err
	}
	plain, err := age.Decrypt(b, keys...)
	var noMatch *age.NoIdentityMatchError
	switch {
	case errors.As(err, &noMatch):
		return nil, fault.New(fault.Refused, "wrong-key", "%s was not made for the key that was given", path).
			Do("it opens for: %s. If the recovery share was replaced, use the one that was in force at %s",
				strings.Join(h.Opens, ", "), h.Created.Format(time.RFC3339))
	case err != nil:
		return nil, broken(path, err)
	}
	inner := make([]byte, len(raw))
	if _, err := io.ReadFull(plain, inner); err != nil {
		return nil, broken(path, err)
	}
	if !bytes.Equal(inner, raw) {
		return nil, broken(path, errors.New("its description was changed"))
	}
	return &Reader{Header: h, Size: c.size, state: plain, body: b, file: c, path: path, access: f.access}, nil
}

// Restore writes the state into dir and verifies every checksum. migrations lists this program's migrations. A state
// from a newer release is refused before anything is written. The caller converts an older one, with
// conversion.Raise.
func (r *Reader) Restore(ctx context.Context, dir string, migrations []int) (_ state.FileInfo, err error) {
	defer r.file.blame(&err)
	if err := r.Header.readable(migrations); err != nil {
		return state.FileInfo{}, err
	}
	if err := r.readSegments(ctx, r.store); err != nil {
		return state.FileInfo{}, err
	}
	info, err := state.RestoreFile(ctx, dir, r.state)
	if err != nil {
		return info, r.wrap(err)
	}
	if n, err := io.Copy(io.Discard, r.state); err != nil || n > 0 {
		return info, broken(r.path, errors.Join(err, errors.New("it holds more than a state")))
	}
	if _, err := io.Copy(io.Discard, r.body); err != nil {
		return info, broken(r.path, err)
	}
	if err := r.body.check(); err != nil {
		return info, err
	}
	if info.ClusterID != r.Header.SystemID || info.Applied != r.Header.Index {
		return info, broken(r.path, errors.New("its description does not fit its content"))
	}
	return info, nil
}

// wrap distinguishes a corrupt backup from a disk error.
func (r *Reader) wrap(err error) error {
	if f := fault.From(err); f.Reason == "snapshot-broken" || errors.Is(err, io.ErrUnexpectedEOF) {
		return broken(r.path, err)
	}
	return fault.Wrap(err, fault.Unavailable, "backup-not-restored", "%s cannot be restored", r.path).
		Do("check space and owner of the folder that it is restored to; the backup is unchanged")
}

// Close closes the file.
func (r *Reader) Close() error { return r.file.Close() }

// readable refuses a state that this program would read wrongly.
func (h Header) readable(migrations []int) error {
	newer := h.StateFormat > state.Format
	for _, n := range h.Migrations {
		newer = newer || !slices.Contains(migrations, n)
	}
	if newer {
		return fault.New(fault.Refused, "backup-newer", "the backup was made by csm-controller %s, which is newer than this one",
			h.Version).
			Do("install csm-controller %s or later here and run the command again; nothing was changed", h.Version)
	}
	return nil
}

// Report is what a verification found.
type Report struct {
	Header Header
	Size   int64
	State  state.FileInfo
	// Lacks is Reader.Lacks.
	Lacks []string
}

// Verify restores a backup into a temporary folder inside scratch, reads every page of it, and removes the folder.
// It also reads the segments that the backup leaves to a bucket.
func (f File) Verify(ctx context.Context, scratch string, migrations []int, keys ...age.Identity) (Report, error) {
	return f.Try(ctx, scratch, migrations, nil, keys...)
}

// A Trial uses the state that a verification has restored into dir. It may change it.
type Trial func(dir string) error

// Try is Verify with a trial at its end, unless that is nil.
func (f File) Try(ctx context.Context, scratch string, migrations []int, trial Trial, keys ...age.Identity) (rep Report, err error) {
	r, err := f.Open(ctx, keys...)
	if err != nil {
		return rep, err
	}
	defer r.Close()
	rep.Header, rep.Size = r.Header, r.Size
	dir, err := os.MkdirTemp(scratch, "verify-")
	if err != nil {
		return rep, fault.Wrap(err, fault.Unavailable, "no-scratch", "there is no place to restore a backup for a trial").
			Do("check space and owner of %s", scratch)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if _, err := r.Restore(ctx, dir, migrations); err != nil {
		return rep, err
	}
	info, have, err := state.Examine(ctx, dir)
	if err != nil {
		return rep, broken(f.Path, err)
	}
	if !slices.Equal(have, r.Header.Migrations) {
		return rep, broken(f.Path, errors.New("its description does not fit its content"))
	}
	err = r.FetchArchive(ctx)
	rep.State, rep.Lacks = info, r.Lacks
	if err != nil || trial == nil {
		return rep, err
	}
	return rep, trial(dir)
}

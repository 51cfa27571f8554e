// Package archivebucket keeps a further copy of the archive in an S3 bucket, beside the controllers' folders.
//
// Each system has a prefix of its own. A file is deleted only when a controller deletes its own copy, never because the
// catalog does not name it: a restored system has the same ID, but an older catalog.
package archivebucket

import (
	"bytes"
	"context"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Config is the section archive of controller.yaml.
type Config struct {
	// Bucket for a further copy of the archive, `s3://BUCKET/PREFIX`. Records then leave the state only after the bucket has
	// them. Use the same value on all controllers.
	To string `yaml:"to"`
	// Object lock for each file in that bucket.
	Lock s3.Lock `yaml:"lock"`
}

// Check reports every problem in the section.
func (c Config) Check(p *config.Problems) {
	if c.To != "" && !s3.IsLocation(c.To) {
		p.Add("archive.to", "is not a bucket", "write s3://BUCKET/PREFIX; the archive's folder is always in data_dir")
	}
	s3.CheckTarget(p, "archive", c.To, c.Lock)
}

// Open returns the store of a system, or nil if the section names no bucket.
func (c Config) Open(access s3.Config, systemID string) (*Store, error) {
	if c.To == "" {
		return nil, nil
	}
	b, err := s3.Open(access, c.To, c.Lock)
	if err != nil {
		return nil, err
	}
	return &Store{Bucket: b.Sub(systemID, "archive")}, nil
}

const extension = ".segment"

var validName = regexp.MustCompile(`^[0-9a-f]{32}\.segment$`)

// Store is an archive.Store in a bucket.
type Store struct {
	Bucket *s3.Bucket
	// intact maps the name of a file to the s3.Version of it that was last read back, so that each is downloaded once.
	intact sync.Map
}

// find returns a file without versions if there is none.
func (s *Store) find(ctx context.Context, id string) (s3.File, error) {
	if !validName.MatchString(id + extension) {
		return s3.File{}, nil
	}
	f, err := s.Bucket.Find(ctx, id+extension)
	if fault.Is(err, fault.NotFound) {
		return s3.File{}, nil
	}
	return f, err
}

// Put implements archive.Store.
func (s *Store) Put(ctx context.Context, id string, file []byte) error {
	_, err := s.Ensure(ctx, id, file)
	return err
}

// Ensure uploads a file unless the bucket has an intact copy that was locked as configured. It returns the copy's lock.
func (s *Store) Ensure(ctx context.Context, id string, file []byte) (s3.Retention, error) {
	if archive.IDOf(file) != id {
		return s3.Retention{}, archive.ErrDamaged
	}
	lock, err := s.check(ctx, id, false)
	if !errors.Is(err, archive.ErrMissing) && !errors.Is(err, archive.ErrDamaged) {
		return lock, err
	}
	if err := s.Bucket.Put(ctx, id+extension, bytes.NewReader(file), int64(len(file))); err != nil {
		return s3.Retention{}, err
	}
	return s.check(ctx, id, true)
}

// check returns the lock of a file's current version. A version that lacks the configured lock counts as missing.
func (s *Store) check(ctx context.Context, id string, justWritten bool) (lock s3.Retention, err error) {
	f, err := s.find(ctx, id)
	if err != nil {
		return lock, err
	}
	v, exists := f.Current()
	if !exists {
		return lock, archive.ErrMissing
	}
	if !justWritten && !s.isIntact(f) {
		if _, err := s.read(ctx, id, v); err != nil {
			return lock, err
		}
	}
	if lock, err = s.Bucket.Retention(ctx, v); err != nil {
		return lock, err
	}
	if s.Bucket.Lock != (s3.Lock{}) && lock.Until.IsZero() {
		return lock, archive.ErrMissing
	}
	s.intact.Store(f.Name, v)
	return lock, nil
}

func (s *Store) isIntact(f s3.File) bool {
	v, exists := f.Current()
	known, ok := s.intact.Load(f.Name)
	return exists && ok && v.Same(known.(s3.Version))
}

// read tells an outage from damage, which archive.ReadVerified cannot.
func (s *Store) read(ctx context.Context, id string, v s3.Version) ([]byte, error) {
	if v.Size > archive.MaxSegment {
		return nil, archive.ErrDamaged
	}
	r := s.Bucket.Read(ctx, v)
	defer r.Close()
	file, err := io.ReadAll(r)
	if err == nil && archive.IDOf(file) != id {
		return nil, archive.ErrDamaged
	}
	return file, err
}

// Fetch returns any intact version of a file, even one that was overwritten or hidden, or else archive.ErrMissing.
func (s *Store) Fetch(ctx context.Context, id string) ([]byte, error) {
	f, err := s.find(ctx, id)
	if err != nil {
		return nil, err
	}
	for _, v := range slices.Backward(f.Versions) {
		if file, err := s.read(ctx, id, v); !errors.Is(err, archive.ErrDamaged) {
			return file, err
		}
	}
	return nil, archive.ErrMissing
}

// Open implements archive.Store.
func (s *Store) Open(ctx context.Context, id string) (io.ReadCloser, error) {
	f, err := s.find(ctx, id)
	if err != nil {
		return nil, err
	}
	if v, exists := f.Current(); exists {
		return s.Bucket.Read(ctx, v), nil
	}
	return nil, archive.ErrMissing
}

// Delete implements archive.Store. It hides a locked file, which Copier.Purge deletes when the lock has ended.
func (s *Store) Delete(ctx context.Context, id string) error {
	f, err := s.find(ctx, id)
	if err != nil || f.Hidden {
		return err
	}
	s.intact.Delete(f.Name)
	if err = s.Bucket.Remove(ctx, f); fault.HasReason(err, s3.Locked) {
		return s.Bucket.Hide(ctx, f.Name)
	}
	return err
}

// List implements archive.Store.
func (s *Store) List(ctx context.Context) (out []archive.Object, err error) {
	files, err := s.files(ctx)
	for id, f := range files {
		if v, exists := f.Current(); exists {
			out = append(out, archive.Object{ID: id, Size: v.Size, Modified: v.Modified})
		}
	}
	return out, err
}

// files returns the segment files by ID, hidden ones included.
func (s *Store) files(ctx context.Context) (map[string]s3.File, error) {
	all, err := s.Bucket.List(ctx)
	files := map[string]s3.File{}
	for _, f := range all {
		if validName.MatchString(f.Name) {
			files[strings.TrimSuffix(f.Name, extension)] = f
		}
	}
	return files, err
}

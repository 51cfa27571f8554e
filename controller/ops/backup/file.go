package backup

import (
	"context"
	"io"
	"net/url"
	"os"
	"path"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// File is a backup in a folder or a bucket. File{Path: path} is a local one.
type File struct {
	// Path is a local path or an s3:// location.
	Path string
	// Header, Size and Lock are set by listings.
	Header Header
	Size   int64
	Lock   s3.Retention

	// modified is set by listings too. It reveals a change that keeps the size.
	modified time.Time
	// access reaches the bucket that Header.Archive names.
	access s3.Config
	bucket *s3.Bucket
	stored s3.File
}

// Locate returns the backup at a local path or an s3:// location.
func Locate(ctx context.Context, access s3.Config, location string) (f File, err error) {
	f = File{Path: location, access: access}
	if !s3.IsLocation(location) {
		return f, nil
	}
	folder, name := path.Split(location)
	if !strings.HasSuffix(name, Extension) {
		return f, fault.New(fault.Invalid, "backup-foreign", "%s is not the name of a backup", location).
			Do("name a file that ends in %s; `csm-controller backup list` shows them", Extension)
	}
	if f.bucket, err = s3.Open(access, folder, s3.Lock{}); err != nil {
		return f, err
	}
	f.stored, err = f.bucket.Find(ctx, name)
	if fault.Is(err, fault.NotFound) || err == nil && len(f.stored.Versions) == 0 {
		return f, fault.New(fault.NotFound, "no-backup", "there is no file %s", location).
			Do("`csm-controller backup list` shows the backups")
	}
	return f, err
}

// Search returns the backups of all systems in a folder or under an s3:// location, oldest first.
func Search(ctx context.Context, access s3.Config, location string) ([]File, error) {
	if !s3.IsLocation(location) {
		dir, isURL := strings.CutPrefix(location, folderScheme)
		if plain, err := url.PathUnescape(dir); isURL && err == nil {
			dir = plain
		}
		return folder{path: dir}.files(ctx)
	}
	b, err := s3.Open(access, location, s3.Lock{})
	if err != nil {
		return nil, err
	}
	return (&bucket{store: b}).files(ctx)
}

// content is an open backup file.
type content struct {
	io.ReadCloser
	path string
	size int64
	// outage is the store's error, if reading failed. It keeps an outage from being reported as a damaged backup.
	outage error
	remote bool
}

// open reads the first version of a file in a bucket. CSM writes each name once, so a later version is not its own.
func (f File) open(ctx context.Context) (*content, error) {
	if f.bucket != nil {
		first := f.stored.Versions[0]
		return &content{ReadCloser: f.bucket.Read(ctx, first), path: f.Path, size: first.Size, remote: true}, nil
	}
	local, err := os.Open(f.Path)
	if err != nil {
		return nil, unreadable(f.Path, err)
	}
	st, err := local.Stat()
	if err != nil {
		local.Close()
		return nil, unreadable(f.Path, err)
	}
	return &content{ReadCloser: local, path: f.Path, size: st.Size()}, nil
}

func (c *content) Read(p []byte) (int, error) {
	n, err := c.ReadCloser.Read(p)
	if c.remote && err != nil && err != io.EOF {
		c.outage = err
	}
	return n, err
}

// blame replaces *err with the outage that caused it, if there was one.
func (c *content) blame(err *error) {
	if *err != nil && c.outage != nil {
		*err = c.outage
	}
}

// Inspect reads the header of a backup. If whole is set, it also checks the file's checksum. It needs no key.
func (f File) Inspect(ctx context.Context, whole bool) (h Header, size int64, err error) {
	c, err := f.open(ctx)
	if err != nil {
		return h, 0, err
	}
	defer c.Close()
	defer c.blame(&err)
	b, err := c.body()
	if err != nil {
		return h, 0, err
	}
	if h, _, err = readHeader(f.Path, b); err != nil {
		return h, c.size, err
	}
	if h.Keys, err = readKeys(b); err != nil {
		return h, c.size, broken(f.Path, err)
	}
	if !whole {
		return h, c.size, nil
	}
	if _, err := io.Copy(io.Discard, b); err != nil {
		return h, 0, unreadable(f.Path, err)
	}
	return h, c.size, b.check()
}

// Newer returns the IDs of the system's backups beside this one that hold a later state. Their names may suggest otherwise, if a clock
// was wrong.
func (f File) Newer(ctx context.Context) (ids []string) {
	files, _ := f.Place().destination(f.Header.SystemID).files(ctx) // ReadRecord reports a place that cannot be read
	for _, other := range files {
		if other.Header.Index > f.Header.Index {
			ids = append(ids, other.Header.ID)
		}
	}
	return ids
}

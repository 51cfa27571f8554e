package backup

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// recordFile is a file of the record in a destination.
type recordFile struct {
	name string
	// stamp changes with the content.
	stamp string
	// versions has the most complete one first.
	versions []opening
	// remove returns a fault with the reason s3.Locked if a lock keeps the file.
	remove func(ctx context.Context) error
}

type opening func(ctx context.Context) (io.ReadCloser, error)

func isRecordFile(name, system string) bool {
	return strings.HasPrefix(name, recordPrefix(system)) && strings.HasSuffix(name, RecordExtension)
}

func (d folder) recordFiles(context.Context) (files []recordFile, _ error) {
	entries, err := os.ReadDir(d.path)
	for _, e := range entries {
		if !isRecordFile(e.Name(), d.system) || !e.Type().IsRegular() {
			continue
		}

		path := filepath.Join(d.path, e.Name())
		f := recordFile{name: e.Name(), remove: func(context.Context) error { return os.Remove(path) },
			versions: []opening{func(context.Context) (io.ReadCloser, error) { return os.Open(path) }}}
		if info, err := e.Info(); err == nil {
			f.stamp = fmt.Sprint(info.Size(), info.ModTime().UnixNano())
		}
		files = append(files, f)
	}
	return files, err
}

// putRecord dates the file before the newest backup, because scripts take the folder's newest file for that backup. The date still
// advances for a day, so that tools which copy changed files see each write.
func (d folder) putRecord(ctx context.Context, name string, content []byte) error {
	date := time.Now().Add(-24 * time.Hour)
	if backups, _ := d.files(ctx); len(backups) > 0 && !backups[len(backups)-1].modified.After(date) { // Replace reports the folder
		date = backups[len(backups)-1].modified.Add(-time.Second)
	}

	path := filepath.Join(d.path, name)
	if err := atomicfile.Replace(path, content, 0o600); err != nil {
		return cannotWrite(d.path, err)
	}
	_ = os.Chtimes(path, time.Time{}, date) // some mounts refuse it, and the record is written
	return nil
}

// recordFiles prefers the largest version of each file. A file only grows, so an old version that someone has put on top hides nothing.
func (d *bucket) recordFiles(ctx context.Context) (files []recordFile, _ error) {
	stored, err := d.store.List(ctx)
	for _, s := range stored {
		if !isRecordFile(s.Name, d.system) || len(s.Versions) == 0 {
			continue
		}

		f := recordFile{name: s.Name, stamp: fmt.Sprint(s.Versions[len(s.Versions)-1]),
			remove: func(ctx context.Context) error { return d.store.Remove(ctx, s) }}
		versions := slices.Clone(s.Versions)
		slices.SortStableFunc(versions, func(a, b s3.Version) int { return cmp.Compare(a.Size, b.Size) })
		for _, v := range slices.Backward(versions) {
			f.versions = append(f.versions, func(ctx context.Context) (io.ReadCloser, error) { return d.store.Read(ctx, v), nil })
		}
		files = append(files, f)
	}
	return files, err
}

// putRecord also removes the previous versions whose lock has ended.
func (d *bucket) putRecord(ctx context.Context, name string, content []byte) error {
	if err := d.store.Put(ctx, name, bytes.NewReader(content), int64(len(content))); err != nil {
		return err
	}

	f, err := d.store.Find(ctx, name)
	for i := 0; err == nil && i < len(f.Versions)-1; i++ {
		err = d.store.Remove(ctx, s3.File{Name: name, Versions: f.Versions[i : i+1]})
	}
	if err != nil && !fault.HasReason(err, s3.Locked) {
		d.logger.Warn("failed to remove a previous version of the record of ended access", "file", name, "error", err)
	}
	return nil
}

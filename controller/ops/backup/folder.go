package backup

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/s3"
)

// destination is where a controller keeps its backups: a folder or a bucket.
type destination interface {
	location(id string) string
	// check returns a fault if a backup cannot go there. It leaves no file.
	check(ctx context.Context) error
	// stage returns the local folder into which Write puts the next backup.
	stage(ctx context.Context, now time.Time) (string, error)
	// publish makes a written backup visible at its location.
	publish(ctx context.Context, w Written) error
	// discard removes what writing a backup has left, but never a published backup.
	discard(id string)
	// files returns the system's backups, oldest first, and skips all other files. With an error it may return the last
	// known ones.
	files(ctx context.Context) ([]File, error)
	// remove returns a fault with the reason s3.Locked if a lock keeps the file.
	remove(ctx context.Context, f File) error
	// recordFiles returns the system's files of the record of ended access. putRecord creates or replaces one.
	recordFiles(ctx context.Context) ([]recordFile, error)
	putRecord(ctx context.Context, name string, content []byte) error
}

// folder is a destination on a disk or mount. Without a system, it lists the backups of all.
type folder struct {
	path, system string
	access       s3.Config
}

func (d folder) location(id string) string              { return filepath.Join(d.path, id+Extension) }
func (d folder) publish(context.Context, Written) error { return nil }
func (d folder) discard(id string)                      { os.Remove(partialPath(d.path, id)) }
func (d folder) remove(_ context.Context, f File) error { return os.Remove(f.Path) }

func (d folder) check(context.Context) error {
	probe, err := os.CreateTemp(d.path, ".*"+Extension+partial)
	if err != nil {
		return cannotWrite(d.path, err)
	}
	return errors.Join(probe.Close(), os.Remove(probe.Name()))
}

// stage removes partial files left by a crash, once they are too old to be still in progress.
func (d folder) stage(_ context.Context, now time.Time) (string, error) {
	entries, _ := os.ReadDir(d.path) // Write reports a missing folder
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") || !strings.HasSuffix(e.Name(), Extension+partial) {
			continue
		}
		if st, err := e.Info(); err == nil && now.Sub(st.ModTime()) > lost {
			os.Remove(filepath.Join(d.path, e.Name()))
		}
	}
	return d.path, nil
}

func (d folder) files(ctx context.Context) (out []File, err error) {
	entries, err := os.ReadDir(d.path)
	if err != nil {
		return nil, unreadable(d.path, err)
	}
	for _, e := range entries {
		if e.Type().IsRegular() && strings.HasSuffix(e.Name(), Extension) && !strings.HasPrefix(e.Name(), ".") {
			f := File{Path: filepath.Join(d.path, e.Name()), access: d.access}
			if info, err := e.Info(); err == nil {
				f.modified = info.ModTime()
			}
			if f.Header, f.Size, err = f.Inspect(ctx, false); err == nil {
				out = append(out, f)
			}
		}
	}
	return ofSystem(out, d.system), nil
}

// ofSystem keeps the backups of a system, or of all for "", that still have their own name. It sorts them by age.
func ofSystem(files []File, system string) []File {
	files = slices.DeleteFunc(files, func(f File) bool {
		return system != "" && f.Header.SystemID != system || f.Header.ID+Extension != filepath.Base(f.Path)
	})
	slices.SortStableFunc(files, func(a, b File) int {
		return cmp.Or(cmp.Compare(a.Header.Index, b.Header.Index), a.Header.Created.Compare(b.Header.Created))
	})

	// A clock may have been wrong, so the index decides within a system. Between systems, a file is no newer than its successor.
	latest, dated := map[string]time.Time{}, map[string]time.Time{}
	for _, f := range slices.Backward(files) {
		if next, exists := latest[f.Header.SystemID]; !exists || f.Header.Created.Before(next) {
			latest[f.Header.SystemID] = f.Header.Created
		}
		dated[f.Path] = latest[f.Header.SystemID]
	}
	slices.SortStableFunc(files, func(a, b File) int { return dated[a.Path].Compare(dated[b.Path]) })
	return files
}

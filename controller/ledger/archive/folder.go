package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

const extension = ".segment"

// Folder is a Store in a local folder, which is created with the first file.
type Folder string

// FolderIn returns the archive of a controller's data folder.
func FolderIn(dataDir string) Folder { return Folder(filepath.Join(dataDir, "archive")) }

func (f Folder) path(id string) (string, error) {
	if !validID.MatchString(id) {
		return "", fmt.Errorf("%w: %.40q is not the ID of a segment", ErrMissing, id)
	}
	return filepath.Join(string(f), id+extension), nil
}

// Put implements Store.
func (f Folder) Put(_ context.Context, id string, file []byte) error {
	if IDOf(file) != id {
		return ErrDamaged
	}
	if err := os.MkdirAll(string(f), 0o700); err != nil {
		return err
	}
	if err := atomicfile.Replace(filepath.Join(string(f), id+extension), file, 0o600); err != nil {
		return err
	}
	return atomicfile.SyncFolder(filepath.Dir(string(f))) // the folder itself may be new
}

// Open implements Store.
func (f Folder) Open(_ context.Context, id string) (io.ReadCloser, error) {
	path, err := f.path(id)
	if err != nil {
		return nil, err
	}
	file, err := os.Open(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, ErrMissing
	case err != nil:
		return nil, fmt.Errorf("%w (%v)", ErrDamaged, err)
	}
	return file, nil
}

// Delete implements Store.
func (f Folder) Delete(_ context.Context, id string) error {
	path, err := f.path(id)
	if err == nil {
		err = os.Remove(path)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, ErrMissing) {
		return nil
	}
	return err
}

// List implements Store. It also removes the temporary files that a crash has left.
func (f Folder) List(context.Context) ([]Object, error) {
	entries, err := os.ReadDir(string(f))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var out []Object
	for _, e := range entries {
		info, err := e.Info()
		if err != nil { // removed meanwhile
			continue
		}
		id, named := strings.CutSuffix(e.Name(), extension)
		temporary := strings.HasPrefix(e.Name(), ".") && strings.Contains(e.Name(), extension)
		if named && validID.MatchString(id) {
			out = append(out, Object{ID: id, Size: info.Size(), Modified: info.ModTime()})
		} else if temporary && time.Since(info.ModTime()) > orphanAge {
			os.Remove(filepath.Join(string(f), e.Name()))
		}
	}
	return out, nil
}

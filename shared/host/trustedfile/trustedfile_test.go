//go:build unix

package trustedfile_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/host/trustedfile"
)

func TestCheckNamesWhatOthersCanChange(t *testing.T) {
	for name, c := range map[string]struct {
		folder, file fs.FileMode
		want         string
	}{
		"private":         {0o755, 0o755, ""},
		"sticky folder":   {0o777 | fs.ModeSticky, 0o755, ""},
		"open folder":     {0o777, 0o755, "bin"},
		"file of a group": {0o755, 0o775, "program"},
	} {
		folder := filepath.Join(t.TempDir(), "bin")
		file, link := filepath.Join(folder, "program"), filepath.Join(t.TempDir(), "link")
		if err := errors.Join(os.Mkdir(folder, 0o700), os.WriteFile(file, nil, 0o700), os.Symlink(file, link),
			os.Chmod(folder, c.folder), os.Chmod(file, c.file)); err != nil {
			t.Fatal(err)
		}

		got := ""
		_, err := trustedfile.Check(link)
		if unsafe, ok := errors.AsType[*trustedfile.UnsafeError](err); ok {
			got = filepath.Base(unsafe.Path)
		} else if err != nil {
			t.Fatal(err)
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOthersCanReplaceALinkInAnOpenFolder(t *testing.T) {
	file, folder := filepath.Join(t.TempDir(), "program"), t.TempDir()
	link := filepath.Join(folder, "link")
	if err := errors.Join(os.WriteFile(file, nil, 0o700), os.Symlink(file, link), os.Chmod(folder, 0o777)); err != nil {
		t.Fatal(err)
	}

	_, err := trustedfile.Check(link)
	if unsafe, ok := errors.AsType[*trustedfile.UnsafeError](err); !ok || unsafe.Path != folder {
		t.Errorf("got %v, want that another user can change %s", err, folder)
	}
}

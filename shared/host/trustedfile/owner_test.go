//go:build unix

package trustedfile

import (
	"io/fs"
	"os"
	"syscall"
	"testing"
)

// ownedFile stands in for another user's file, which only root could create.
type ownedFile struct {
	fs.FileInfo
	uid int
}

func (f ownedFile) Sys() any { return &syscall.Stat_t{Uid: uint32(f.uid)} }

func TestOnlyFilesOfRootAndOfThisUserAreTrusted(t *testing.T) {
	for uid, want := range map[int]bool{0: true, os.Geteuid(): true, os.Geteuid() + 1: false} {
		if got := HasTrustedOwner(ownedFile{uid: uid}); got != want {
			t.Errorf("user %d: got %t, want %t", uid, got, want)
		}
	}
}

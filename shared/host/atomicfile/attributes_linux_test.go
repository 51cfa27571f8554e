package atomicfile

import (
	"errors"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestAnUpdateKeepsTheACL(t *testing.T) {
	// user::rw-, user:4711:r--, group::---, mask::r--, other::---
	const acl = "\x02\x00\x00\x00" + "\x01\x00\x06\x00\xff\xff\xff\xff" + "\x02\x00\x04\x00\x67\x12\x00\x00" +
		"\x04\x00\x00\x00\xff\xff\xff\xff" + "\x10\x00\x04\x00\xff\xff\xff\xff" + "\x20\x00\x00\x00\xff\xff\xff\xff"
	with, without := filepath.Join(t.TempDir(), "a"), filepath.Join(t.TempDir(), "b")
	if err := errors.Join(Create(with, nil, 0o600), unix.Setxattr(with, accessACL, []byte(acl), 0),
		Create(without, nil, 0o640), unix.Setxattr(filepath.Dir(without), "system.posix_acl_default", []byte(acl), 0)); err != nil {
		t.Fatal(err)
	}

	for path, want := range map[string]string{with: acl, without: ""} {
		if err := Update(path, []byte("new")); err != nil {
			t.Fatal(err)
		}
		if got, err := readAttributes(path); err != nil || string(got[accessACL]) != want {
			t.Errorf("ACL of %s: got %x and %v, want %x", path, got[accessACL], err, want)
		}
	}
}

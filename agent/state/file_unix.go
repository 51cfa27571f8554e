//go:build unix

package state

import (
	"crypto/sha256"
	"os"
	"strings"
)

// Machine returns a hash of the host's machine ID (machine-id(5)), or zero if it has none. The hash does not reveal the
// ID.
func Machine() [32]byte {
	for _, p := range []string{"/etc/machine-id", "/var/lib/dbus/machine-id"} {
		if b, err := os.ReadFile(p); err == nil {
			if id := strings.TrimSpace(string(b)); len(id) >= 16 {
				return sha256.Sum256([]byte("csm-agent machine\x00" + id))
			}
		}
	}
	return [32]byte{}
}

func makePrivateFolder(dir string) error { return os.MkdirAll(dir, 0o700) }

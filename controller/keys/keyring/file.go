package keyring

import (
	"errors"
	"io/fs"
	"os"

	"github.com/cassandra-security-manager/csm/controller/keys/secretfile"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// maxSecretFile limits the size of a master key or passphrase file, in bytes.
const maxSecretFile = 4096

// readPrivate reads a secret file. It refuses a file that other users can access.
func readPrivate(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fault.New(fault.Unavailable, "no-seal-file", "%s does not exist", path).
			Do("restore it from your safe copy; seal.path in the configuration names the file")
	}
	if err != nil {
		return nil, fault.Wrap(err, fault.Unavailable, "no-seal-file", "%s cannot be read", path)
	}
	if !info.Mode().IsRegular() || info.Size() > maxSecretFile {
		return nil, fault.New(fault.Invalid, "bad-seal-file", "%s is not a small regular file", path)
	}
	if !secretfile.Private(info) {
		return nil, fault.New(fault.Refused, "seal-file-open", "%s has mode %04o: others may read it", path, info.Mode().Perm()).
			Do("chmod 600 %s", path)
	}
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, fault.Wrap(err, fault.Unavailable, "no-seal-file", "%s cannot be read", path)
	}
	return b, nil
}

// writeNew creates a file with mode 0600. It fails if the file exists.
func writeNew(path string, data []byte) error {
	if err := atomicfile.Create(path, data, 0o600); err != nil {
		return fault.Wrap(err, fault.Internal, "kek-write", "%s cannot be written", path).Do("check space and owner of its folder")
	}
	return nil
}

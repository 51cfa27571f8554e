package atomicfile

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/sys/unix"
)

const (
	accessACL = "system.posix_acl_access"
	// maxAttribute is Linux's limit for a value, and for the list of names; see xattr(7).
	maxAttribute = 64 << 10
)

// keepAttributes gives a file the ACL, the security label and the other extended attributes of the one that it replaces.
func keepAttributes(path, old string) error {
	want, err := readAttributes(old)
	if err != nil {
		return err
	}
	have, err := readAttributes(path)
	if err != nil {
		return err
	}

	if have[accessACL] != nil && want[accessACL] == nil { // inherited from the folder
		if err := unix.Removexattr(path, accessACL); err != nil {
			return fmt.Errorf("remove the inherited ACL: %w", err)
		}
	}
	for name, value := range want {
		// A label is mostly inherited, and may not be writable. IMA and EVM describe the previous content.
		if bytes.Equal(have[name], value) || name == "security.ima" || name == "security.evm" {
			continue
		}
		if err := unix.Setxattr(path, name, value, 0); err != nil {
			return fmt.Errorf("keep the attribute %s: %w", name, err)
		}
	}
	return nil
}

func readAttributes(path string) (map[string][]byte, error) {
	buffer := make([]byte, maxAttribute)
	size, err := unix.Listxattr(path, buffer)
	if errors.Is(err, errors.ErrUnsupported) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("list the attributes of %s: %w", path, err)
	}

	all := map[string][]byte{}
	for name := range strings.FieldsFuncSeq(string(buffer[:size]), func(r rune) bool { return r == 0 }) {
		size, err := unix.Getxattr(path, name, buffer)
		if err != nil {
			return nil, fmt.Errorf("read the attribute %s of %s: %w", name, path, err)
		}
		all[name] = bytes.Clone(buffer[:size])
	}
	return all, nil
}

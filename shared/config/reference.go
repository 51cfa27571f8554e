package config

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

// Reference says where a secret is: "file:/etc/csm/pass", "env:NAME", "credential:name" (systemd credentials,
// systemd.exec(5), LoadCredential=), or "vault://mount/path#field" in a program that can reach Vault. A configuration
// never holds the secret itself; printing a Reference is safe.
type Reference string

// fromVault reads a secret of Vault.
var fromVault atomic.Pointer[func(reference string) ([]byte, error)]

// ReadVault sets the function that resolves Vault references. Until it is called, they are refused.
func ReadVault(read func(reference string) ([]byte, error)) { fromVault.Store(&read) }

// maxSecret bounds a secret, in bytes.
const maxSecret = 64 << 10

// ParseReference checks the shape. Its fault never repeats the text, which may be a secret written there by mistake.
func ParseReference(s string) (Reference, *fault.Error) {
	kind, rest, ok := strings.Cut(s, ":")
	known := kind == "file" || kind == "env" || kind == "credential" ||
		kind == "vault" && strings.HasPrefix(rest, "//") && strings.Contains(rest, "#")
	if kind == "vault" && !known {
		return "", fault.New(fault.Invalid, "secret-in-config", "a reference to Vault has the form vault://MOUNT/PATH#FIELD").
			Do("for example vault://secret/csm/hsm#pin")
	}
	if s != "" && (!ok || !known || rest == "") {
		return "", fault.New(fault.Invalid, "secret-in-config", "a secret is not written here, only where it is").
			Do("write file:/path, env:NAME or credential:NAME")
	}
	return Reference(s), nil
}

// Resolve reads a secret that is text, with all its lines but without the line ends after the last. The caller zeroes
// the bytes after use.
func (r Reference) Resolve() ([]byte, error) {
	data, err := r.Bytes()
	if err != nil {
		return nil, err
	}
	defer clear(data)

	text, err := textfile.Decode(string(r), data)
	return bytes.TrimRight(text, "\r\n"), err
}

// Password reads a password, which is the first line of the secret. The caller zeroes the bytes after use.
func (r Reference) Password() ([]byte, error) {
	data, err := r.Bytes()
	if err != nil {
		return nil, err
	}
	defer clear(data)
	return textfile.Password(string(r), data)
}

// Bytes reads a secret that may be binary, such as a private key, unchanged. The caller zeroes the bytes after use.
func (r Reference) Bytes() ([]byte, error) {
	if _, err := ParseReference(string(r)); err != nil {
		return nil, err
	}
	kind, rest, _ := strings.Cut(string(r), ":")
	switch kind {
	case "env":
		v, ok := os.LookupEnv(rest)
		if !ok {
			return nil, fault.New(fault.Invalid, "no-secret", "the environment variable %s is not set", rest).Do("set it for this program")
		}
		return []byte(v), nil
	case "credential":
		dir := os.Getenv("CREDENTIALS_DIRECTORY")
		if dir == "" {
			return nil, fault.New(fault.Invalid, "no-secret", "systemd gave no credentials to this program").
				Do("add LoadCredentialEncrypted=%s:... to the unit", rest)
		}
		return readSecret(filepath.Join(dir, filepath.Base(rest)))
	case "file":
		return readSecret(rest)
	case "vault":
		if read := fromVault.Load(); read != nil {
			return (*read)(string(r))
		}
		return nil, fault.New(fault.Invalid, "no-vault", "this program reads no secrets from Vault").
			Do("set vault.address in controller.yaml; agents take file:/path, env:NAME or credential:NAME")
	}
	return nil, fault.New(fault.Invalid, "no-secret", "no secret is configured").Do("write file:/path, env:NAME or credential:NAME")
}

func readSecret(path string) ([]byte, error) {
	b, err := readAtMost(path, maxSecret)
	if errors.Is(err, errTooLarge) {
		return nil, fault.New(fault.Invalid, "no-secret", "%s is larger than %d bytes", path, maxSecret).
			Do("name a file that contains only the secret")
	}
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "no-secret", "the secret cannot be read").
			Do("check that the file exists and belongs to the user of this program")
	}
	return b, nil
}

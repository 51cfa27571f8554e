package keyring

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha512"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/crypto/argon2"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// A Sealer protects a controller's KEK file on disk. aad is authenticated together with the sealed bytes.
type Sealer interface {
	// Kind returns the value of seal.type that selects this sealer.
	Kind() string
	Seal(plain Secret, aad []byte) ([]byte, error)
	// Open fails with reason "wrong-kek-seal" for a wrong secret and for changed bytes.
	Open(sealed, aad []byte) (Secret, error)
}

// SealConfig is the seal section of controller.yaml.
type SealConfig struct {
	// Type is "file", "systemd-credential" or "passphrase".
	Type string
	// Path is the master key file or passphrase file.
	Path string
	// Name is the name of the systemd credential.
	Name string
}

// NewSealer returns the Sealer that c describes.
func NewSealer(c SealConfig) (Sealer, error) {
	switch c.Type {
	case "file":
		if c.Path != "" {
			return FileSealer{Path: c.Path}, nil
		}
		return nil, fault.New(fault.Invalid, "bad-seal", "seal.type file needs seal.path").
			Do("set seal.path to a file outside of data_dir; it is made if it does not exist")
	case "systemd-credential":
		if c.Name != "" && c.Name == filepath.Base(c.Name) {
			return CredentialSealer{Name: c.Name}, nil
		}
		return nil, fault.New(fault.Invalid, "bad-seal", "seal.type systemd-credential needs seal.name").
			Do("set seal.name to the name in LoadCredentialEncrypted= of the unit")
	case "passphrase":
		if err := algorithm.CheckFIPS("argon2id, which seal.type passphrase needs,",
			"set seal.type to file or systemd-credential; a controller that has its key under a passphrase is removed and joins again"); err != nil {
			return nil, err
		}
		if c.Path != "" {
			return PassphraseSealer{Path: c.Path}, nil
		}
		return nil, fault.New(fault.Invalid, "bad-seal", "seal.type passphrase needs seal.path").
			Do("set seal.path to a file with mode 0600 that holds the passphrase")
	}
	return nil, fault.New(fault.Invalid, "bad-seal", "seal.type %.40q is not known", c.Type).
		Do("use file, systemd-credential or passphrase")
}

// FileSealer seals with a master key of 32 random bytes in a file of mode 0600. It protects against theft of a backup
// of the data folder, but not against theft of the machine.
type FileSealer struct{ Path string }

// Kind returns "file".
func (FileSealer) Kind() string { return "file" }

// Seal creates the master key file if it does not exist.
func (s FileSealer) Seal(plain Secret, aad []byte) ([]byte, error) {
	if _, err := os.Lstat(s.Path); errors.Is(err, fs.ErrNotExist) {
		key := make([]byte, 32)
		_, _ = rand.Read(key) // never fails (crypto/rand, Go 1.24)
		defer clear(key)
		if err := os.MkdirAll(filepath.Dir(s.Path), 0o700); err != nil {
			return nil, fault.Wrap(err, fault.Internal, "kek-write", "the folder of the master key cannot be made")
		}
		if err := writeNew(s.Path, key); err != nil {
			return nil, err
		}
	}
	key, err := s.readKey()
	if err != nil {
		return nil, err
	}
	defer key.Zero()
	return gcmSeal(key.bytes(), plain.bytes(), aad)
}

// Open reads the master key file, which must be mode 0600 or tighter.
func (s FileSealer) Open(sealed, aad []byte) (Secret, error) {
	key, err := s.readKey()
	if err != nil {
		return Secret{}, err
	}
	defer key.Zero()

	plain, err := gcmOpen(key.bytes(), sealed, aad)
	if fault.HasReason(err, "wrong-kek-seal") {
		return Secret{}, errWrongSeal("the key encryption key sealed with " + s.Path)
	}
	return plain, err
}

func (s FileSealer) readKey() (Secret, error) {
	b, err := readPrivate(s.Path)
	if err != nil {
		return Secret{}, err
	}
	if len(b) != 32 {
		return Secret{}, fault.New(fault.Invalid, "bad-master-key", "%s does not hold 32 bytes", s.Path).
			Do("restore the master key file; it cannot be made again")
	}
	return NewSecret(b), nil
}

// CredentialSealer seals with a systemd credential of at least 32 bytes (systemd.exec(5), LoadCredentialEncrypted=),
// which systemd can bind to the TPM.
type CredentialSealer struct{ Name string }

// Kind returns "systemd-credential".
func (CredentialSealer) Kind() string { return "systemd-credential" }

// Seal encrypts with a key derived from the credential by HKDF-SHA512.
func (s CredentialSealer) Seal(plain Secret, aad []byte) ([]byte, error) {
	key, err := s.deriveKey()
	if err != nil {
		return nil, err
	}
	defer key.Zero()
	return gcmSeal(key.bytes(), plain.bytes(), aad)
}

// Open reverses Seal.
func (s CredentialSealer) Open(sealed, aad []byte) (Secret, error) {
	key, err := s.deriveKey()
	if err != nil {
		return Secret{}, err
	}
	defer key.Zero()
	return gcmOpen(key.bytes(), sealed, aad)
}

func (s CredentialSealer) deriveKey() (Secret, error) {
	dir := os.Getenv("CREDENTIALS_DIRECTORY")
	if dir == "" {
		return Secret{}, fault.New(fault.Unavailable, "no-credential", "systemd gave no credentials to this process").
			Do("run it from its unit with LoadCredentialEncrypted=%s:…", s.Name)
	}
	b, err := os.ReadFile(filepath.Join(dir, s.Name))
	if err != nil {
		return Secret{}, fault.Wrap(err, fault.Unavailable, "no-credential", "the credential %s cannot be read", s.Name).
			Do("name it in the unit: LoadCredentialEncrypted=%s:…", s.Name)
	}
	defer clear(b)
	if len(b) < 32 {
		return Secret{}, fault.New(fault.Invalid, "weak-credential", "the credential %s has %d bytes, 32 are needed", s.Name, len(b)).
			Do("make it with `head -c 32 /dev/urandom | systemd-creds encrypt --name=%s - …`", s.Name)
	}
	key, err := hkdf.Key(sha512.New, b, nil, "csm kek v1", 32)
	if err != nil {
		return Secret{}, fmt.Errorf("keyring: derive: %w", err)
	}
	return NewSecret(key), nil
}

// PassphraseSealer seals with a passphrase from a file of mode 0600. It derives the key with argon2id (RFC 9106, second
// recommended option: 3 passes, 64 MiB, 4 lanes).
type PassphraseSealer struct{ Path string }

// Kind returns "passphrase".
func (PassphraseSealer) Kind() string { return "passphrase" }

const (
	saltLen      = 16
	argonTime    = 3
	argonMemory  = 64 << 10 // KiB
	argonThreads = 4
	minPhrase    = 12
)

// Seal writes the parameters and the salt before the sealed bytes.
func (s PassphraseSealer) Seal(plain Secret, aad []byte) ([]byte, error) {
	head := make([]byte, 9+saltLen)
	binary.BigEndian.PutUint32(head, argonTime)
	binary.BigEndian.PutUint32(head[4:], argonMemory)
	head[8] = argonThreads
	_, _ = rand.Read(head[9:]) // never fails (crypto/rand, Go 1.24)
	key, err := s.deriveKey(head)
	if err != nil {
		return nil, err
	}
	defer key.Zero()
	blob, err := gcmSeal(key.bytes(), plain.bytes(), append(head[:len(head):len(head)], aad...))
	return append(head, blob...), err
}

// Open reads the argon2 parameters from the sealed bytes. It checks their range before it allocates memory for them.
func (s PassphraseSealer) Open(sealed, aad []byte) (Secret, error) {
	if len(sealed) < 9+saltLen {
		return Secret{}, errWrongSeal("the key encryption key")
	}
	head := sealed[: 9+saltLen : 9+saltLen]
	t, m := binary.BigEndian.Uint32(head), binary.BigEndian.Uint32(head[4:])
	if t == 0 || t > 16 || m < 8<<10 || m > 1<<20 || head[8] == 0 || head[8] > 16 {
		return Secret{}, errWrongSeal("the key encryption key")
	}
	key, err := s.deriveKey(head)
	if err != nil {
		return Secret{}, err
	}
	defer key.Zero()
	return gcmOpen(key.bytes(), sealed[9+saltLen:], append(head, aad...))
}

func (s PassphraseSealer) deriveKey(head []byte) (Secret, error) {
	b, err := readPrivate(s.Path)
	if err != nil {
		return Secret{}, err
	}
	defer clear(b)
	phrase := bytes.TrimRight(b, "\r\n")
	if len(phrase) < minPhrase {
		return Secret{}, fault.New(fault.Invalid, "weak-passphrase", "the passphrase in %s has %d characters, %d are needed",
			s.Path, len(phrase), minPhrase).
			Do("use a longer one before the first start")
	}
	return NewSecret(argon2.IDKey(phrase, head[9:9+saltLen], binary.BigEndian.Uint32(head), binary.BigEndian.Uint32(head[4:]),
		head[8], 32)), nil
}

func newGCM(key []byte) (cipher.AEAD, error) {
	b, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("keyring: AES: %w", err)
	}
	return cipher.NewGCMWithRandomNonce(b)
}

func gcmSeal(key, plain, aad []byte) ([]byte, error) {
	g, err := newGCM(key)
	if err != nil {
		return nil, err
	}
	return g.Seal(nil, nil, plain, aad), nil
}

func gcmOpen(key, sealed, aad []byte) (Secret, error) {
	g, err := newGCM(key)
	if err != nil {
		return Secret{}, err
	}
	plain, err := g.Open(nil, nil, sealed, aad)
	if err != nil {
		return Secret{}, errWrongSeal("the key encryption key")
	}
	return NewSecret(plain), nil
}

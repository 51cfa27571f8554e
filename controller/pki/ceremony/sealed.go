package ceremony

import (
	"crypto"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/keys/shamir"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

// keys holds the unlocked private keys of the root for the duration of one command.
type keys struct {
	certificate.Signing
	// custodians who opened them.
	custodians []string
	line       KeyLine
	close      func()
}

// describe records the public keys in k.line.
func (k *keys) describe() (err error) {
	if k.line.First, err = certificate.EncodePublicKey(k.Key.Public()); err == nil && k.Alternative != nil {
		k.line.Second, err = certificate.EncodePublicKey(k.Alternative.Public())
	}
	return err
}

// share is the content of a custodian's file: comment lines, then the share.
type share struct {
	shamir.Share
	// ceremony that it belongs to.
	ceremony string
}

const shareCeremony = "# ceremony: "

func shareText(p *Plan, ceremony, custodian string, s shamir.Share) []byte {
	what := "CSM root key share. SECRET: show it to no one"
	if p.rehearsal {
		what = rehearsalMark + " of a CSM root key share. It opens nothing real"
	}
	return fmt.Appendf(nil, "# %s.\n# root: %s\n# custodian: %s\n%s%s\n%s\n", what, p.Root.CommonName, custodian,
		shareCeremony, ceremony, s)
}

// readShare reads the file of a custodian.
func readShare(path string) (s share, err error) {
	data, err := readSmall(path)
	if err != nil {
		return s, err
	}
	defer clear(data)

	text := textfile.DecodeUnchecked(data)
	defer clear(text)
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		if id, ok := strings.CutPrefix(line, shareCeremony); ok {
			s.ceremony = id
		} else if line != "" && !strings.HasPrefix(line, "#") {
			if s.Share, err = shamir.Parse(line); err != nil {
				return s, fault.Wrap(err, fault.Invalid, "bad-share", "%s", path).Do("use the copy of this custodian, or another custodian")
			}
		}
	}
	if s.Need == 0 {
		return s, fault.New(fault.Invalid, "bad-share", "%s holds no share", path).
			Do("name the file that `csm ca ceremony run` wrote for the custodian")
	}
	return s, nil
}

// readSmall reads a user-supplied file of up to 1 MB.
func readSmall(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err == nil && info.Size() > 1<<20 {
		err = errors.New("it is larger than 1 MB")
	}
	var b []byte
	if err == nil {
		b, err = os.ReadFile(path)
	}
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "no-file", "%s cannot be read", path).
			Do("check its name, and that its medium is mounted")
	}
	return b, nil
}

// sealed keeps the keys in a file, encrypted by a random key that the custodians share.
type sealed struct {
	f *folder
	// shares maps each custodian to a file, for the first run. paths lists enough share files for a later run.
	shares map[string]string
	paths  []string
}

// open returns the keys of the folder, and creates them if there are none. The sealed file is written last. If it is
// missing, no key was ever used; if it exists, every custodian has a share.
func (s sealed) open(p *Plan) (*keys, error) {
	file, err := os.ReadFile(filepath.Join(s.f.dir, sealedFile))
	switch {
	case err == nil:
		return s.join(file)
	case !errors.Is(err, fs.ErrNotExist):
		return nil, fault.Wrap(err, fault.Invalid, "no-file", "the sealed keys cannot be read").Do("check the owner and mode of the folder")
	case s.f.key != nil:
		return nil, fault.New(fault.NotFound, "keys-missing",
			"the folder has no %s, and its root exists: nothing makes another one", sealedFile).
			Do("restore the file from a copy of the folder")
	}
	return s.make(p)
}

func (s sealed) make(p *Plan) (*keys, error) {
	if err := s.checkTargets(p); err != nil {
		return nil, err
	}
	k := &keys{custodians: p.Keep.File.Custodians, close: func() {}}
	var err error
	if k.Signing, err = p.generate(); err != nil {
		return nil, err
	}
	lockKey := make([]byte, 32)
	_, _ = rand.Read(lockKey) // never fails (crypto/rand, Go 1.24)
	defer clear(lockKey)
	file, err := seal(k.Signing, lockKey, s.f.began.Ceremony)
	if err != nil {
		return nil, err
	}
	all, err := shamir.Split(lockKey, p.Keep.File.Need, len(p.Keep.File.Custodians))
	if err != nil {
		return nil, err
	}
	for i, name := range p.Keep.File.Custodians {
		if err := s.f.write(s.shares[name], shareText(p, s.f.began.Ceremony, name, all[i]), 0o600); err != nil {
			return nil, err
		}
	}
	if err := s.f.write(filepath.Join(s.f.dir, sealedFile), file, 0o600); err != nil {
		return nil, err
	}
	k.line.Set, k.line.Sealed = all[0].Set(), hashOf(file)
	return k, k.describe()
}

// checkTargets refuses to write over the share of another root.
func (s sealed) checkTargets(p *Plan) error {
	names := p.Keep.File.Custodians
	if len(s.shares) != len(names) {
		return fault.New(fault.Invalid, "shares-needed", "the plan names %d custodians, and --share names %d files",
			len(names), len(s.shares)).
			Do("give each custodian a file on a separate medium: --share %s=/media/%s/root.share", names[0], names[0])
	}
	var seen []string
	for _, name := range names {
		path := s.shares[name]
		if path == "" || slices.Contains(seen, path) {
			return fault.New(fault.Invalid, "shares-needed", "%s has no separate file for the share", name).Do("add --share %s=FILE", name)
		}
		seen = append(seen, path)
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if old, err := readShare(path); err != nil || old.ceremony != s.f.began.Ceremony {
			return fault.New(fault.Conflict, "share-exists", "%s exists and is no share of this ceremony", path).
				Do("use another file name or medium: it may be the share of another root")
		}
	}
	return nil
}

// join opens the sealed file with shares.
func (s sealed) join(file []byte) (*keys, error) {
	k := &keys{close: func() {}}
	if s.f.key != nil && s.f.key.Sealed != hashOf(file) {
		return nil, fault.New(fault.Refused, "keys-changed", "%s is not the file that the transcript names", sealedFile).
			Do("restore it from a copy of the folder")
	}
	paths := s.paths
	for _, path := range s.shares {
		paths = append(paths, path)
	}
	names := s.f.plan.Keep.File.Custodians
	var all []shamir.Share
	for _, path := range paths {
		one, err := readShare(path)
		if err != nil {
			return nil, err
		}
		if one.ceremony != s.f.began.Ceremony || one.Number > len(names) || s.f.key != nil && one.Set() != s.f.key.Set {
			return nil, fault.New(fault.Refused, "other-share", "%s is a share of another key", path).
				Do("use the shares of this root; their files name it")
		}
		if name := names[one.Number-1]; !slices.Contains(k.custodians, name) {
			all, k.custodians = append(all, one.Share), append(k.custodians, name)
		}
	}
	if need := s.f.plan.Keep.File.Need; len(all) < need {
		return nil, fault.New(fault.Refused, "too-few-shares", "%d custodians gave their shares, %d are needed", len(all), need).
			Do("add --share FILE for each further custodian")
	}
	lockKey, err := shamir.Join(all)
	if err != nil {
		return nil, err
	}
	defer clear(lockKey)
	if k.Signing, err = unseal(file, lockKey, s.f.began.Ceremony); err != nil {
		return nil, err
	}
	slices.Sort(k.custodians)
	k.line.Set, k.line.Sealed = all[0].Set(), hashOf(file)
	return k, k.describe()
}

// seal encrypts private keys (AES-256-GCM), bound to their ceremony.
func seal(s certificate.Signing, key []byte, ceremony string) ([]byte, error) {
	var plain []byte
	defer func() { clear(plain) }()
	for _, k := range []crypto.Signer{s.Key, s.Alternative} {
		if k == nil {
			continue
		}
		der, err := certificate.EncodeKey(k)
		if err != nil {
			return nil, err
		}
		plain = append(plain, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})...)
		clear(der)
	}
	a, err := aead(key)
	if err != nil {
		return nil, err
	}
	return a.Seal(nil, nil, plain, []byte(ceremony)), nil
}

func unseal(file, key []byte, ceremony string) (s certificate.Signing, err error) {
	a, err := aead(key)
	if err != nil {
		return s, err
	}
	plain, err := a.Open(nil, nil, file, []byte(ceremony))
	if err != nil {
		return s, fault.New(fault.Refused, "other-share", "the shares do not open the keys in this folder").
			Do("use the shares and the %s of one ceremony", sealedFile)
	}
	defer clear(plain)
	for rest := plain; ; {
		var b *pem.Block
		if b, rest = pem.Decode(rest); b == nil {
			break
		}
		k, err := certificate.ParseKey(b.Bytes)
		if err != nil {
			return s, err
		}
		if s.Key == nil {
			s.Key = k
		} else {
			s.Alternative = k
		}
	}
	if s.Key == nil {
		return s, fault.New(fault.Internal, "no-keys", "the sealed file holds no key")
	}
	return s, nil
}

func aead(key []byte) (cipher.AEAD, error) {
	b, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(b)
}

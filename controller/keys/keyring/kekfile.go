package keyring

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring/pair"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

const kekName = "kek.json"

// ScrubHeap runs after a KEK is opened. Argon2 has used 64 MiB, and AES leaves copies of the secret in the heap until that is
// returned to the OS. Tests that run hundreds of controllers in one process replace it, because it collects their whole heap.
var ScrubHeap = debug.FreeOSMemory

// sealedFile holds the content of <dir>/kek.json and the configured sealers.
type sealedFile struct {
	path    string
	sealers []Sealer
	content kekFile
}

// kekFile holds the sealed private key set and the public one. The field Also holds copies under other seals.
// Next is set only during a rotation.
type kekFile struct {
	Format int       `json:"format"`
	Sealer string    `json:"sealer"`
	Public []byte    `json:"public"`
	Sealed []byte    `json:"sealed"`
	Also   []kekCopy `json:"also,omitempty"`
	Next   *kekPair  `json:"next,omitempty"`
}

// kekCopy is the private key set sealed by one Sealer.
type kekCopy struct {
	Sealer string `json:"sealer"`
	Sealed []byte `json:"sealed"`
}

type kekPair struct {
	Public []byte    `json:"public"`
	Copies []kekCopy `json:"copies"`
}

// allPairs returns the pairs in the file, starting with the one in use.
func (f kekFile) allPairs() []kekPair {
	out := []kekPair{{f.Public, append([]kekCopy{{f.Sealer, f.Sealed}}, f.Also...)}}
	if f.Next != nil {
		out = append(out, *f.Next)
	}
	return out
}

// A changingSealer is a Sealer that may be unable to seal at first, and whose copies can become outdated.
type changingSealer interface {
	canSeal() bool
	isCurrent(sealed []byte) bool
}

// readySealers returns the sealers that can seal now.
func readySealers(sealers []Sealer) (out []Sealer) {
	for _, s := range sealers {
		if l, ok := s.(changingSealer); !ok || l.canSeal() {
			out = append(out, s)
		}
	}
	return out
}

// sealPairs returns the file content for pairs, with one copy for each sealer that can seal now.
func sealPairs(pairs []*pair.Pair, sealers []Sealer) (f kekFile, err error) {
	able := readySealers(sealers)
	if len(able) == 0 {
		return f, fault.New(fault.Invalid, "no-custodians", "there are no custodians yet, and nothing else seals the key encryption key").
			Do("add a seal of another type to seal.also; `csm key custodians` says when it can go")
	}
	var sealed []kekPair
	for _, p := range pairs {
		copies, err := sealPair(p, able)
		if err != nil {
			return f, err
		}
		sealed = append(sealed, kekPair{p.Public(), copies})
	}
	return fileOf(sealed), nil
}

// fileOf reverses allPairs.
func fileOf(pairs []kekPair) kekFile {
	copies := pairs[0].Copies
	f := kekFile{Format: 1, Public: pairs[0].Public, Sealer: copies[0].Sealer, Sealed: copies[0].Sealed, Also: copies[1:]}
	if len(pairs) > 1 {
		f.Next = &pairs[1]
	}
	return f
}

func sealPair(p *pair.Pair, sealers []Sealer) (copies []kekCopy, err error) {
	raw, err := p.Private()
	if err != nil {
		return nil, err
	}
	private := NewSecret(raw)
	defer private.Zero()
	for _, s := range sealers {
		blob, err := s.Seal(private, p.Public())
		if err != nil {
			return nil, err
		}
		copies = append(copies, kekCopy{s.Kind(), blob})
	}
	return copies, nil
}

func (f kekFile) encode() ([]byte, error) {
	data, err := json.MarshalIndent(f, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("keyring: encode the key encryption key: %w", err)
	}
	return append(data, '\n'), nil
}

// CreateKEK creates a controller's KEK in dir and seals it with each sealer. It creates dir with mode 0700 if
// necessary, and never overwrites an existing key.
func CreateKEK(dir string, s Sealer, also ...Sealer) (*KEK, error) {
	path := filepath.Join(dir, kekName)
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return nil, fault.New(fault.Conflict, "kek-exists", "there is a key encryption key at %s", path).
			Do("do not remove it: it is the only key that opens the data encrypted to it")
	}
	p, err := pair.New()
	if err != nil {
		return nil, err
	}
	f, err := sealPairs([]*pair.Pair{p}, append([]Sealer{s}, also...))
	if err != nil {
		return nil, err
	}
	data, err := f.encode()
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fault.Wrap(err, fault.Internal, "kek-write", "the folder of the key encryption key cannot be made")
	}
	if err := writeNew(path, data); err != nil {
		return nil, err
	}
	return LoadKEK(dir, s, also...) // read back what was written before anything depends on it
}

// LoadKEK calls ReadKEK and then Open.
func LoadKEK(dir string, s Sealer, also ...Sealer) (*KEK, error) {
	k, err := ReadKEK(dir, s, also...)
	if err != nil {
		return nil, err
	}
	if err := k.Open(); err != nil {
		return nil, err
	}
	return k, nil
}

// ReadKEK reads the KEK in dir and leaves it sealed. It fails with reason "no-kek" if the file is missing, and
// "kek-broken" if it is malformed.
func ReadKEK(dir string, s Sealer, also ...Sealer) (*KEK, error) {
	f := &sealedFile{path: filepath.Join(dir, kekName), sealers: append([]Sealer{s}, also...)}
	data, err := os.ReadFile(f.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fault.New(fault.NotFound, "no-kek", "there is no key encryption key at %s", f.path).
			Do("a new controller makes one with `csm-controller init` or `join`; a lost one means removing this controller and joining again")
	}
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "kek-read", "the key encryption key cannot be read")
	}
	if err := json.Unmarshal(data, &f.content); err != nil || f.content.Format != 1 {
		return nil, fault.New(fault.Internal, "kek-broken", "%s is not a key encryption key of this version", f.path).
			Do("restore the file, or remove this controller and join again")
	}
	k := &KEK{public: f.content.Public, file: f}
	if c := k.custodianSealer(); c != nil {
		c.loadCustodians(f.content)
	}
	return k, nil
}

// Open opens the key with the first sealer that works. It then reseals the key with exactly the configured sealers, so
// a seal can be replaced by configuring both the old and the new one for one start.
//
// It fails with reason "wrong-sealer", "needs-custodians", "wrong-kek-seal" (a wrong secret or a changed file, which
// look the same) or "reseal" (a sealer is unavailable; the key stays sealed).
func (k *KEK) Open() error {
	if err := k.open(k.file.sealers); err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if err := k.reseal(); err != nil {
		k.pairs = nil
		return err
	}
	return nil
}

// OpenBy opens the key using only sealers of the given kinds. Unlike Open, it does not reseal the key.
func (k *KEK) OpenBy(kinds ...string) error {
	return k.open(slices.DeleteFunc(slices.Clone(k.file.sealers), func(s Sealer) bool { return !slices.Contains(kinds, s.Kind()) }))
}

// Reseal seals the open key with every sealer, if the set of sealers has changed.
func (k *KEK) Reseal() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.reseal()
}

// open holds no lock while it calls the sealers. An unreachable HSM can block for long, and custodians must be able to
// open the key meanwhile.
func (k *KEK) open(by []Sealer) error {
	k.mu.RLock()
	opened, content := len(k.pairs) > 0, k.file.content
	k.mu.RUnlock()
	if opened {
		return nil
	}
	var pairs []*pair.Pair
	var err error
	for _, sealed := range content.allPairs() {
		var p *pair.Pair
		if p, err = k.file.openPair(sealed, by); err != nil {
			break
		}
		pairs = append(pairs, p)
	}
	ScrubHeap()
	if err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.pairs) == 0 {
		k.pairs = pairs
	}
	return nil
}

// reseal rewrites the file unless its copies match the sealers.
func (k *KEK) reseal() error {
	if k.file.matchesSealers() {
		return nil
	}
	if err := k.writePairs(k.pairs); err != nil {
		return fault.Wrap(err, fault.Unavailable, "reseal",
			"the key encryption key opens, but not every seal of the configuration can seal it").
			Do("bring the seal back, or take it out of seal.also")
	}
	return nil
}

// writePairs replaces the file, and only then switches to the new pairs.
func (k *KEK) writePairs(pairs []*pair.Pair) error {
	f, err := sealPairs(pairs, k.file.sealers)
	if err != nil {
		return err
	}
	data, err := f.encode()
	if err != nil {
		return err
	}
	if err := atomicfile.Replace(k.file.path, data, 0o600); err != nil {
		return err
	}
	k.file.content, k.pairs, k.public = f, pairs, pairs[0].Public()
	return nil
}

// openPair tries each copy with the sealer of its kind. If all fail, it returns the first error.
func (f *sealedFile) openPair(sealed kekPair, by []Sealer) (*pair.Pair, error) {
	var first error
	for _, c := range sealed.Copies {
		for _, s := range by {
			if s.Kind() != c.Sealer {
				continue
			}
			p, err := f.openBy(s, c.Sealed, sealed.Public)
			if err == nil {
				return p, nil
			}
			first = cmp.Or(first, err)
		}
	}
	if first == nil {
		want := "none"
		if len(by) > 0 {
			want = by[0].Kind()
		}
		first = fault.New(fault.Invalid, "wrong-sealer", "%s is sealed by %q, the configuration says %q", f.path,
			sealed.Copies[0].Sealer, want).
			Do("set seal.type to %s; to change the seal, name the new one in seal.also for one start", sealed.Copies[0].Sealer)
	}
	return nil, first
}

func (f *sealedFile) openBy(s Sealer, sealed, public []byte) (*pair.Pair, error) {
	private, err := s.Open(sealed, public)
	if err != nil {
		return nil, err
	}
	defer private.Zero()
	p, err := pair.Parse(private.bytes())
	if err != nil || !bytes.Equal(p.Public(), public) {
		return nil, errWrongSeal(f.path)
	}
	return p, nil
}

// matchesSealers reports whether the file has exactly one current copy for each sealer that can seal, in the sealers' order.
func (f *sealedFile) matchesSealers() bool {
	able := readySealers(f.sealers)
	return !slices.ContainsFunc(f.content.allPairs(), func(p kekPair) bool {
		return !slices.EqualFunc(p.Copies, able, func(c kekCopy, s Sealer) bool {
			l, ok := s.(changingSealer)
			return c.Sealer == s.Kind() && (!ok || l.isCurrent(c.Sealed))
		})
	})
}

// Seals returns the kinds of seal in the key's file.
func (k *KEK) Seals() (out []string) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	if k.file == nil {
		return nil
	}
	for _, c := range k.file.content.allPairs()[0].Copies {
		out = append(out, c.Sealer)
	}
	return out
}

// Next returns the public half of the pair that will replace the current one, or nil.
func (k *KEK) Next() []byte {
	k.mu.RLock()
	defer k.mu.RUnlock()
	if len(k.pairs) < 2 {
		return nil
	}
	return k.pairs[1].Public()
}

// Renew generates the next pair and returns its public half. It reuses the pair of an interrupted renewal.
func (k *KEK) Renew() ([]byte, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.pairs) == 1 {
		next, err := pair.New()
		if err != nil {
			return nil, err
		}
		if err := k.writePairs([]*pair.Pair{k.pairs[0], next}); err != nil {
			return nil, err
		}
	}
	return k.pairs[1].Public(), nil
}

// Promote replaces the current pair by the next. Nothing may still be encrypted to the current one.
func (k *KEK) Promote() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.writePairs(k.pairs[1:])
}

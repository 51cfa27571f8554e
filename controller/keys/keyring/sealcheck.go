package keyring

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring/pair"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// ErrRewritten means that a test of the seals is void, and must be repeated.
var ErrRewritten = errors.New("the key encryption key was sealed again during its test")

// SealResult is the outcome of one seal's test.
type SealResult struct {
	Kind string
	// Opens says whether this seal would open the key at the next start.
	Opens bool
	// Err is the problem, if any. If Opens is true, the seal failed to wrap the key again.
	Err error
}

// followsRotation reports whether a kind of seal has a key that its service can rotate under the same name. No other kind
// is sealed again, because its Seal would silently create a key that is missing.
func followsRotation(kind string) bool { return kind == KindCommand || kind == string(Vault) }

// CheckSeals tests each seal of the open key, except custodians and the kinds in skip. It wraps the key again with each seal
// that follows rotation, and keeps a new copy only if it has opened. It also replaces a kek.json that is missing or changed.
//
// It fails with ErrRewritten if the file was written meanwhile. Any other error means that the key is sealed, or
// that the file is damaged and cannot be replaced.
func (k *KEK) CheckSeals(skip ...string) ([]SealResult, error) {
	k.mu.RLock()
	pairs, before := k.pairs, k.file.content
	k.mu.RUnlock()
	if len(pairs) == 0 {
		return nil, errSealed()
	}

	// No lock is held, because a seal may take seconds and requests need the key.
	defer ScrubHeap()
	var results, asStored []SealResult
	stored, renewed := before.allPairs(), before.allPairs()
	for _, s := range k.file.sealers {
		if s.Kind() == KindCustodians || slices.Contains(skip, s.Kind()) {
			continue
		}

		err := k.file.openAll(s, stored)
		r := SealResult{Kind: s.Kind(), Opens: err == nil, Err: err}
		asStored = append(asStored, r)

		// Vault creates a missing key too. A new key must not replace the copy that the right one would still open.
		mayCreateKey := s.Kind() == string(Vault) && !r.Opens
		if followsRotation(s.Kind()) && !mayCreateKey {
			if err := k.file.wrapAgain(s, pairs, renewed); err == nil {
				r.Opens, r.Err = true, nil
			} else if r.Opens {
				r.Err = err
			}
		}
		results = append(results, r)
	}

	return k.saveChecked(before, fileOf(renewed), results, asStored)
}

// saveChecked writes the file after a test. asStored are the results that hold if it stays as it was.
func (k *KEK) saveChecked(before, after kekFile, results, asStored []SealResult) ([]SealResult, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !reflect.DeepEqual(k.file.content, before) {
		return nil, ErrRewritten
	}

	data, err := after.encode()
	if err != nil {
		return nil, err
	}
	onDisk, _ := os.ReadFile(k.file.path) // a file that cannot be read is replaced
	if bytes.Equal(onDisk, data) {
		return results, nil
	}

	if err = atomicfile.Replace(k.file.path, data, 0o600); err == nil {
		k.file.content = after
		return results, nil
	}
	err = fmt.Errorf("write %s: %w", k.file.path, err)
	if previous, _ := before.encode(); !bytes.Equal(onDisk, previous) {
		return nil, err
	}
	for i, r := range asStored {
		if r.Err == nil && followsRotation(r.Kind) {
			asStored[i].Err = err
		}
	}
	return asStored, nil
}

// openAll opens each pair with one seal, as a start does.
func (f *sealedFile) openAll(s Sealer, sealed []kekPair) error {
	for _, p := range sealed {
		if _, err := f.openPair(p, []Sealer{s}); err != nil {
			return err
		}
	}
	return nil
}

// wrapAgain replaces the copies of one seal in sealed. After an error, it has changed none.
func (f *sealedFile) wrapAgain(s Sealer, pairs []*pair.Pair, sealed []kekPair) error {
	var fresh []kekPair
	for _, p := range pairs {
		copies, err := sealPair(p, []Sealer{s})
		if err != nil {
			return err
		}
		fresh = append(fresh, kekPair{p.Public(), copies})
	}
	if err := f.openAll(s, fresh); err != nil {
		return err
	}

	for i := range sealed {
		copies := slices.Clone(sealed[i].Copies)
		if at := slices.IndexFunc(copies, func(c kekCopy) bool { return c.Sealer == s.Kind() }); at >= 0 {
			copies[at] = fresh[i].Copies[0]
		} else {
			copies = append(copies, fresh[i].Copies[0])
		}
		sealed[i].Copies = copies
	}
	return nil
}

// UnsafeProgram returns the seal's program if another user can change it, and the file or folder that allows this.
func (k *KEK) UnsafeProgram() (program, path string) {
	for _, s := range k.file.sealers {
		if c, ok := s.(CommandSealer); ok {
			if path := c.unsafePath(); path != "" {
				return c.Program, path
			}
		}
	}
	return "", ""
}

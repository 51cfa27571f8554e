// Package externalca keeps what an agent needs while another CA signs for its CQL port: that CA's roots, the keys of orders,
// and the client certificates from CSM with which the agent connects to CQL ports.
//
// All of it is in one file of the state folder. The roots verify what a port serves, and never enter a truststore.
package externalca

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/servedchain"
)

// A rollback needs the previous entry of each list, so the file keeps a few.
const maxRoots, maxKeys, maxClients = 32, 4, 6

// ErrDamaged means that the file cannot be decoded. No method overwrites such a file; see SetAside.
var ErrDamaged = errors.New("the file is damaged")

// File is the path of the file. The empty File has no content. Only the agent's main loop writes it.
type File string

// In returns the File of a state folder.
func In(folder string) File { return File(filepath.Join(folder, "company-ca.json")) }

// content holds DER, and each list has its newest entry first.
type content struct {
	Roots   [][]byte   `json:"roots"`
	Keys    []orderKey `json:"keys"`
	Clients []client   `json:"clients"`
}

type orderKey struct {
	Ticket string `json:"ticket"`
	Key    []byte `json:"key"`
}

type client struct {
	Key   []byte   `json:"key"`
	Chain [][]byte `json:"chain"`
}

func (f File) read() (c content, _ error) {
	if f == "" {
		return c, nil
	}

	data, err := os.ReadFile(string(f))
	if errors.Is(err, fs.ErrNotExist) {
		return c, nil
	}
	if err != nil {
		return c, fmt.Errorf("read the keys of orders: %w", err)
	}
	defer clear(data)

	if json.Unmarshal(data, &c) != nil {
		return content{}, fmt.Errorf("read %s: %w", f, ErrDamaged) // the decoder's error could quote a key
	}
	return c, nil
}

// SetAside renames a damaged file, so that an operator can still recover its keys. The File is then empty.
func (f File) SetAside() error {
	if err := os.Rename(string(f), string(f)+".damaged"); err != nil {
		return fmt.Errorf("set the damaged keys of orders aside: %w", err)
	}
	return nil
}

func (f File) write(c content) error {
	data, err := json.Marshal(c)
	if err != nil {
		return err
	}
	defer clear(data)

	if err := atomicfile.Replace(string(f), data, 0o600); err != nil {
		return fmt.Errorf("write %s: %w", f, err)
	}
	return nil
}

func prepend[T any](list []T, first T, limit int) []T {
	return append([]T{first}, list[:min(len(list), limit-1)]...)
}

// Roots returns the roots of the other CAs, or none if the file cannot be read.
func (f File) Roots() []*x509.Certificate {
	c, _ := f.read()
	roots, _ := certificate.ParseAll(c.Roots)
	return roots
}

// AddRoots saves roots in DER. Earlier roots stay, because a rollback may bring back a certificate under one of them.
func (f File) AddRoots(roots [][]byte) error {
	if len(roots) == 0 {
		return nil
	}
	c, err := f.read()
	if err != nil {
		return err
	}

	changed := false
	for _, root := range roots {
		if !slices.ContainsFunc(c.Roots, func(known []byte) bool { return bytes.Equal(known, root) }) {
			c.Roots, changed = prepend(c.Roots, root, maxRoots), true
		}
	}

	if !changed {
		return nil
	}
	return f.write(c)
}

// KeyFor returns the key of a ticket. It creates and saves the key at the first call.
func (f File) KeyFor(ticket string, alg algorithm.Key) (crypto.Signer, error) {
	c, err := f.read()
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(c.Keys, func(k orderKey) bool { return k.Ticket == ticket }); i >= 0 {
		return certificate.ParseKey(c.Keys[i].Key)
	}

	key, err := algorithm.Generate(alg, rand.Reader)
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}

	c.Keys = prepend(c.Keys, orderKey{ticket, der}, maxKeys)
	return key, f.write(c)
}

// Key returns the key of an order by the SHA-256 of its SubjectPublicKeyInfo, or nil.
func (f File) Key(sum []byte) (crypto.Signer, error) {
	c, err := f.read()
	for _, k := range c.Keys {
		if key, err := certificate.ParseKey(k.Key); err == nil && bytes.Equal(KeySum(key.Public()), sum) {
			return key, nil
		}
	}
	return nil, err
}

// KeySum returns the SHA-256 of a key's SubjectPublicKeyInfo, or nil for an unknown kind of key.
func KeySum(key crypto.PublicKey) []byte {
	spki, err := x509.MarshalPKIXPublicKey(key)
	if err != nil {
		return nil
	}
	sum := sha256.Sum256(spki)
	return sum[:]
}

// AddClient saves a certificate from CSM with its key.
func (f File) AddClient(key crypto.Signer, chain []*x509.Certificate) error {
	c, err := f.read()
	if err != nil {
		return err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}

	c.Clients = prepend(c.Clients, client{der, certificate.Raw(chain)}, maxClients)
	return f.write(c)
}

// HasClient reports whether the file holds any client certificate.
func (f File) HasClient() (bool, error) {
	c, err := f.read()
	return len(c.Clients) > 0, err
}

// Client returns the newest client certificate that a port with these anchors accepts, or nil.
func (f File) Client(anchors []*x509.Certificate, now time.Time) *tls.Certificate {
	c, _ := f.read()
	for _, saved := range c.Clients {
		chain, err := certificate.ParseChain(saved.Chain)
		if err != nil || certificate.VerifyChain(chain[0], chain[1:], anchors, now, x509.ExtKeyUsageClientAuth) != nil {
			continue
		}
		if key, err := certificate.ParseKey(saved.Key); err == nil {
			return &tls.Certificate{PrivateKey: key, Certificate: saved.Chain, Leaf: chain[0]}
		}
	}
	return nil
}

// Signed reports whether a chain, leaf first, leads to one of the roots. It ignores whether the leaf has expired.
func (f File) Signed(chain []*x509.Certificate) bool { return f.RootOf(chain) != nil }

// RootOf returns the newest root for which Signed holds, or nil.
func (f File) RootOf(chain []*x509.Certificate) *x509.Certificate {
	if len(chain) == 0 {
		return nil
	}

	// A leaf may be backdated to before its CA, or outlive it.
	var start time.Time
	for _, c := range chain {
		if c.NotBefore.After(start) {
			start = c.NotBefore
		}
	}
	middle := start.Add(chain[0].NotAfter.Sub(start) / 2)

	for _, root := range f.Roots() {
		isValidAt := func(at time.Time) bool {
			chain, roots := servedchain.ApplyConstraints(chain, []*x509.Certificate{root}, at)
			return certificate.VerifyChain(chain[0], chain[1:], roots, at) == nil
		}
		if isValidAt(start) || isValidAt(middle) {
			return root
		}
	}
	return nil
}

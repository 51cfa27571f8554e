package vault

import (
	"context"
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"strconv"
	"strings"
	"sync"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// Key is a signing key in the transit engine. Its private half never leaves Vault.
type Key struct {
	// Name is the key's name in the engine.
	Name string
	// Version is the key's version, starting at 1.
	Version   int
	Algorithm algorithm.Key
	Public    crypto.PublicKey
	// ID is the SHA-256 of the public key in PKIX form (SubjectPublicKeyInfo).
	ID [sha256.Size]byte
}

// keyPrefix starts the name of every key that controllers create, so that one policy rule covers them all.
const keyPrefix = "csm-"

// transitName converts a keyring name to a name in the engine, which allows no slashes. The hash separates names that
// would otherwise collide.
func transitName(name string) string {
	sum := sha256.Sum256([]byte(name))
	return keyPrefix + strings.ReplaceAll(name, "/", ".") + "-" + hex.EncodeToString(sum[:4])
}

var transitTypes = map[algorithm.Key]string{algorithm.P384: "ecdsa-p384", algorithm.P521: "ecdsa-p521", algorithm.RSA4096: "rsa-4096"}

// CreateKey creates a non-exportable key for a keyring name. It fails if that name already has a key.
func (c *Client) CreateKey(ctx context.Context, name string, alg algorithm.Key) (Key, error) {
	kind, ok := transitTypes[alg]
	if !ok {
		return Key{}, fault.New(fault.Invalid, "unknown-algorithm", "Vault makes no keys of the kind %.40q", alg).
			Do("use one of %v", algorithm.All())
	}
	in := transitName(name)
	path := c.cfg.Transit + "/keys/" + in
	found, err := c.run(ctx, readCall(path))
	if err != nil {
		return Key{}, err
	}
	if found == nil {
		w := writeCall(path, map[string]any{"type": kind, "exportable": false, "allow_plaintext_backup": false})
		w.once = true
		if alg == algorithm.RSA4096 { // the search for primes can take many seconds
			w.atLeast = maxTimeout
		}
		if found, err = c.run(ctx, w); err != nil {
			return Key{}, err
		}
		if found == nil || len(found.Warnings) == 0 { // a warning says that another controller was faster
			return c.newestVersion(ctx, in)
		}
	}
	return Key{}, fault.New(fault.Conflict, "key-exists", "Vault has a key %s already", in).Do("use another name")
}

func (c *Client) newestVersion(ctx context.Context, name string) (Key, error) {
	all, err := c.readVersions(ctx, name)
	var newest Key
	for _, k := range all {
		if k.Version > newest.Version {
			newest = k
		}
	}
	if err == nil && newest.Version == 0 {
		err = errNotFound(c.cfg.Transit + "/keys/" + name)
	}
	return newest, err
}

// FindKey finds a key by ID among the keys that controllers created.
func (c *Client) FindKey(ctx context.Context, id [sha256.Size]byte) (Key, error) {
	if k, ok := c.keys.get(id); ok {
		return k, nil
	}
	names, err := c.run(ctx, listCall(c.cfg.Transit+"/keys"))
	if err != nil {
		return Key{}, err
	}
	for _, name := range stringsField(names, "keys") {
		if !strings.HasPrefix(name, keyPrefix) {
			continue
		}
		if _, err := c.readVersions(ctx, name); err != nil {
			return Key{}, err
		}
		if k, ok := c.keys.get(id); ok {
			return k, nil
		}
	}
	return Key{}, fault.New(fault.NotFound, "no-key", "Vault has no key with the public key sha256:%x", id).
		Do("check vault.address, vault.namespace and vault.transit of this controller against those of the one that made the key")
}

// readVersions returns all versions of a key that can sign for a CA, and adds them to the index.
func (c *Client) readVersions(ctx context.Context, name string) ([]Key, error) {
	s, err := c.run(ctx, readCall(c.cfg.Transit+"/keys/"+name))
	if err != nil || s == nil {
		return nil, err
	}
	numbered, _ := s.Data["keys"].(map[string]any)
	var out []Key
	for number, v := range numbered {
		fields, _ := v.(map[string]any)
		version, _ := strconv.Atoi(number)
		public, _ := fields["public_key"].(string)
		b, _ := pem.Decode([]byte(public))
		if b == nil {
			continue // an encryption key
		}
		k := Key{Name: name, Version: version, ID: sha256.Sum256(b.Bytes)}
		if k.Public, err = x509.ParsePKIXPublicKey(b.Bytes); err != nil {
			continue
		}
		if k.Algorithm, err = algorithm.OfPublic(k.Public); err == nil {
			out = append(out, k)
		}
	}
	c.keys.put(out)
	return out, nil
}

// keyIndex caches keys by ID. Keys never change, so it never removes one.
type keyIndex struct {
	mu   sync.Mutex
	byID map[[sha256.Size]byte]Key
}

func (i *keyIndex) get(id [sha256.Size]byte) (Key, bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	k, ok := i.byID[id]
	return k, ok
}

func (i *keyIndex) put(keys []Key) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.byID == nil {
		i.byID = map[[sha256.Size]byte]Key{}
	}
	for _, k := range keys {
		i.byID[k.ID] = k
	}
}

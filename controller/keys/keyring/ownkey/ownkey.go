// Package ownkey verifies fresh signatures of our own CAs. A CA key signs often, so the multiples of its public key are
// precomputed. That verifies a P-384 signature in less than a third of the time of crypto/ecdsa. P-256 has assembly
// there and gains nothing.
//
// It accepts exactly what crypto/ecdsa accepts, and a test compares them. Package algorithm verifies other keys, and
// all keys in FIPS 140-3 mode, because this arithmetic is outside the module. It handles no secrets, so it is not
// constant-time.
package ownkey

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/fips140"
	"sync"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// maxTables limits the number of cached tables, which take 420 kB each. Exceeding it clears the cache.
const maxTables = 64

var tables struct {
	sync.Mutex
	of map[string]func() *table
}

// Verify reports whether sig is a valid signature of digest by public. sig and opts have the same meaning as for crypto.Signer.
func Verify(public crypto.PublicKey, digest, sig []byte, opts crypto.SignerOpts) bool {
	if k, ok := public.(*ecdsa.PublicKey); ok && k.Curve == elliptic.P384() && !fips140.Enabled() {
		if t := tableOf(k); t != nil {
			return t.verify(digest, sig)
		}
	}
	return algorithm.Verify(public, digest, sig, opts)
}

// tableOf returns the cached table of k, or nil if k is not a valid key.
func tableOf(k *ecdsa.PublicKey) *table {
	point, err := k.Bytes()
	if err != nil {
		return nil
	}
	tables.Lock()
	t := tables.of[string(point)]
	if t == nil {
		if tables.of == nil || len(tables.of) >= maxTables {
			tables.of = map[string]func() *table{}
		}
		t = sync.OnceValue(func() *table { return newTable(point) })
		tables.of[string(point)] = t
	}
	tables.Unlock()
	return t()
}

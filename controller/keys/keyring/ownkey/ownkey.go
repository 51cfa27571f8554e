// Package ownkey verifies what the keys of our own CAs have just signed. Such a key signs again and again, so multiples of its public key are
// computed once: a P-384 signature is then verified in less than a third of the time that crypto/ecdsa takes. P-256, which has assembly there, gains nothing.
//
// It accepts exactly what crypto/ecdsa accepts; a test compares them. Other kinds of keys go to package algorithm, and so does every key in
// FIPS 140-3 mode, because the arithmetic is outside of the module. Nothing here is secret, so nothing takes constant time.
package ownkey

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/fips140"
	"sync"

	"github.com/cassandra-security-manager/csm/shared/algorithm"
)

// mostKeys is how many keys have a table, each of 420 kB. With more of them all begin anew.
const mostKeys = 64

var tables struct {
	sync.Mutex
	of map[string]func() *table
}

// Verify says whether sig is the signature of a public key over a digest, made as crypto.Signer makes it with these options.
func Verify(public crypto.PublicKey, digest, sig []byte, opts crypto.SignerOpts) bool {
	if k, ok := public.(*ecdsa.PublicKey); ok && k.Curve == elliptic.P384() && !fips140.Enabled() {
		if t := tableOf(k); t != nil {
			return t.verify(digest, sig)
		}
	}
	return algorithm.Verify(public, digest, sig, opts)
}

// tableOf gives nil for a key that is none.
func tableOf(k *ecdsa.PublicKey) *table {
	point, err := k.Bytes()
	if err != nil {
		return nil
	}
	tables.Lock()
	t := tables.of[string(point)]
	if t == nil {
		if tables.of == nil || len(tables.of) >= mostKeys {
			tables.of = map[string]func() *table{}
		}
		t = sync.OnceValue(func() *table { return newTable(point) })
		tables.of[string(point)] = t
	}
	tables.Unlock()
	return t()
}

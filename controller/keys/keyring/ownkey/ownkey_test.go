package ownkey

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha512"
	"encoding/asn1"
	"math/big"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

func generate(t testing.TB, c elliptic.Curve) *ecdsa.PrivateKey {
	t.Helper()
	k, err := ecdsa.GenerateKey(c, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func TestItAcceptsWhatCryptoAccepts(t *testing.T) {
	n := elliptic.P384().Params().N
	encode := func(r, s *big.Int) []byte {
		b, err := asn1.Marshal(struct{ R, S *big.Int }{r, s})
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	accepted := 0
	for range 20 {
		k, other := generate(t, elliptic.P384()), generate(t, elliptic.P384())
		for _, digest := range [][]byte{random(48), random(64), random(32), make([]byte, 48), n.Bytes(), {0}} {
			good, err := ecdsa.SignASN1(rand.Reader, k, digest)
			if err != nil {
				t.Fatal(err)
			}
			r, s, ok := parseSignature(good)
			if !ok {
				t.Fatal("a good signature cannot be read")
			}
			flipped := append([]byte{}, good...)
			flipped[len(flipped)/2] ^= 1
			mirrored := new(big.Int).Sub(n, s) // as good as s
			sum := new(big.Int).Add(r, n)
			for name, sig := range map[string][]byte{"good": good, "flipped": flipped, "mirrored": encode(r, mirrored),
				"swapped": encode(s, r), "r too large": encode(sum, s),
				"s too large": encode(r, new(big.Int).Add(s, n)), "r zero": encode(new(big.Int), s),
				"s zero": encode(r, new(big.Int)), "negative": encode(new(big.Int).Neg(r), s),
				"longer": append(append([]byte{}, good...), 0), "shorter": good[:len(good)-1], "empty": nil} {
				for _, public := range []*ecdsa.PublicKey{&k.PublicKey, &other.PublicKey} {
					want := ecdsa.VerifyASN1(public, digest, sig)
					if got := Verify(public, digest, sig, crypto.SHA384); got != want {
						t.Fatalf("%s, digest %x: %v, crypto/ecdsa says %v", name, digest, got, want)
					}
					if got, want := Verify(public, nil, sig, crypto.SHA384), ecdsa.VerifyASN1(public, nil, sig); got != want {
						t.Fatalf("%s, no digest: %v, crypto/ecdsa says %v", name, got, want)
					}
					if want {
						accepted++
					}
				}
			}
		}
	}
	if accepted != 20*6*2 {
		t.Errorf("%d signatures were accepted", accepted)
	}
}

func random(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b)
	return b
}

func TestOtherKeysAreVerifiedToo(t *testing.T) {
	k := generate(t, elliptic.P521())
	digest := random(64)
	sig, err := k.Sign(rand.Reader, digest, crypto.SHA512)
	if err != nil {
		t.Fatal(err)
	}
	if !Verify(&k.PublicKey, digest, sig, crypto.SHA512) || Verify(&k.PublicKey, random(64), sig, crypto.SHA512) {
		t.Error("a P-521 signature is judged wrongly")
	}
}

func TestManyKeysTakeNoMoreRoom(t *testing.T) {
	k := generate(t, elliptic.P384())
	digest := sha512.Sum384([]byte("leaf"))
	sig, err := k.Sign(rand.Reader, digest[:], crypto.SHA384)
	if err != nil {
		t.Fatal(err)
	}
	for range maxTables + 1 {
		if other := generate(t, elliptic.P384()); Verify(&other.PublicKey, digest[:], sig, crypto.SHA384) {
			t.Fatal("the signature of another key was accepted")
		}
	}
	if len(tables.of) > maxTables || !Verify(&k.PublicKey, digest[:], sig, crypto.SHA384) {
		t.Errorf("%d tables", len(tables.of))
	}
}

func BenchmarkVerify(b *testing.B) {
	k := generate(b, elliptic.P384())
	digest := sha512.Sum384([]byte("leaf"))
	sig, err := k.Sign(rand.Reader, digest[:], crypto.SHA384)
	if err != nil {
		b.Fatal(err)
	}
	for name, verify := range map[string]func(crypto.PublicKey, []byte, []byte, crypto.SignerOpts) bool{"ownkey": Verify,
		"crypto": algorithm.Verify} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if !verify(&k.PublicKey, digest[:], sig, crypto.SHA384) {
					b.Fatal("refused")
				}
			}
		})
	}
}

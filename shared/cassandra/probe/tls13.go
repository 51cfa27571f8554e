package probe

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"slices"
	"sync"

	"golang.org/x/crypto/chacha20poly1305"
	"golang.org/x/crypto/cryptobyte"
)

// This file decrypts the server's certificates in TLS 1.3. The probe sends nothing under these keys, so all hellos share them.

// readableSuites are the suites that handshakeDecrypter supports.
var readableSuites = filter(newSuites, func(s suite) bool { return s.has("GCM", "POLY1305") })

var shareKeys = sync.OnceValue(func() map[uint16]*ecdh.PrivateKey {
	keys := map[uint16]*ecdh.PrivateKey{}
	for group, curve := range map[uint16]ecdh.Curve{29: ecdh.X25519(), 23: ecdh.P256(), 24: ecdh.P384(), 25: ecdh.P521()} {
		if key, err := curve.GenerateKey(rand.Reader); err == nil { // strict FIPS mode has no X25519
			keys[group] = key
		}
	}
	return keys
})

// keyShares returns a share for each group that it offers, so that no server needs to ask for a second hello.
func keyShares() (groups []uint16, shares []byte) {
	for _, group := range oldGroups {
		if key := shareKeys()[group]; key != nil {
			groups = append(groups, group)
			shares = append(binary.BigEndian.AppendUint16(shares, group), withLength(key.PublicKey().Bytes())...)
		}
	}
	return groups, shares
}

func sharedSecret(share cryptobyte.String) ([]byte, error) {
	var group uint16
	var point cryptobyte.String
	if !share.ReadUint16(&group) || !share.ReadUint16LengthPrefixed(&point) || shareKeys()[group] == nil {
		return nil, errors.New("the server took none of the offered key shares")
	}
	key := shareKeys()[group]
	peer, err := key.Curve().NewPublicKey(point)
	if err != nil {
		return nil, err
	}
	return key.ECDH(peer)
}

// decrypter opens the next record, and returns its true type.
type decrypter func(header, record []byte) (content byte, plain []byte, err error)

// handshakeDecrypter derives the server's handshake key (RFC 8446, 7.1). transcript holds both hellos.
func handshakeDecrypter(h serverHello, transcript []byte) (decrypter, error) {
	newHash, newAEAD, keySize := sha256.New, newGCM, 16
	switch h.suite {
	case tls.TLS_AES_256_GCM_SHA384:
		newHash, keySize = sha512.New384, 32
	case tls.TLS_CHACHA20_POLY1305_SHA256:
		newAEAD, keySize = chacha20poly1305.New, 32
	}
	shared, err := sharedSecret(h.keyShare)
	check := func(b []byte, failed error) []byte {
		err = errors.Join(err, failed)
		return b
	}
	expand := func(secret []byte, label string, context []byte, size int) []byte {
		info := slices.Concat([]byte{0, byte(size), byte(6 + len(label))}, []byte("tls13 "+label), []byte{byte(len(context))}, context)
		return check(hkdf.Expand(newHash, secret, string(info), size))
	}
	sum := newHash()
	secret := check(hkdf.Extract(newHash, make([]byte, sum.Size()), nil))
	secret = check(hkdf.Extract(newHash, shared, expand(secret, "derived", sum.Sum(nil), sum.Size())))
	sum.Write(transcript)
	secret = expand(secret, "s hs traffic", sum.Sum(nil), sum.Size())
	key, iv := expand(secret, "key", nil, keySize), expand(secret, "iv", nil, 12)
	if err != nil {
		return nil, err
	}
	aead, err := newAEAD(key)
	var sequence uint64
	return func(header, record []byte) (byte, []byte, error) {
		nonce := binary.BigEndian.AppendUint64(make([]byte, 4), sequence)
		subtle.XORBytes(nonce, nonce, iv)
		sequence++
		plain, err := aead.Open(nil, nonce, record, header)
		if plain = bytes.TrimRight(plain, "\x00"); err != nil || len(plain) == 0 {
			return 0, nil, errMalformed
		}
		return plain[len(plain)-1], plain[:len(plain)-1], nil
	}, err
}

func newGCM(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

package keystore

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"crypto/md5"
	"crypto/pbkdf2"
	"crypto/rc4"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"hash"
)

// maxIterations bounds the total key derivation rounds of a file. keytool uses 10,000 for each part, and a hostile file
// could ask for 2^31. A JVM applies the same bound to each part.
const maxIterations = 5_000_000

const oidPBES2 = "1.2.840.113549.1.5.13"

var (
	errPassword = errors.New("the password does not open it")
	errCostly   = errors.New("too many rounds of key derivation")
)

// unsupported is the error for an algorithm that Cassandra's JVM does not support either.
type unsupported string

func (u unsupported) Error() string { return "a JVM does not know the algorithm " + string(u) }

// opener decrypts what one password protects, within a budget of derivation rounds.
type opener struct {
	password []byte // UTF-8
	rounds   int
	// beyondJVM accepts what OpenSSL writes and a JVM does not read. It is for files that CSM reads for itself.
	beyondJVM bool
}

func (o *opener) spend(rounds int) error {
	if rounds < 1 {
		return errBER
	}
	if o.rounds -= rounds; o.rounds < 0 {
		return errCostly
	}
	return nil
}

// prfs of PBKDF2.
var prfs = map[string]func() hash.Hash{
	"1.2.840.113549.2.7": sha1.New, "1.2.840.113549.2.8": sha256.New224, "1.2.840.113549.2.9": sha256.New,
	"1.2.840.113549.2.10": sha512.New384, "1.2.840.113549.2.11": sha512.New,
}

// own lists PKCS#12's own encryption schemes, which all use SHA-1. key is the key length in bytes.
var own = map[string]struct {
	key    int
	cipher func(key []byte) (cipher.Block, error)
}{
	"1.2.840.113549.1.12.1.3": {24, des.NewTripleDESCipher},
	"1.2.840.113549.1.12.1.5": {16, func(k []byte) (cipher.Block, error) { return newRC2(k), nil }},
	"1.2.840.113549.1.12.1.6": {5, func(k []byte) (cipher.Block, error) { return newRC2(k), nil }},
	"1.2.840.113549.1.12.1.1": {16, nil}, // RC4
	"1.2.840.113549.1.12.1.2": {5, nil},
}

// decrypt opens data with an AlgorithmIdentifier of a password-based scheme. An empty password is tried as JVMs do: with
// the terminator of PKCS#12 and without.
func (o *opener) decrypt(algorithm element, data []byte) ([]byte, error) {
	out, err := o.decryptWhole(algorithm, data, bmp(o.password))
	if len(o.password) == 0 && errors.Is(err, errPassword) {
		return o.decryptWhole(algorithm, data, nil)
	}
	return out, err
}

// decryptWhole treats a result that is not one SEQUENCE as a wrong password. Padding alone cannot detect that: stream
// ciphers have none, and 1 in 256 wrong passwords gives valid padding.
func (o *opener) decryptWhole(algorithm element, data, password []byte) ([]byte, error) {
	out, err := o.decryptWith(algorithm, data, password)
	if err != nil {
		return nil, err
	}
	if !isOneSequence(out) {
		return nil, errPassword
	}
	return out, nil
}

func isOneSequence(der []byte) bool {
	e, rest, err := firstElement(der)
	return err == nil && e.is(tagSequence) && len(rest) == 0
}

func (o *opener) decryptWith(algorithm element, data, password []byte) ([]byte, error) {
	parts, err := algorithm.children(tagSequence, 2)
	if err != nil {
		return nil, err
	}
	id, err := parts[0].oid()
	if err != nil {
		return nil, err
	}
	if id == oidPBES2 {
		return o.pbes2(parts[1], data)
	}
	salt, rounds, err := saltAndRounds(parts[1])
	if err != nil {
		return nil, err
	}
	if err := o.spend(rounds); err != nil {
		return nil, err
	}
	if id == "1.2.840.113549.1.5.3" {
		return o.md5DES(salt, rounds, data)
	}
	s, known := own[id]
	if !known {
		return nil, unsupported(id)
	}
	key := derive(sha1.New, 1, salt, password, rounds, s.key)
	if s.cipher == nil {
		c, err := rc4.NewCipher(key)
		if err != nil {
			return nil, err
		}
		out := make([]byte, len(data))
		c.XORKeyStream(out, data)
		return out, nil
	}
	b, err := s.cipher(key)
	if err != nil {
		return nil, err
	}
	return unpad(b, derive(sha1.New, 2, salt, password, rounds, 8), data)
}

func saltAndRounds(params element) ([]byte, int, error) {
	p, err := params.children(tagSequence, 2)
	if err != nil {
		return nil, 0, err
	}
	salt, err := p[0].octets()
	if err != nil {
		return nil, 0, err
	}
	n, err := p[1].number()
	return salt, n, err
}

// md5DES is PBES1 with MD5 and DES (RFC 8018, 6.1), which old JVMs and OpenSSL offer.
func (o *opener) md5DES(salt []byte, rounds int, data []byte) ([]byte, error) {
	k := md5.Sum(append(bytes.Clone(o.password), salt...))
	for range rounds - 1 {
		k = md5.Sum(k[:])
	}
	b, err := des.NewCipher(k[:8])
	if err != nil {
		return nil, err
	}
	return unpad(b, k[8:], data)
}

// pbes2Ciphers are the CBC ciphers of PBES2 with the bytes of their keys, and whether JVMs know them.
var pbes2Ciphers = map[string]struct {
	key    int
	cipher func(key []byte) (cipher.Block, error)
	jvm    bool
}{
	"2.16.840.1.101.3.4.1.2":  {16, aes.NewCipher, true},
	"2.16.840.1.101.3.4.1.22": {24, aes.NewCipher, false},
	"2.16.840.1.101.3.4.1.42": {32, aes.NewCipher, true},
	"1.2.840.113549.3.7":      {24, des.NewTripleDESCipher, false}, // the default of openssl req before 3.5
}

// pbes2 is PBKDF2 with one of pbes2Ciphers (RFC 8018, 6.2).
func (o *opener) pbes2(params element, data []byte) ([]byte, error) {
	p, err := params.children(tagSequence, 2)
	if err != nil {
		return nil, err
	}
	kdf, err1 := p[0].children(tagSequence, 2)
	enc, err2 := p[1].children(tagSequence, 2)
	if err := errors.Join(err1, err2); err != nil {
		return nil, errBER
	}
	if id, err := kdf[0].oid(); err != nil || id != "1.2.840.113549.1.5.12" {
		return nil, unsupported("PBES2 without PBKDF2")
	}
	cipherID, _ := enc[0].oid()
	scheme, known := pbes2Ciphers[cipherID]
	if !known || !scheme.jvm && !o.beyondJVM {
		return nil, unsupported("PBES2 with cipher " + cipherID)
	}
	salt, rounds, err := saltAndRounds(kdf[1])
	if err != nil {
		return nil, err
	}
	prf, err := prfOf(kdf[1])
	if err != nil {
		return nil, err
	}
	if err := o.spend(rounds); err != nil {
		return nil, err
	}
	key, err := pbkdf2.Key(prf, string(o.password), salt, rounds, scheme.key)
	if err != nil {
		return nil, err
	}
	b, err := scheme.cipher(key)
	if err != nil {
		return nil, err
	}
	iv, err := enc[1].octets()
	if err != nil {
		return nil, err
	}
	return unpad(b, iv, data)
}

// prfOf reads the hash of PBKDF2: the last parameter, HMAC with SHA-1 when it is absent.
func prfOf(params element) (func() hash.Hash, error) {
	p, err := params.children(tagSequence, 2)
	if err != nil {
		return nil, err
	}
	last := p[len(p)-1]
	if !last.is(tagSequence) {
		return sha1.New, nil
	}
	a, err := last.children(tagSequence, 1)
	if err != nil {
		return nil, err
	}
	id, err := a[0].oid()
	if err != nil {
		return nil, err
	}
	if prfs[id] == nil {
		return nil, unsupported("PBKDF2 with " + id)
	}
	return prfs[id], nil
}

// unpad decrypts CBC and removes the padding. Invalid padding means a wrong password.
func unpad(b cipher.Block, iv, data []byte) ([]byte, error) {
	size := b.BlockSize()
	if len(iv) != size || len(data) == 0 || len(data)%size != 0 {
		return nil, errBER
	}
	out := make([]byte, len(data))
	cipher.NewCBCDecrypter(b, iv).CryptBlocks(out, data)
	n := int(out[len(out)-1])
	if n == 0 || n > size || !bytes.Equal(out[len(out)-n:], bytes.Repeat([]byte{byte(n)}, n)) {
		return nil, errPassword
	}
	return out[:len(out)-n], nil
}

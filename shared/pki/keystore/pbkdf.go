package keystore

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"hash"
	"unicode/utf16"
)

// macHashes maps the object identifier of a MAC's digest to its hash.
var macHashes = map[string]func() hash.Hash{
	"1.3.14.3.2.26": sha1.New, "2.16.840.1.101.3.4.2.4": sha256.New224, "2.16.840.1.101.3.4.2.1": sha256.New,
	"2.16.840.1.101.3.4.2.2": sha512.New384, "2.16.840.1.101.3.4.2.3": sha512.New,
	"2.16.840.1.101.3.4.2.5": sha512.New512_224, "2.16.840.1.101.3.4.2.6": sha512.New512_256,
}

// checkMAC compares a MacData (RFC 7292, section 4) with the content that it protects.
func (o *opener) checkMAC(mac element, content []byte) error {
	m, err := mac.children(tagSequence, 2)
	if err != nil {
		return err
	}
	info, err := m[0].children(tagSequence, 2)
	if err != nil {
		return err
	}
	algorithm, err := info[0].children(tagSequence, 1)
	if err != nil {
		return err
	}
	id, err := algorithm[0].oid()
	if err != nil {
		return err
	}
	h := macHashes[id]
	if h == nil {
		return unsupported(id + " of the store's MAC")
	}
	want, err1 := info[1].octets()
	salt, err2 := m[1].octets()
	rounds, err3 := 1, error(nil)
	if len(m) > 2 {
		rounds, err3 = m[2].number()
	}
	if errors.Join(err1, err2, err3) != nil {
		return errBER
	}
	if err := o.spend(rounds); err != nil {
		return err
	}
	fits := func(password []byte) bool {
		sum := hmac.New(h, derive(h, 3, salt, password, rounds, h().Size()))
		sum.Write(content)
		return hmac.Equal(sum.Sum(nil), want)
	}
	if fits(bmp(o.password)) || len(o.password) == 0 && fits(nil) {
		return nil
	}
	return errPassword
}

// bmp encodes a password for PKCS#12 key derivation: big-endian UTF-16 with a terminator.
func bmp(password []byte) []byte { return append(utf16BE(password), 0, 0) }

func utf16BE(password []byte) []byte {
	var out []byte
	for _, u := range utf16.Encode([]rune(string(password))) {
		out = append(out, byte(u>>8), byte(u))
	}
	return out
}

// derive is the key derivation of PKCS#12 (RFC 7292, appendix B.2). purpose is 1 for a key, 2 for an IV, 3 for a MAC.
func derive(h func() hash.Hash, purpose byte, salt, password []byte, rounds, size int) []byte {
	d := h()
	v := d.BlockSize()
	in := append(fill(salt, v), fill(password, v)...)
	var out []byte
	for {
		d.Reset()
		d.Write(bytes.Repeat([]byte{purpose}, v))
		d.Write(in)
		a := d.Sum(nil)
		for range rounds - 1 {
			d.Reset()
			d.Write(a)
			a = d.Sum(a[:0])
		}
		if out = append(out, a...); len(out) >= size {
			return out[:size]
		}
		b := fill(a, v)[:v]
		for block := in; len(block) > 0; block = block[v:] { // block = block + b + 1, as numbers of v bytes
			carry := 1
			for i := v - 1; i >= 0; i-- {
				carry += int(block[i]) + int(b[i])
				block[i] = byte(carry)
				carry >>= 8
			}
		}
	}
}

// fill repeats b up to the next multiple of v bytes.
func fill(b []byte, v int) []byte {
	n := (len(b) + v - 1) / v * v
	out := make([]byte, 0, n)
	for len(out) < n {
		out = append(out, b[:min(len(b), n-len(out))]...)
	}
	return out
}

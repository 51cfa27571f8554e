package keystore

import (
	"bytes"
	"crypto/sha1"
	"crypto/subtle"
	"encoding/binary"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// oidJKSKey is the algorithm by which Java's own store protects a private key.
const oidJKSKey = "1.3.6.1.4.1.42.2.17.1.1"

// readJKS reads a store as a JVM does. With a nil password it checks no digest, so certificates are read without one.
// Layout: magic, version, count, entries {tag, alias, date, key and chain, or certificate}, 20 bytes of SHA-1.
func readJKS(data, password []byte) (*contents, error) {
	if bytes.HasPrefix(data, jceksMagic) {
		return nil, fault.New(fault.Invalid, "wrong-format", "the store is JCEKS").
			Do("convert it with `keytool -importkeystore -deststoretype PKCS12`")
	}
	w := walker{data: data, ok: bytes.HasPrefix(data, jksMagic)}
	w.take(4)
	version, n := w.u32(), w.u32()
	if version != 1 && version != 2 {
		w.ok = false
	}
	c := &contents{format: JKS}
	for ; n > 0 && w.ok; n-- {
		e, err := w.entry(version)
		if err != nil {
			return nil, err
		}
		if c.put(e); len(c.entries) > MaxEntries {
			return nil, fault.New(fault.Invalid, "keystore-too-large", "the JKS store has more than %d entries", MaxEntries)
		}
	}
	body := data[:len(data)-len(w.data)]
	var digest []byte
	if password != nil {
		digest = w.take(sha1.Size)
	}
	if !w.ok {
		return nil, fault.New(fault.Invalid, "bad-keystore", "the JKS store is broken or cut off")
	}
	if password != nil {
		h := sha1.New()
		h.Write(utf16BE(password))
		h.Write([]byte("Mighty Aphrodite"))
		h.Write(body)
		if subtle.ConstantTimeCompare(h.Sum(nil), digest) != 1 {
			return nil, fault.New(fault.Invalid, "wrong-password", "the password does not open the JKS store, or the store was changed").
				Do("compare it with keystore_password or truststore_password in cassandra.yaml")
		}
	}
	c.entries = enumerated(c.entries)
	c.open = func(key []byte) ([]byte, error) { return openJKSKey(key, utf16BE(password)) }
	return c, nil
}

// openJKSKey decrypts a key. The data is a salt, the key XORed with a stream of chained SHA-1 sums, and a checksum.
func openJKSKey(key, password []byte) ([]byte, error) {
	info, err := sequence(key, 2)
	if err != nil {
		return nil, err
	}
	algorithm, err := info[0].children(tagSequence, 1)
	if err != nil {
		return nil, err
	}
	if id, err := algorithm[0].oid(); err != nil || id != oidJKSKey {
		return nil, errBER
	}
	data, err := info[1].octets()
	if err != nil || len(data) < 2*sha1.Size {
		return nil, errBER
	}
	sum := func(b []byte) []byte {
		s := sha1.Sum(append(bytes.Clone(password), b...))
		return s[:]
	}
	out, check := bytes.Clone(data[sha1.Size:len(data)-sha1.Size]), data[len(data)-sha1.Size:]
	for i, pad := 0, data[:sha1.Size]; i < len(out); i += sha1.Size {
		pad = sum(pad)
		subtle.XORBytes(out[i:], out[i:], pad)
	}
	if subtle.ConstantTimeCompare(sum(out), check) != 1 {
		return nil, errPassword
	}
	return out, nil
}

func (w *walker) entry(version uint32) (*Entry, error) {
	e := &Entry{}
	tag := w.u32()
	e.Alias = string(w.take(int(w.u16())))
	w.take(8)
	certificates := uint32(1)
	switch tag {
	case 1:
		e.PrivateKey, e.key = true, w.take(int(w.u32()))
		certificates = w.u32()
	case 2:
	default:
		w.ok = false
	}
	for ; certificates > 0 && w.ok; certificates-- {
		der := w.certificate(version)
		if !w.ok {
			break
		}
		c, err := ParseCertificate(der)
		if err != nil {
			return nil, err
		}
		e.Chain = append(e.Chain, c)
	}
	return e, nil
}

// walker reads length-prefixed fields. ok turns false once a read passes the end of the data.
type walker struct {
	data []byte
	ok   bool
}

func (w *walker) take(n int) []byte {
	if !w.ok || n < 0 || n > len(w.data) {
		w.ok = false
		return nil
	}
	b := w.data[:n]
	w.data = w.data[n:]
	return b
}

func (w *walker) u32() uint32 {
	if b := w.take(4); b != nil {
		return binary.BigEndian.Uint32(b)
	}
	return 0
}

func (w *walker) u16() uint16 {
	if b := w.take(2); b != nil {
		return binary.BigEndian.Uint16(b)
	}
	return 0
}

func (w *walker) certificate(version uint32) []byte {
	if version == 2 {
		w.take(int(w.u16())) // "X.509"
	}
	return w.take(int(w.u32()))
}

package keystore

import (
	"crypto/x509"
	"errors"
	"strconv"
	"strings"
	"unicode/utf16"
)

// Object identifiers of PKCS#12's bags and their attributes (RFC 7292), and Java's own mark of a trusted certificate.
const (
	oidKeyBag       = "1.2.840.113549.1.12.10.1.1"
	oidShroudedKey  = "1.2.840.113549.1.12.10.1.2"
	oidCertBag      = "1.2.840.113549.1.12.10.1.3"
	oidSecretBag    = "1.2.840.113549.1.12.10.1.5"
	oidFriendlyName = "1.2.840.113549.1.9.20"
	oidLocalKeyID   = "1.2.840.113549.1.9.21"
	oidTrusted      = "2.16.840.1.113894.746875.1.1"
)

// bag reads one SafeBag, the i-th of its contents.
func (r *p12) bag(i int, e element) error {
	b, err := e.children(tagSequence, 2)
	if err != nil {
		return err
	}
	kind, err1 := b[0].oid()
	value, err2 := b[1].inner()
	if errors.Join(err1, err2) != nil {
		return errBER
	}
	x := &Entry{}
	trusted, named := false, false
	if len(b) > 2 {
		if trusted, named, err = x.attributes(b[2]); err != nil {
			return err
		}
	}
	name := func() {
		if !named {
			r.unnamed++
			x.Alias = strconv.Itoa(r.unnamed)
		}
		x.Alias = strings.ToLower(x.Alias)
	}
	switch kind {
	case oidKeyBag:
		r.plainKeys++
		r.rawKeys = append(r.rawKeys, value.full)
	case oidShroudedKey:
		r.keyCount++
		r.rawKeys = append(r.rawKeys, value.full)
		if x.keyID == nil {
			if r.keyCount > 1 {
				return nil
			}
			x.keyID = []byte("01")
		}
		x.PrivateKey, x.key = true, value.full
		name()
		r.put(x)
	case oidSecretBag:
		name()
		r.put(x)
	case oidCertBag:
		c, err := certificateOf(value)
		if err != nil {
			return err
		}
		if x.keyID == nil && r.keyCount == 1 && i == 0 {
			x.keyID = []byte("01")
		}
		x.Chain = []*x509.Certificate{c}
		r.all = append(r.all, c)
		if trusted {
			name()
			r.put(x)
		} else {
			r.loose = append(r.loose, x)
		}
	}
	if len(r.all)+r.keyCount+r.plainKeys > MaxEntries {
		return errTooMany
	}
	return nil
}

var errTooMany = errors.New("too many entries")

func certificateOf(bag element) (*x509.Certificate, error) {
	c, err := bag.children(tagSequence, 2)
	if err != nil {
		return nil, err
	}
	in, err := c[1].inner()
	if err != nil {
		return nil, err
	}
	der, err := in.octets()
	if err != nil {
		return nil, err
	}
	return ParseCertificate(der)
}

// attributes reads the name, the key id and Java's mark of trust.
func (x *Entry) attributes(set element) (trusted, named bool, err error) {
	list, err := set.children(17, 0)
	if err != nil {
		return false, false, err
	}
	for _, a := range list {
		kv, err := a.children(tagSequence, 2)
		if err != nil {
			return false, false, err
		}
		kind, err := kv[0].oid()
		if err != nil {
			return false, false, err
		}
		if kind != oidFriendlyName && kind != oidLocalKeyID && kind != oidTrusted {
			continue // it may have no value, as in Windows' mark for machine keys
		}
		values, err := kv[1].children(17, 1)
		if err != nil {
			return false, false, err
		}
		switch kind {
		case oidFriendlyName:
			x.Alias, named = fromUTF16(values[0].body), true
		case oidLocalKeyID:
			if x.keyID, err = values[0].octets(); err != nil {
				return false, false, err
			}
		case oidTrusted:
			trusted = true
		}
	}
	return trusted, named, nil
}

func fromUTF16(b []byte) string {
	var u []uint16
	for ; len(b) > 1; b = b[2:] {
		u = append(u, uint16(b[0])<<8|uint16(b[1]))
	}
	return string(utf16.Decode(u))
}

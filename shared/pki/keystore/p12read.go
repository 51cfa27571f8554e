package keystore

import (
	"bytes"
	"crypto/x509"
	"errors"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Object identifiers of PKCS#7 contents (RFC 2315) as text.
const (
	oidData      = "1.2.840.113549.1.7.1"
	oidEncrypted = "1.2.840.113549.1.7.6"
)

// p12 reads a PKCS#12 store as the JVM's KeyStore does, which is neither strict nor complete. The JVM's rules, not the
// RFC's, decide which certificate belongs to which key and which certificates are trusted.
type p12 struct {
	contents
	opener
	hasPassword bool
	keyCount    int
	unnamed     int
	all         []*x509.Certificate // each certificate, trusted or not
	loose       []*Entry            // certificates not marked as trusted, including those of keys
	rawKeys     [][]byte            // each key in PKCS#8, encrypted or not, also those that a JVM does not see
}

// readP12 reads a store. With a nil password it skips the MAC and all encrypted parts, as a JVM does.
func readP12(data, password []byte) (*contents, error) {
	if bytes.ContainsFunc(password, func(c rune) bool { return c < 0x20 || c > 0x7e }) {
		return nil, fault.New(fault.Invalid, "bad-password",
			"the store password holds a character outside of ASCII, and with such a password a JVM opens no PKCS#12 store").
			Do("make the store again with an ASCII password, or as JKS")
	}
	r := &p12{hasPassword: password != nil, opener: opener{password: password, rounds: maxIterations}}
	r.format = PKCS12
	if err := r.read(data); err != nil {
		return nil, p12Fault(err)
	}
	r.contents.open = r.openKey
	return &r.contents, nil
}

func (r *p12) read(data []byte) error {
	pfx, err := sequence(data, 2)
	if err != nil {
		return err
	}
	if v, err := pfx[0].number(); err != nil || v != 3 {
		return errBER
	}
	kind, content, err := contentInfo(pfx[1])
	if err != nil {
		return err
	}
	if kind != oidData {
		return unsupported("of a store that is signed instead of protected by a password")
	}
	safe, err := content.octets()
	if err != nil {
		return err
	}
	if len(pfx) > 2 && r.hasPassword {
		if err := r.checkMAC(pfx[2], safe); err != nil {
			return err
		}
	}
	parts, err := sequence(safe, 0)
	if err != nil {
		return err
	}
	for _, p := range parts {
		if err := r.part(p); err != nil {
			return err
		}
	}
	r.match()
	return nil
}

func contentInfo(e element) (kind string, content element, err error) {
	c, err := e.children(tagSequence, 2)
	if err != nil {
		return "", element{}, err
	}
	if kind, err = c[0].oid(); err == nil {
		content, err = c[1].inner()
	}
	return kind, content, err
}

// part reads one of the safe contents, decrypting it where it is encrypted.
func (r *p12) part(e element) error {
	kind, content, err := contentInfo(e)
	if err != nil {
		return err
	}
	var bags []byte
	switch {
	case kind == oidData:
		if bags, err = content.octets(); err != nil {
			return err
		}
	case kind != oidEncrypted:
		return unsupported("of contents that are encrypted for a public key")
	case !r.hasPassword:
		return nil
	default:
		if bags, err = r.encrypted(content); err != nil {
			return err
		}
	}
	list, err := sequence(bags, 0)
	if err != nil {
		return err
	}
	for i, b := range list {
		if err := r.bag(i, b); err != nil {
			return err
		}
	}
	return nil
}

func (r *p12) encrypted(content element) ([]byte, error) {
	c, err := content.children(tagSequence, 2)
	if err != nil {
		return nil, err
	}
	info, err := c[1].children(tagSequence, 3)
	if err != nil || !info[2].explicit0() {
		return nil, errBER
	}
	data, err := info[2].pieces(0) // implicitly tagged: the tag is [0], the content an octet string's
	if err != nil {
		return nil, err
	}
	return r.decrypt(info[1], data)
}

// match gives each key its certificate, by key id and name, and its issuers.
func (r *p12) match() {
	used := map[string]bool{}
	for _, e := range r.entries {
		if !e.PrivateKey {
			continue
		}
		if leaf := r.leafOf(e); leaf != nil {
			e.Chain = chainOf(leaf, r.all)
		}
		for _, c := range e.Chain {
			used[string(c.Raw)] = true
		}
	}
	for _, l := range r.loose {
		if c := l.Chain[0]; !used[string(c.Raw)] {
			r.hidden = append(r.hidden, c)
		}
	}
}

func (r *p12) leafOf(key *Entry) *x509.Certificate {
	var byID, byName *x509.Certificate
	for _, l := range r.loose {
		sameAlias := l.Alias != "" && strings.EqualFold(l.Alias, key.Alias)
		switch {
		case slices.Equal(l.keyID, key.keyID) && l.keyID != nil:
			if byID = l.Chain[0]; sameAlias {
				return byID
			}
		case sameAlias:
			byName = l.Chain[0]
		}
	}
	if byID != nil {
		return byID
	}
	return byName
}

func (r *p12) openKey(key []byte) ([]byte, error) {
	info, err := sequence(key, 2)
	if err != nil {
		return nil, err
	}
	data, err := info[1].octets()
	if err != nil {
		return nil, err
	}
	return r.decrypt(info[0], data)
}

// p12Fault converts a PKCS#12 error to a fault. Only "keystore-too-costly" is a limit of this reader; in all other
// cases a JVM also fails to read the store.
func p12Fault(err error) error {
	var algorithm unsupported
	switch {
	case errors.Is(err, errPassword):
		return fault.New(fault.Invalid, "wrong-password", "the password does not open the PKCS#12 store").
			Do("compare it with keystore_password or truststore_password in cassandra.yaml")
	case errors.Is(err, errCostly):
		return fault.New(fault.Invalid, "keystore-too-costly", "the PKCS#12 store uses more than %d rounds of key derivation",
			maxIterations).
			Do("make it again with keytool's defaults")
	case errors.Is(err, errTooMany):
		return fault.New(fault.Invalid, "keystore-too-large", "the PKCS#12 store has more than %d entries", MaxEntries)
	case errors.As(err, &algorithm):
		return fault.New(fault.Invalid, "bad-keystore", "the PKCS#12 store cannot be read: %v", err).
			Do("make it again with keytool, or with openssl's defaults")
	}
	return fault.Wrap(err, fault.Invalid, "bad-keystore", "the PKCS#12 store cannot be read")
}

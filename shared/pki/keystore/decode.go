package keystore

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// DecodeKeyStore reads a keystore as Cassandra does, and returns the key and chain that it would present. PKCS#12 and
// JKS are detected from the content, whichever of them f names (the JVM's keystore.type.compat).
//
// Its faults have the reasons "wrong-password", "bad-keystore", "no-key", "bad-key", "chain-order",
// "keystore-too-large", "keystore-too-costly" and "wrong-format".
func DecodeKeyStore(f Format, data, password []byte) (ks *KeyStore, err error) {
	defer guard(f, &err)
	if err := checkInput(f, data); err != nil {
		return nil, err
	}
	if f == PEM {
		return decodeKeyPEM(data, password)
	}
	if password == nil {
		return nil, fault.New(fault.Invalid, "wrong-password", "there is no password for the keystore, and Cassandra opens none without").
			Do("set keystore_password in cassandra.yaml")
	}
	c, err := read(data, password)
	if err != nil {
		return nil, err
	}
	return c.keyStore()
}

// DecodeTrustStore returns exactly the anchors that Cassandra's JVM trusts. An empty store is not a fault here; Check
// reports it. Cassandra treats an empty password as none. Without a password, a JVM reads all of a JKS store but only
// the unencrypted parts of a PKCS#12 store.
func DecodeTrustStore(f Format, data, password []byte) (cs []*x509.Certificate, err error) {
	defer guard(f, &err)
	if err := checkInput(f, data); err != nil {
		return nil, err
	}
	if f == PEM {
		return decodeTrustPEM(data)
	}
	if len(password) == 0 {
		password = nil
	}
	c, err := read(data, password)
	if err != nil {
		return nil, err
	}
	anchors := c.anchors()
	if len(anchors) == 0 && len(c.hidden) > 0 {
		return nil, fault.New(fault.Invalid, "untrusted-entries",
			"the PKCS#12 truststore holds certificates that are not marked as trusted, so a JVM does not see them").
			Do("import them with `keytool -importcert -trustcacerts`; openssl cannot make a Java truststore")
	}
	return anchors, nil
}

// Entries lists all entries of a PKCS#12 or JKS store without opening a private key. Certificates that a JVM does not see come
// last, without an alias.
func Entries(data, password []byte) (es []Entry, err error) {
	defer guard(Sniff(data), &err)
	if len(data) > MaxSize {
		return nil, tooLarge(data)
	}
	c, err := read(data, password)
	if err != nil {
		return nil, err
	}
	for _, e := range c.entries {
		es = append(es, *e)
	}
	for _, x := range c.hidden {
		es = append(es, Entry{Chain: []*x509.Certificate{x}})
	}
	return es, nil
}

func read(data, password []byte) (*contents, error) {
	switch {
	case Sniff(data) == PKCS12:
		return readP12(data, password)
	case bytes.HasPrefix(data, []byte{0x30}):
		return nil, fault.New(fault.Invalid, "bad-keystore", "the file is DER, but no PKCS#12 store; a certificate or key alone is none").
			Do("import it with `keytool -importcert`, or make a store with `openssl pkcs12 -export`")
	}
	return readJKS(data, password)
}

// keyStore decrypts all keys, as a JVM does on load, and returns the one that the JVM presents.
func (c *contents) keyStore() (*KeyStore, error) {
	var out *KeyStore
	for _, e := range c.entries {
		if len(e.Chain) == 0 { // Cassandra reads each entry's expiry and fails without a certificate
			return nil, fault.New(fault.Invalid, "no-key",
				"the entry %.60q of the %s keystore has no certificate, and Cassandra does not start with such a keystore",
				e.Alias, c.format).
				Do("remove it: `keytool -delete -alias %s`", e.Alias)
		}
	}
	for _, e := range c.keys() {
		key, err := c.signer(e)
		if err != nil {
			return nil, err
		}
		if out == nil {
			out = &KeyStore{Key: key, Chain: e.Chain, Alias: e.Alias}
		} else {
			out.MoreKeys = append(out.MoreKeys, e.Chain[0])
		}
	}
	switch {
	case out == nil && c.plainKeys > 0:
		return nil, fault.New(fault.Invalid, "no-key",
			"the private key in the PKCS#12 keystore is not encrypted, and a JVM does not see such a key").
			Do("make the keystore again with keytool, or with `openssl pkcs12 -export` without `-keypbe NONE`")
	case out == nil:
		return nil, fault.New(fault.Invalid, "no-key", "the %s keystore holds no private key with a certificate", c.format).
			Do("put the private key and its certificate in")
	}
	for _, e := range c.entries {
		if !e.PrivateKey {
			out.Others = append(out.Others, e.Chain...)
		}
	}
	out.Others = append(out.Others, c.hidden...)
	return out, nil
}

func (c *contents) signer(e *Entry) (crypto.Signer, error) {
	der, err := c.open(e.key)
	switch {
	case errors.Is(err, errPassword):
		return nil, fault.New(fault.Invalid, "wrong-password",
			"the private key %.60q in the %s keystore does not open with the store's password", e.Alias, c.format).
			Do("use one password for store and key (`keytool -keypasswd`): Cassandra passes only one")
	case err != nil:
		return nil, p12Fault(err)
	}
	defer clear(der)
	return certificate.ParseKey(der)
}

// Sniff guesses the format from the first bytes; empty when it is none of them. A DER sequence is taken for PKCS#12 only
// if it begins like one (version 3), so that a bare certificate is not.
func Sniff(data []byte) Format {
	switch {
	case bytes.HasPrefix(data, jksMagic):
		return JKS
	case looksLikeP12(data):
		return PKCS12
	case bytes.Contains(data[:min(len(data), MaxSize)], []byte("-----BEGIN ")):
		return PEM
	}
	return ""
}

// looksLikeP12 reports whether data starts with a SEQUENCE, of any length, whose first element is INTEGER 3.
func looksLikeP12(data []byte) bool {
	if len(data) < 8 || data[0] != 0x30 {
		return false
	}
	i := 2
	if data[1] > 0x80 {
		i += int(data[1] & 0x7f)
	}
	return i+3 <= len(data) && bytes.Equal(data[i:i+3], []byte{2, 1, 3})
}

func checkInput(f Format, data []byte) error {
	if f != PKCS12 && f != JKS && f != PEM {
		return fault.New(fault.Invalid, "unknown-format", "%.40q is not a store format", string(f)).Do("use PKCS12, JKS or PEM")
	}
	if len(data) > MaxSize {
		return tooLarge(data)
	}
	if len(data) == 0 {
		return fault.New(fault.Invalid, "bad-keystore", "the store is an empty file")
	}
	if s := Sniff(data); s != "" && (s == PEM) != (f == PEM) {
		return fault.New(fault.Invalid, "wrong-format", "the store is %s, not %s", s, f).
			Do("make ssl_context_factory in cassandra.yaml agree with the file")
	}
	return nil
}

func tooLarge(data []byte) error {
	return fault.New(fault.Invalid, "keystore-too-large", "a store of %d bytes is not read, at most %d are", len(data), MaxSize)
}

// guard turns a panic into a fault: a damaged file must never crash the agent.
func guard(f Format, err *error) {
	if r := recover(); r != nil {
		*err = fault.New(fault.Invalid, "bad-keystore", "the %s store cannot be read: %s", f, fmt.Sprint(r))
	}
}

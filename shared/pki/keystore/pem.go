package keystore

import (
	"crypto"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Cassandra's PEMReader finds blocks with a regular expression instead of following RFC 7468. It accepts blocks with no
// newline between them or after a byte-order mark, and skips blocks whose lines contain a space. These patterns accept
// the same texts.
var (
	pemCertificate = pemPattern("CERTIFICATE")
	pemKey         = pemPattern(`PRIVATE` + pemSpace + `+KEY`)
)

const (
	pemSpace = `[ \t\n\x0b\f\r]`
	pemLine  = `[^\n\r\x{85}\x{2028}\x{2029}]*`
)

func pemPattern(label string) *regexp.Regexp {
	edge := func(word string) string { return `-+(?i:` + word + pemSpace + `+` + pemLine + label + `)[^-]*-+` }
	return regexp.MustCompile(edge("BEGIN") + pemSpace + `+([A-Za-z0-9+/=\r\n]+)` + edge("END"))
}

// encodeKeyPEM writes what Cassandra's PEMReader expects: the PKCS#8 key first, then the leaf, then its issuers.
func encodeKeyPEM(key crypto.Signer, chain []*x509.Certificate) ([]byte, error) {
	data, err := certificate.EncodeKeyPEM(key)
	if err != nil {
		return nil, err
	}
	return append(data, certificate.EncodePEM(chain...)...), nil
}

// decodeKeyPEM reads the first key and all certificates. Cassandra requires the certificates in chain order.
func decodeKeyPEM(data, password []byte) (*KeyStore, error) {
	key, err := keyOfPEM(data, password)
	if err != nil {
		return nil, err
	}
	chain, err := certificatesOfPEM(data)
	if err != nil {
		return nil, err
	}
	for i, c := range chain {
		if i > 0 && !sameName(chain[i-1].RawIssuer, c.RawSubject) || slices.ContainsFunc(chain[:i], c.Equal) {
			return nil, fault.New(fault.Invalid, "chain-order",
				"Cassandra refuses this PEM keystore (\"Certificate chain is not valid\"): %s does not stand right behind the certificate that it issued",
				certificate.Subject(c)).Do("write the leaf first, then its issuer, then that one's issuer, and nothing else")
		}
	}
	return &KeyStore{Key: key, Chain: chain}, nil
}

func decodeTrustPEM(data []byte) ([]*x509.Certificate, error) {
	cs, err := certificatesOfPEM(data)
	return unique(cs), err
}

func certificatesOfPEM(data []byte) ([]*x509.Certificate, error) {
	var out []*x509.Certificate
	for _, m := range pemCertificate.FindAllSubmatch(data, MaxEntries+1) {
		der, err := pemBytes(m[1])
		if err != nil {
			return nil, err
		}
		c, err := ParseCertificate(der)
		if err != nil {
			return nil, err
		}
		if out = append(out, c); len(out) > MaxEntries {
			return nil, fault.New(fault.Invalid, "keystore-too-large", "the PEM file holds more than %d certificates", MaxEntries)
		}
	}
	if len(out) == 0 {
		return nil, pemFault(data, "no-certificate", "certificate")
	}
	return out, nil
}

// keyOfPEM reads the first private key. With a password, even an empty one, Cassandra expects it to be encrypted.
func keyOfPEM(data, password []byte) (crypto.Signer, error) {
	m := pemKey.FindSubmatch(data)
	if m == nil {
		return nil, pemFault(data, "no-key", "private key")
	}
	der, err := pemBytes(m[1])
	if err != nil {
		return nil, err
	}
	defer clear(der)
	label := strings.TrimLeft(string(m[0][:min(len(m[0]), 40)]), "-")
	label, _, _ = strings.Cut(label, "-")
	encrypted := strings.Contains(strings.ToUpper(label), "ENCRYPTED")
	switch {
	case strings.Contains(strings.ToUpper(label), "RSA PRIVATE"), strings.Contains(strings.ToUpper(label), "EC PRIVATE"),
		strings.Contains(strings.ToUpper(label), "DSA PRIVATE"):
		return nil, fault.New(fault.Invalid, "bad-key", "a key of kind %q is not read, only PKCS#8",
			strings.TrimPrefix(strings.ToUpper(label), "BEGIN ")).Do("convert it with `openssl pkcs8 -topk8 -nocrypt`")
	case encrypted && password == nil:
		return nil, fault.New(fault.Invalid, "wrong-password",
			"the private key in the PEM keystore is encrypted, and there is no keystore_password").
			Do("decrypt it with `openssl pkcs8 -topk8 -nocrypt`; the file's mode protects it")
	case !encrypted && password != nil:
		return nil, fault.New(fault.Invalid, "pem-password",
			"with a keystore_password Cassandra expects an encrypted private key, and this one is not").
			Do("remove keystore_password from the TLS sections of cassandra.yaml")
	case encrypted:
		if der, err = decryptPEMKey(der, password); err != nil {
			return nil, err
		}
	}
	signer, err := certificate.ParseKey(der)
	if _, ed := signer.(ed25519.PrivateKey); ed {
		return nil, fault.New(fault.Invalid, "bad-key", "Cassandra reads no Ed25519 key from PEM").
			Do("use a key of kind EC or RSA, or a PKCS#12 keystore")
	}
	return signer, err
}

// decryptPEMKey decrypts a PKCS#8 key. It refuses PBES2, openssl's default, because Java 17 cannot read it in PEM.
func decryptPEMKey(der, password []byte) ([]byte, error) {
	info, err := sequence(der, 2)
	if err != nil {
		return nil, p12Fault(err)
	}
	data, err := info[1].octets()
	if err != nil {
		return nil, p12Fault(err)
	}
	if algorithm, err := info[0].children(tagSequence, 1); err == nil {
		if id, _ := algorithm[0].oid(); id == oidPBES2 {
			return nil, fault.New(fault.Invalid, "bad-key",
				"the private key in the PEM keystore is encrypted with PBES2, which Cassandra cannot open on Java 17").
				Do("decrypt it with `openssl pkcs8 -topk8 -nocrypt` and remove keystore_password, or encrypt it with `-v1 PBE-SHA1-3DES`")
		}
	}
	o := opener{password: password, rounds: maxIterations}
	out, err := o.decrypt(info[0], data)
	if errors.Is(err, errPassword) {
		return nil, fault.New(fault.Invalid, "wrong-password", "keystore_password does not open the private key in the PEM keystore").
			Do("compare both")
	} else if err != nil {
		return nil, p12Fault(err)
	}
	return out, nil
}

// pemBytes decodes base64 as Java does: padding may be absent.
func pemBytes(text []byte) ([]byte, error) {
	s := strings.NewReplacer("\r", "", "\n", "").Replace(string(text))
	encoding := base64.StdEncoding
	if !strings.Contains(s, "=") {
		encoding = base64.RawStdEncoding
	}
	out, err := encoding.DecodeString(s)
	if err != nil {
		return nil, fault.New(fault.Invalid, "bad-keystore", "a block of the PEM file is not base64").Do("copy the file again as a whole")
	}
	return out, nil
}

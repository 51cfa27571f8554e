package keystore

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"time"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

var (
	jksMagic   = []byte{0xfe, 0xed, 0xfe, 0xed}
	jceksMagic = []byte{0xce, 0xce, 0xce, 0xce}
)

// stamp is the creation time of entries, which a JVM only displays. It is fixed so that the same anchors always give
// the same bytes.
var stamp = time.UnixMilli(0)

// CheckJKS refuses JKS for private keys in FIPS mode, because JKS encrypts them with its own SHA-1-based cipher.
func CheckJKS() error {
	return algorithm.CheckFIPS("the SHA-1-based cipher that protects private keys in JKS keystores",
		"set store_type: PKCS12 in cassandra.yaml; a running Cassandra reads both formats and needs no restart")
}

func encodeKeyJKS(key crypto.Signer, chain []*x509.Certificate, alias string, password []byte) ([]byte, error) {
	if err := CheckJKS(); err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-key", "the private key cannot be written")
	}
	defer clear(der)
	e := jks.PrivateKeyEntry{CreationTime: stamp, PrivateKey: der}
	for _, c := range chain {
		e.CertificateChain = append(e.CertificateChain, jks.Certificate{Type: "X509", Content: c.Raw})
	}
	s := jks.New(jks.WithOrderedAliases())
	if err := s.SetPrivateKeyEntry(alias, e, bytes.Clone(password)); err != nil {
		return nil, fault.Wrap(err, fault.Internal, "keystore-encode", "the JKS keystore could not be made")
	}
	return storeJKS(s, password)
}

func encodeTrustJKS(anchors []*x509.Certificate, names []string, password []byte) ([]byte, error) {
	s := jks.New(jks.WithOrderedAliases())
	for i, c := range anchors {
		e := jks.TrustedCertificateEntry{CreationTime: stamp, Certificate: jks.Certificate{Type: "X509", Content: c.Raw}}
		if err := s.SetTrustedCertificateEntry(names[i], e); err != nil {
			return nil, fault.Wrap(err, fault.Internal, "keystore-encode", "the JKS truststore could not be made")
		}
	}
	return storeJKS(s, password)
}

func storeJKS(s jks.KeyStore, password []byte) ([]byte, error) {
	var b bytes.Buffer
	if err := s.Store(&b, bytes.Clone(password)); err != nil {
		return nil, fault.Wrap(err, fault.Internal, "keystore-encode", "the JKS store could not be made")
	}
	return b.Bytes(), nil
}

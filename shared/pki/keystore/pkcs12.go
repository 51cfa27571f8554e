package keystore

import (
	"crypto"
	"crypto/x509"
	"errors"

	"software.sslmate.com/src/go-pkcs12"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// encodeKeyP12 writes Modern2023 (AES-256-CBC, PBKDF2 with SHA-256), which JDK 8u301, 11.0.12 and newer read.
func encodeKeyP12(key crypto.Signer, chain []*x509.Certificate, alias string, password []byte) ([]byte, error) {
	return encodeP12(pkcs12.Modern2023, key, chain, alias, password)
}

// encodeLegacy uses 3DES and SHA-1, for JDKs before 8u301 and 11.0.12, Windows Server 2016 and the macOS keychain.
func encodeLegacy(c Contents) ([]byte, error) {
	if err := errors.Join(checkPassword(PKCS12, c.Password), checkAlias(c.Alias)); err != nil {
		return nil, err
	}
	return encodeP12(pkcs12.LegacyDES.WithIterations(2048), c.Key, c.Certificates, c.Alias, c.Password)
}

func encodeP12(e *pkcs12.Encoder, key crypto.Signer, chain []*x509.Certificate, alias string, password []byte) ([]byte, error) {
	data, err := e.Encode(key, chain[0], chain[1:], string(password))
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "keystore-encode", "the PKCS#12 keystore could not be made")
	}
	if alias != "" {
		return nameKey(data, alias, password)
	}
	return data, nil
}

// encodeTrustP12 marks each anchor with Java's trustedKeyUsage attribute (2.16.840.1.113894.746875.1.1); without it a JVM
// loads no entry at all, as with `openssl pkcs12 -export -nokeys`.
func encodeTrustP12(anchors []*x509.Certificate, names []string, password []byte) ([]byte, error) {
	entries := make([]pkcs12.TrustStoreEntry, len(anchors))
	for i, c := range anchors {
		entries[i] = pkcs12.TrustStoreEntry{Cert: c, FriendlyName: names[i]}
	}
	data, err := pkcs12.Modern2023.EncodeTrustStoreEntries(entries, string(password))
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "keystore-encode", "the PKCS#12 truststore could not be made")
	}
	return data, nil
}

// anchorAlias names an anchor by its fingerprint: unique in a store, the same on each node.
func anchorAlias(c *x509.Certificate) string {
	return "csm-" + certificate.Hex(certificate.Fingerprint(c.Raw))[:16]
}

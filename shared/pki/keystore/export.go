package keystore

import (
	"crypto"
	"crypto/x509"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// FileFormat is a format for exporting certificates and keys to other software.
type FileFormat string

// The formats. The truststores hold anchors, all others a certificate with its chain.
const (
	FilePEM           FileFormat = "pem"
	FileDER           FileFormat = "der"
	FilePKCS7         FileFormat = "pkcs7"
	FilePKCS12        FileFormat = "pkcs12"
	FilePKCS12Legacy  FileFormat = "pkcs12-legacy"
	FileJKS           FileFormat = "jks"
	FileTruststore    FileFormat = "truststore"
	FileTruststoreJKS FileFormat = "truststore-jks"
)

// FileFormats lists them.
func FileFormats() []FileFormat {
	return []FileFormat{FilePEM, FileDER, FilePKCS7, FilePKCS12, FilePKCS12Legacy, FileJKS, FileTruststore, FileTruststoreJKS}
}

// ParseFileFormat reads the name of a format; empty is PEM.
func ParseFileFormat(s string) (FileFormat, error) {
	if s == "" {
		return FilePEM, nil
	}
	if f := FileFormat(s); slices.Contains(FileFormats(), f) {
		return f, nil
	}
	return "", fault.New(fault.Invalid, "unknown-format", "there is no format %.40q", s).Do("use one of %v", FileFormats())
}

// NeedsKey says whether a file of this format is made for a private key.
func (f FileFormat) NeedsKey() bool { return f == FilePKCS12 || f == FilePKCS12Legacy || f == FileJKS }

// TakesKey says whether a file of this format can hold a private key.
func (f FileFormat) TakesKey() bool { return f == FilePEM || f.NeedsKey() }

// Trusts says whether a file of this format holds anchors.
func (f FileFormat) Trusts() bool { return f == FileTruststore || f == FileTruststoreJKS }

// HasPassword says whether a file of this format is protected by a password.
func (f FileFormat) HasPassword() bool { return f.NeedsKey() || f.Trusts() }

// Text says whether a file of this format can be printed.
func (f FileFormat) Text() bool { return f == FilePEM || f == FilePKCS7 }

// Contents of a file.
type Contents struct {
	// Certificates are a chain, leaf first, or anchors.
	Certificates []*x509.Certificate
	// Key of the first certificate; nil where the format needs none.
	Key crypto.Signer
	// KeyForm of a post-quantum key; empty for the default.
	KeyForm  certificate.KeyForm
	Password []byte
	// Alias of the key or the first anchor; empty for the default.
	Alias string
}

// CheckFilePassword refuses a password that some keystore readers would reject.
func CheckFilePassword(password []byte) error {
	if err := checkPassword(PKCS12, password); err != nil {
		return fault.New(fault.Invalid, fault.From(err).Reason, "%s", fault.From(err).Message).
			Do("choose a password of six or more letters, digits and signs of ASCII")
	}
	return nil
}

// Encode writes the file.
func (c Contents) Encode(f FileFormat) ([]byte, error) {
	switch {
	case len(c.Certificates) == 0:
		return nil, fault.New(fault.Invalid, "no-certificate", "there is no certificate to write")
	case f.NeedsKey() && c.Key == nil:
		return nil, fault.New(fault.Invalid, "no-key", "a file of format %s needs the private key", f).
			Do("give the private key, or choose pkcs7, truststore or truststore-jks for certificates alone")
	case c.Key != nil && !f.TakesKey():
		return nil, fault.New(fault.Invalid, "key-not-taken", "a file of format %s holds no private key", f).Do("choose pem, pkcs12 or jks")
	case f.NeedsKey() && algorithm.Key(algorithm.Name(c.Key.Public())).PostQuantum():
		return nil, fault.New(fault.Invalid, "key-not-taken", "software that reads %s files knows no keys of kind %s", f,
			algorithm.Name(c.Key.Public())).Do("choose pem")
	case c.Key != nil && !certificate.SameKey(c.Key.Public(), certificate.KeyOf(c.Certificates[0])):
		return nil, fault.New(fault.Invalid, "key-mismatch", "the private key does not belong to the certificate of %s",
			certificate.Subject(c.Certificates[0])).
			Do("give the file that was made with the request of this certificate")
	}
	switch f {
	case FilePEM:
		certs := certificate.EncodePEM(c.Certificates...)
		if c.Key == nil {
			return certs, nil
		}
		key, err := certificate.EncodeKeyPEMAs(c.Key, c.KeyForm)
		return append(key, certs...), err
	case FileDER:
		return c.Certificates[0].Raw, nil
	case FilePKCS7:
		return certificate.EncodePKCS7(c.Certificates...)
	case FilePKCS12:
		return EncodeNamedKeyStore(PKCS12, c.Alias, c.Key, c.Certificates, c.Password)
	case FilePKCS12Legacy:
		if err := algorithm.CheckFIPS("3DES with SHA-1, which protects old PKCS#12 keystores", "choose pkcs12"); err != nil {
			return nil, err
		}
		return encodeLegacy(c)
	case FileJKS:
		return EncodeNamedKeyStore(JKS, c.Alias, c.Key, c.Certificates, c.Password)
	case FileTruststore:
		return EncodeNamedTrustStore(PKCS12, c.Alias, c.Certificates, c.Password)
	case FileTruststoreJKS:
		return EncodeNamedTrustStore(JKS, c.Alias, c.Certificates, c.Password)
	}
	_, err := ParseFileFormat(string(f))
	return nil, err
}

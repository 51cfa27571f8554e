//go:build linux

// Package directory runs real login sources on loopback for tests and benchmarks: OpenLDAP, Samba as an Active
// Directory, the OIDC provider of npm, and Keycloak. Each serves TLS with a certificate from a CA of its own.
package directory

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// TLSFiles are the PEM files of a server.
type TLSFiles struct {
	CA, Cert, Key string
	roots         *x509.CertPool
}

// NewTLSFiles writes a new CA into dir, and a certificate for one IP address.
func NewTLSFiles(dir, ip string) (TLSFiles, error) {
	f := TLSFiles{CA: filepath.Join(dir, "ca.pem"), Cert: filepath.Join(dir, "server.pem"),
		Key:   filepath.Join(dir, "server.key"),
		roots: x509.NewCertPool()}
	key, err := rsa.GenerateKey(rand.Reader, 2048) // shared by CA and server, to save time
	if err != nil {
		return f, err
	}
	from, to := time.Now().Add(-time.Hour), time.Now().Add(30*24*time.Hour)
	ca := &x509.Certificate{Subject: pkix.Name{CommonName: "directory test CA " + rand.Text()}, NotBefore: from,
		NotAfter: to,
		IsCA:     true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	leaf := &x509.Certificate{Subject: pkix.Name{CommonName: ip}, NotBefore: from, NotAfter: to,
		IPAddresses: []net.IP{net.ParseIP(ip)}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}
	caDER, caErr := x509.CreateCertificate(rand.Reader, ca, ca, key.Public(), key)
	leafDER, leafErr := x509.CreateCertificate(rand.Reader, leaf, ca, key.Public(), key)
	keyPEM, keyErr := certificate.EncodeKeyPEM(key)
	f.roots.AppendCertsFromPEM(certificate.EncodeDER(caDER))
	return f, errors.Join(caErr, leafErr, keyErr, os.MkdirAll(dir, 0o700),
		os.WriteFile(f.CA, certificate.EncodeDER(caDER), 0o600),
		os.WriteFile(f.Cert, certificate.EncodeDER(leafDER), 0o600), os.WriteFile(f.Key, keyPEM, 0o600))
}

// ClientConfig returns a configuration that trusts the CA.
func (f TLSFiles) ClientConfig() *tls.Config { return &tls.Config{RootCAs: f.roots} }

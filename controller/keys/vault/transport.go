package vault

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"os"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func newHTTPClient(cfg Config) (*http.Client, error) {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12}
	t.MaxIdleConnsPerHost = 16
	if cfg.CA != "" {
		b, err := os.ReadFile(cfg.CA)
		if err != nil {
			return nil, fault.Wrap(err, fault.Invalid, "vault-ca", "failed to read vault.ca").Do("check the path and the owner of the file")
		}
		t.TLSClientConfig.RootCAs = x509.NewCertPool()
		if !t.TLSClientConfig.RootCAs.AppendCertsFromPEM(b) {
			return nil, fault.New(fault.Invalid, "vault-ca", "%s holds no certificate", cfg.CA).
				Do("write the CA certificate of Vault into it, in PEM")
		}
	}
	if cfg.Login.Certificate != "" {
		t.TLSClientConfig.GetClientCertificate = cfg.Login.clientCertificate
	}
	return &http.Client{Transport: t, CheckRedirect: followStandby}, nil
}

// followStandby follows a single redirect, which a standby uses to name the active server. It refuses one that would
// send the token without TLS or turn a write into a read.
func followStandby(next *http.Request, via []*http.Request) error {
	if len(via) > 1 || next.URL.Scheme != "https" || next.Method != via[0].Method {
		return http.ErrUseLastResponse
	}
	return nil
}

// clientCertificate reads the files at each handshake, so that a renewed certificate is used from the next connection on.
func (l Login) clientCertificate(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	chain, err := os.ReadFile(l.Certificate)
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, badCertificate, "failed to read vault.login.certificate").
			Do("check the path and the owner of the file")
	}
	key := chain
	if l.Key != "" {
		if key, err = l.Key.Bytes(); err != nil {
			return nil, err
		}
	}
	defer clear(key)
	pair, err := tls.X509KeyPair(chain, key)
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, badCertificate, "vault.login.certificate and its key do not work").
			Do("check that vault.login.key names the private key of the certificate, and that both are PEM")
	}
	return &pair, nil
}

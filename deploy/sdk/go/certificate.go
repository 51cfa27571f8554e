package csm

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/deploy/sdk/go/api"
	"github.com/cassandra-security-manager/csm/deploy/sdk/go/option"
)

// CertificateFile describes a PEM file that holds a private key and its certificate chain. One file holds both, so that
// a reader never sees a key with the wrong certificate. Load it with tls.LoadX509KeyPair(path, path).
type CertificateFile struct {
	Path string
	// Tenant is "default" if empty.
	Tenant string
	// Request names the authority, the template and the names. The client adds the CSR.
	Request api.IssueBody
}

// EnsureCertificate writes a new key and certificate if the file is missing, the request has changed, or the
// certificate is revoked or due for renewal. It reports whether it did. After an error, the file is unchanged.
// It waits up to 30 seconds for another program that is renewing the same file.
func (c *Client) EnsureCertificate(ctx context.Context, f CertificateFile) (renewed bool, err error) {
	f.Tenant = cmp.Or(f.Tenant, "default")
	request, err := json.Marshal([]any{f.Tenant, f.Request})
	if err != nil {
		return false, err
	}
	// The request's hash is kept in the file, because a template may change the names that were requested.
	header := fmt.Appendf(nil, "# CSM request %x\n", sha256.Sum256(request))

	due, _, err := c.checkCertificate(ctx, f, header)
	if err != nil || !due {
		return false, err
	}

	lock, err := lockRenewal(ctx, f.Path)
	if err != nil {
		return false, err
	}
	defer lock.Close()

	// Another program may have renewed the file meanwhile.
	due, renews, err := c.checkCertificate(ctx, f, header)
	if err != nil || !due {
		return false, err
	}

	f.Request.Renews = cmp.Or(renews, f.Request.Renews)
	err = c.replaceCertificate(ctx, f, header)
	return err == nil, err
}

// checkCertificate reports whether the file needs a new certificate. renews names its present one, if that is still valid.
func (c *Client) checkCertificate(ctx context.Context, f CertificateFile, header []byte) (due bool, renews *string, err error) {
	content, err := os.ReadFile(f.Path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, nil, err
	}

	pair, err := tls.X509KeyPair(content, content)
	isUsable := err == nil && bytes.HasPrefix(content, header)
	if !isUsable {
		return true, nil, nil
	}

	current, err := c.GetCertificate(ctx, f.Tenant, fmt.Sprintf("%x", sha256.Sum256(pair.Certificate[0])), option.Linearizable())
	switch {
	case IsNotFound(err):
		return true, nil, nil
	case err != nil:
		return false, nil, err
	case current.State == "revoked" || current.State == "expired":
		return true, nil, nil
	}
	return !time.Now().Before(current.RenewTime), &current.Name, nil
}

// KeepFresh calls EnsureCertificate at once and then after each interval, until ctx ends. It calls notify with nil after
// it has replaced the file, and with the error after a failed attempt.
func (c *Client) KeepFresh(ctx context.Context, f CertificateFile, interval time.Duration, notify func(error)) {
	for ctx.Err() == nil {
		if renewed, err := c.EnsureCertificate(ctx, f); renewed || err != nil && ctx.Err() == nil {
			notify(err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(max(interval, time.Second)):
		}
	}
}

func (c *Client) replaceCertificate(ctx context.Context, f CertificateFile, header []byte) error {
	// Creating the file first keeps an unwritable folder from costing a certificate at each attempt.
	temporary, err := os.CreateTemp(filepath.Dir(f.Path), ".csm-*")
	if err != nil {
		return err
	}
	defer os.Remove(temporary.Name())
	defer temporary.Close()
	key, csr, err := NewKey()
	if err != nil {
		return err
	}
	f.Request.CSR = &csr
	issued, err := c.IssueCertificate(ctx, f.Tenant, f.Request)
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintf(temporary, "%s%s%s", header, key, issued.Chain); err != nil {
		return err
	}
	if err := errors.Join(temporary.Sync(), temporary.Close()); err != nil {
		return err
	}
	return os.Rename(temporary.Name(), f.Path)
}

// NewKey returns a new P-384 key as PKCS#8, and a certificate request without names for it. Both are PEM.
func NewKey() (key, csr string, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		return "", "", err
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return "", "", err
	}
	csrDER, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, private)
	return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})),
		string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csrDER})), err
}

//go:build linux && components

package controlplane_test

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// TestRevocationListsSurviveTheControllerThatMadeTheIssuer: certificates name several controllers, and when the one
// that made their issuer is gone, the others serve the issuer's certificate and its lists, with what was revoked after
// that. openssl accepts each of them.
func TestRevocationListsSurviveTheControllerThatMadeTheIssuer(t *testing.T) {
	t.Parallel()
	w, dir := start(t), t.TempDir()
	name, err := w.issue(t.Context(), w.Controllers[1], request(t, "shop.example"))
	w.must(err)
	w.Controllers[0].Kill()
	w.must(w.Wait(t.Context(), 2))
	w.must(w.API.On(t.Context(), w.Controllers[1].Address(9640), http.MethodPost, "/v1/"+name+":revoke",
		map[string]string{"reason": "keyCompromise"}, nil))

	var made struct{ PEM, Chain string }
	w.must(w.API.On(t.Context(), w.Controllers[2].Address(9640), http.MethodGet, "/v1/"+name+"?consistency=linearizable", nil, &made))
	leaf, err := certificate.DecodePEM([]byte(made.PEM))
	w.must(err)
	if len(leaf[0].CRLDistributionPoints) != 3 || len(leaf[0].IssuingCertificateURL) != 3 {
		t.Fatalf("a certificate names %v and %v", leaf[0].CRLDistributionPoints, leaf[0].IssuingCertificateURL)
	}
	w.must(os.WriteFile(filepath.Join(dir, "leaf.pem"), certificate.EncodePEM(leaf...), 0o600))
	for i, url := range leaf[0].CRLDistributionPoints {
		if strings.Contains(url, w.Controllers[0].IP.String()) {
			continue
		}
		issuer, err := x509.ParseCertificate(download(t, leaf[0].IssuingCertificateURL[i]))
		w.must(err)
		der := download(t, url)
		list, err := x509.ParseRevocationList(der)
		w.must(err)
		w.must(list.CheckSignatureFrom(issuer))
		w.must(os.WriteFile(filepath.Join(dir, "issuer.pem"), certificate.EncodePEM(issuer), 0o600))
		w.must(os.WriteFile(filepath.Join(dir, "list.pem"), pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: der}), 0o600))
		verify := exec.Command("openssl", "verify", "-partial_chain", "-crl_check", "-CAfile", "issuer.pem", "-CRLfile",
			"list.pem", "leaf.pem")
		verify.Dir = dir
		if out, err := verify.CombinedOutput(); err == nil || !strings.Contains(string(out), "certificate revoked") {
			t.Errorf("with the list of %s: %v %s", url, err, out)
		}
	}
}

func download(t *testing.T, url string) []byte {
	t.Helper()
	client := &http.Client{Timeout: 10 * time.Second}
	defer client.CloseIdleConnections()
	resp, err := client.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", resp.Status, b)
	}
	if err != nil {
		t.Fatalf("%s: %v", url, err)
	}
	return b
}

//go:build linux && components

package controlplane_test

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaulttest"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

type authorityView struct {
	KeyProtection string
	Issuers       []struct {
		Name, Kind, Region, PublicID string
		Keys                         []struct{ Algorithm, Place string }
	}
}

// rack configures a token.
func rack(t *testing.T, token *rudehsm.Token) string {
	t.Helper()
	rudehsm.UseHelper(t)
	pin := filepath.Join(t.TempDir(), "pin")
	if err := os.WriteFile(pin, []byte(token.PIN), 0o600); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("hsm: {tokens: [{name: rack, module: %s, label: %s, pin: \"file:%s\", environment: [%s]}]}\n",
		rudehsm.Build(t), token.Label, pin, strings.Join(token.Env, ", "))
}

// create makes an authority, as soon as every controller knows the schema for it.
func (w world) create(id, protection string, regions ...string) (a authorityView) {
	w.t.Helper()
	body := map[string]any{"id": id, "regions": regions, "keyProtection": protection, "signatures": "hybrid"}
	w.must(controllers.Eventually(w.t.Context(), time.Minute, func() error {
		return w.API.On(w.t.Context(), w.Controllers[0].Address(9640), http.MethodPost, "/v1/tenants/default/authorities", body, &a)
	}))
	if a.KeyProtection != protection || len(a.Issuers) != 1+len(regions) {
		w.t.Errorf("%+v", a)
	}
	for _, i := range a.Issuers { // neither SoftHSM nor Vault knows ML-DSA
		if len(i.Keys) != 2 || i.Keys[0].Place != protection || i.Keys[1].Algorithm != "ML-DSA-65" ||
			i.Keys[1].Place != "sealed-by-"+protection {
			w.t.Errorf("the keys of %s: %+v", i.Name, i.Keys)
		}
	}
	return a
}

// issueBy asks a controller for a certificate of an authority.
func (w world) issueBy(c *controllers.Controller, authority string) error {
	var made struct{ Name string }
	return w.API.On(w.t.Context(), c.Address(9640), http.MethodPost, "/v1/tenants/default/certificates:issue",
		map[string]string{"authority": authority, "csr": string(request(w.t, "shop.example"))}, &made)
}

// TestOneHSMServesAllControllers: only the HSM of the first controller holds keys. The others reach it through that
// controller, for certificates and for revocation lists. Without it they say so. It also seals the key-encryption keys
// of all three. After the loss of all controllers a backup of CSM and the HSM are enough.
func TestOneHSMServesAllControllers(t *testing.T) {
	t.Parallel()
	token := rudehsm.NewToken(t, "ca", "1234")
	w := startWith(t, "seal: {type: pkcs11, name: rack}\nbackup: {to: \"file://"+t.TempDir()+"\"}\n"+rack(t, token))
	a := w.create("prod", "hsm", "eu-west")
	for _, c := range w.Controllers {
		w.must(w.issueBy(c, "prod"))
	}
	w.revokes(a)
	token.Rules.Set("* return TOKEN_NOT_PRESENT")
	var p *controllers.Problem
	if err := w.issueBy(w.Controllers[1], "prod"); !errors.As(err, &p) || p.Status != http.StatusServiceUnavailable {
		t.Errorf("without any HSM: %v", err)
	}
	token.Rules.Set()
	w.must(controllers.Eventually(t.Context(), time.Minute, func() error { return w.issueBy(w.Controllers[2], "prod") }))

	b := w.backup(w.Controllers[0])
	w.wipe(w.Controllers...)
	w.signsOffline(b)
	again := w.Controllers[1]
	if out, err := again.Command(t.Context(), "backup", "restore", b.Location, "--recovery-share", w.Recovery()); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	w.must(again.Start())
	w.must(w.Wait(t.Context(), 1))
	w.must(controllers.Eventually(t.Context(), time.Minute, func() error { return w.issueBy(again, "prod") }))
	w.must(w.API.Do(t.Context(), http.MethodPost, "/v1/tenants/default/authorities/prod/issuers",
		map[string]string{"region": "us-east"}, nil)) // the root signs
}

// signsOffline signs a certificate of the CA in the HSM without any controller.
func (w world) signsOffline(b backupView) {
	w.t.Helper()
	dir := w.t.TempDir()
	csr := filepath.Join(dir, "csr")
	w.must(os.WriteFile(csr, []byte(request(w.t, "night.example")), 0o600))
	args := []string{"offline", "issue", "--backup", strings.TrimPrefix(b.Location, "file://"), "--share", w.Recovery(),
		"--csr", csr, "--ca", "tenants/default/authorities/prod",
		"--reason", "INC-4711", "--yes", "--out", filepath.Join(dir, "out"), "--entry", filepath.Join(dir, "entry")}
	without := exec.CommandContext(w.t.Context(), filepath.Join(w.Bin, "csm-controller"), args...)
	if out, err := without.CombinedOutput(); err == nil || !strings.Contains(string(out), "add --config") {
		w.t.Errorf("without a way to the HSM: %v\n%s", err, out)
	}
	if out, err := w.Controllers[0].Command(w.t.Context(), args...); err != nil {
		w.t.Errorf("with the HSM: %v\n%s", err, out)
	}
}

// revokes revokes a certificate, and has each controller sign the lists of the issuing CA and of the root.
func (w world) revokes(a authorityView) {
	w.t.Helper()
	var made struct{ Name, PEM, Chain string }
	w.must(w.API.Do(w.t.Context(), http.MethodPost, "/v1/tenants/default/certificates:issue",
		map[string]string{"authority": "prod", "csr": request(w.t, "gone.example")}, &made))
	w.must(w.API.Do(w.t.Context(), http.MethodPost, "/v1/"+made.Name+":revoke", map[string]string{"reason": "keyCompromise"}, nil))
	chain, err := certificate.DecodePEM([]byte(made.Chain))
	w.must(err)
	for _, url := range chain[0].CRLDistributionPoints {
		w.must(controllers.Eventually(w.t.Context(), 10*time.Second, func() error {
			list, err := x509.ParseRevocationList(download(w.t, url))
			w.must(err)
			w.must(list.CheckSignatureFrom(chain[1]))
			if len(list.RevokedCertificateEntries) != 1 { // the revocation is on its way to this controller
				return fmt.Errorf("%s lists %d certificates", url, len(list.RevokedCertificateEntries))
			}
			return nil
		}))
	}
	for _, c := range w.Controllers {
		download(w.t, fmt.Sprintf("http://%s/crl/%s/0.crl", c.Address(9643), a.Issuers[0].PublicID))
	}
}

// TestVaultSealsAndSigns: the controllers start while Vault is sealed, wait for it, and sign by keys in it.
func TestVaultSealsAndSigns(t *testing.T) {
	tier.Full(t)
	t.Parallel()
	v := vaulttest.Start(t)
	v.Write("sys/mounts/transit", map[string]any{"type": "transit"})
	v.Write("transit/keys/csm-seal", map[string]any{"type": "aes256-gcm96"})
	token := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(token, []byte(v.RootToken), 0o600); err != nil {
		t.Fatal(err)
	}
	w := startWith(t, fmt.Sprintf("seal: {type: vault, name: csm-seal}\nvault: {address: \"%s\", ca: %s, certificates: secret/csm/certificates, login: {method: token, secret: \"file:%s\"}}\n",
		v.Address, v.CA.Path(), token))
	w.create("prod", "vault", "eu-west")
	for _, c := range w.Controllers {
		w.must(w.issueBy(c, "prod"))
	}
	v.Write("sys/mounts/pki", map[string]any{"type": "pki", "config": map[string]any{"max_lease_ttl": "87600h"}})
	v.Write("pki/root/generate/internal",
		map[string]any{"common_name": "Corporate root", "key_type": "ec", "key_bits": 384, "ttl": "87600h"})
	w.must(w.API.Do(t.Context(), http.MethodPost, "/v1/tenants/default/authorities",
		map[string]any{"id": "corp", "regions": []string{"eu-west"}, "parent": "vault:pki"}, nil))
	w.must(w.issueBy(w.Controllers[0], "corp"))
	var issued struct{ Chain, Stored string }
	v.Write("sys/mounts/secret", map[string]any{"type": "kv", "options": map[string]any{"version": "2"}})
	w.must(w.API.Do(t.Context(), http.MethodPost, "/v1/tenants/default/certificates:issue",
		map[string]string{"authority": "corp", "csr": request(t, "shop.example"), "storeAs": "shop"}, &issued))
	if issued.Stored != "vault://secret/csm/certificates/default/shop" {
		t.Errorf("stored at %q", issued.Stored)
	}
	stored, err := v.Root().KVv2("secret").Get(t.Context(), "csm/certificates/default/shop")
	if err != nil || stored.Data["certificate"] != issued.Chain {
		t.Errorf("in Vault: %+v, %v", stored, err)
	}
	v.Seal()
	for _, c := range w.Controllers {
		c.Kill()
		w.must(c.Start())
	}
	time.Sleep(3 * time.Second)
	for _, c := range w.Controllers {
		if !c.Running() {
			t.Errorf("%s did not wait for Vault", c.Name)
		}
	}
	v.Unseal()
	w.must(w.Ready(t.Context()))
	w.must(controllers.Eventually(t.Context(), time.Minute, func() error { return w.issueBy(w.Controllers[1], "prod") }))
}

//go:build linux && components

package runbooks

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaulttest"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// withVault are three controllers that Vault seals, with the documented policy. Vault holds the keys of the authority prod.
type withVault struct {
	hsms
	vault    *vaulttest.Server
	secretID string
}

func TestTheRunbookOfVault(t *testing.T) {
	tier.Full(t)
	bin, dir := programs.Dir(t), t.TempDir()
	w := withVault{vault: vaulttest.Start(t), secretID: filepath.Join(dir, "secret-id")}
	v := w.vault
	w.t = t
	v.Write("sys/mounts/transit", map[string]any{"type": "transit"})
	v.Write("transit/keys/csm-seal", nil)
	v.Write("sys/policies/acl/csm", map[string]any{"policy": manual.Read(t, "guides/vault.md").Blocks("hcl")[0].Text})
	v.Write("sys/auth/approle", map[string]any{"type": "approle"})
	v.Write("auth/approle/role/csm", map[string]any{"role_id": "csm", "token_policies": "csm", "token_no_default_policy": true})
	w.newSecretID()
	config := fmt.Sprintf("seal: {type: vault, name: csm-seal}\nvault: {address: %q, ca: %s, login: {method: approle, role: csm, secret: %q}}\n",
		v.Address, v.CA.Path(), "file:"+w.secretID)
	w.operator = operator{t, found(t, controllers.Options{Dir: dir, Bin: bin, Extra: config}), bin, nil, t}
	w.context()
	w.request()
	w.expect("csm ca create prod --region eu-west --key-protection vault --signatures hybrid", 0, "eu-west-1")
	w.expect("csm key vault test", 0, "csm3", "seal", "sign", "decrypt")
	w.sealed()
	w.secretIDExpired()
	w.rotated()
	w.parent()
}

func (w withVault) newSecretID() {
	id := w.vault.Write("auth/approle/role/csm/secret-id", nil).Data["secret_id"].(string)
	w.must(os.WriteFile(w.secretID, []byte(id), 0o600))
}

func (w withVault) sealed() {
	w.vault.Seal()
	w.expect("csm key vault test", 1, "Vault is sealed", "operator unseal")
	w.expect("csm key vault status", 0, "csm2        sealed")
	w.expect("csm doctor", 10, "critical", "problem with Vault", "runbooks/vault-out.md")
	w.until(w.p.Controllers[0], "csm_vault_ready", is(0))
	w.vault.Unseal()
	w.expect("csm key vault test", 0)
	w.until(w.p.Controllers[0], "csm_vault_ready", is(1))
	w.issues()
}

func (w withVault) secretIDExpired() {
	id, err := os.ReadFile(w.secretID)
	w.must(err)
	w.vault.Write("auth/approle/role/csm/secret-id/destroy", map[string]any{"secret_id": string(id)})
	w.vault.Write("sys/leases/revoke-prefix/auth/approle/login", nil)
	for range 3 { // nine logins would lock the role
		w.expect("csm key vault test", 1, "refused the role ID or secret ID")
	}
	w.expect("csm key vault status", 0, "csm1        refused")
	w.vault.Write("auth/approle/role/csm/custom-secret-id", map[string]any{"secret_id": string(id)})
	w.expect("csm key vault test csm1 --retry-login", 0)
	w.expect("csm doctor", 10, "warning  csm2: the controller has a problem with Vault")
	w.newSecretID()
	w.expect("csm key vault test", 0)
}

// rotated retires the first versions of the transit keys: too early, and then after a rewrap.
func (w withVault) rotated() {
	keep := func(version int) {
		for _, key := range []string{"csm-seal", "csm-keys"} {
			w.vault.Write("transit/keys/"+key+"/config", map[string]any{"min_decryption_version": version})
		}
	}
	w.vault.Write("transit/keys/csm-seal/rotate", nil)
	w.vault.Write("transit/keys/csm-keys/rotate", nil)
	keep(2)
	w.expect("csm key vault test csm1", 1, "too old", "min_decryption_version=1")
	keep(1)
	w.must(w.p.Controllers[2].Stop(w.t.Context()))
	w.expect("csm key vault rewrap", 8, "retire none")
	w.start(2)
	w.expect("csm key vault rewrap", 0, "transit/keys/csm-seal/config min_decryption_version=2",
		"transit/keys/csm-keys/config min_decryption_version=2")
	keep(2)
	w.planned("csm ca renew prod/eu-west-1 --reason test") // copies the keys, whose signers are cached from before the rewrap
	for n := range w.p.Controllers {
		w.restart(n)
	}
	w.expect("csm key vault test", 0)
	w.issues()
}

// parent renews an issuing CA by the issuer in Vault that signed it, after the engine got another default.
func (w withVault) parent() {
	root := func(name string) map[string]any {
		return map[string]any{"common_name": name, "issuer_name": name, "key_type": "ec", "key_bits": 384, "ttl": "87600h"}
	}
	w.vault.Write("sys/mounts/pki", map[string]any{"type": "pki", "config": map[string]any{"max_lease_ttl": "87600h"}})
	w.vault.Write("pki/root/generate/internal", root("other"))
	w.vault.Write("pki/root/rotate/internal", root("ours"))
	w.vault.Write("sys/mounts/pki/tune", map[string]any{"max_lease_ttl": "768h"})
	w.expect("csm ca create corp --region eu-west --parent vault:pki/issuer/ours", 0, "CN=ours", "to 32 days", "max-lease-ttl")
	w.vault.Write("sys/mounts/pki/tune", map[string]any{"max_lease_ttl": "87600h"})
	w.planned("csm ca renew corp/eu-west-1 --reason longer")
	w.planned("csm ca rekey corp/eu-west-1-r2 --reason yearly")
	w.expect("csm ca create-issuer corp --region us-east -o json", 0, "vault:pki/issuer/ours")
	w.expect("csm ca create-issuer corp --region ap-south --parent vault:pki", 3, "no path to CN=ours")
	w.expect(fmt.Sprintf("csm certificate issue --csr %s/app.csr --ca corp", w.p.Dir), 0)
}

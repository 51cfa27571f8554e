//go:build components

package commands_test

import (
	"fmt"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaulttest"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
)

func TestAnHSMSignsBeforeAndAfterADrill(t *testing.T) {
	t.Parallel()
	rudehsm.UseHelper(t)
	pin, config := newOfflineUser(t).file("pin", "1234"), "backup: {to: 'file://"+t.TempDir()+"'}\nhsm:\n  tokens:\n"
	for _, name := range []string{"a", "b"} {
		config += fmt.Sprintf("    - {name: %s, label: %[1]s, module: %s, pin: 'file:%s', environment: [%s]}\n",
			name, rudehsm.SoftHSM, pin, rudehsm.NewToken(t, name, "1234").Env[0])
	}
	u := startController(t, config)
	u.prints(0, "key hsm activate csm1.b", "the configured PIN is tried once more")
	u.awaits("key hsm list", "csm1.a ready")
	u.prints(0, "ca create prod --region eu --key-protection hsm --signatures classical", "P-384 (hsm)")
	u.awaits("key hsm list", "csm1.b ready")
	holder := "csm1.a"
	if hasText(u.prints(0, "key hsm keys csm1.b"), "prod/issuers/root") {
		holder = "csm1.b"
	}
	u.prints(0, "key hsm keys "+holder, "prod/issuers/root")
	u.prints(0, "key hsm test "+holder, holder+" P-384 1 0")
	u.prints(0, "key hsm bench "+holder+" --workers 1 --for 100ms", holder+" P-384")
	u.awaits("key hsm operations "+holder, "prod/root certificate")

	u.prints(0, "backup create --wait")
	u.confirms("system drill run hsm-token-lost --for 1m --reason spring --token " + holder)
	u.prints(0, "system drill abort --reason enough --wait", "hsm-token-lost of csm1: aborted")
	u.awaits("key hsm test "+holder, holder+" P-384 1 0")
}

func TestVaultIsTestedAndItsCiphertextsAreRewrapped(t *testing.T) {
	t.Parallel()
	v := vaulttest.Start(t)
	v.Write("sys/mounts/transit", map[string]any{"type": "transit"})
	v.Write("transit/keys/csm-seal", nil)
	u := startController(t, fmt.Sprintf("seal: {type: vault, name: csm-seal}\n"+
		"vault: {address: %q, ca: %s, login: {method: token, secret: 'file:%s'}}",
		v.Address, v.CA.Path(), newOfflineUser(t).file("token", v.RootToken)))
	u.prints(0, "key vault test", "csm1", "seal")
	u.prints(0, "key vault status", "csm1 ready")
	v.Write("transit/keys/csm-seal/rotate", nil)
	u.prints(0, "key vault rewrap --reason yearly", "transit/keys/csm-seal/config min_decryption_version=2")
	v.Write("transit/keys/csm-seal/config", map[string]any{"min_decryption_version": 2})
	u.prints(0, "key vault test")
}

//go:build components

package push_test

import (
	"crypto/rand"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/jonboulle/clockwork"
	"golang.org/x/crypto/ssh"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaulttest"
	sharedconfig "github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestAKeyInVaultComesFromTheTenantsFolderAtEachPush(t *testing.T) {
	w, server := newWorld(t), vaulttest.Start(t)
	server.Write("sys/mounts/secret", map[string]any{"type": "kv"})
	token := filepath.Join(t.TempDir(), "token")
	w.must(os.WriteFile(token, []byte(server.RootToken), 0o600))
	config := vault.DefaultConfig()
	config.Address, config.CA = server.Address, server.CA.Path()
	config.Login = vault.Login{Method: "token", Secret: sharedconfig.Reference("file:" + token)}
	client, err := vault.New(config, clockwork.NewRealClock(), slog.New(slog.DiscardHandler))
	w.must(err)
	w.pusher.Vault, w.pusher.Config.Vault = client, "secret/ssh"

	key, err := push.NewKey()
	w.must(err)
	fields := map[string]any{"private_key": string(key.Reveal())}
	settings, err := push.ReadSettings(t.Context(), w.Env.Store, w.prod)
	w.must(err)
	settings.User, settings.VaultKey = "deploy", "prod"
	save := func() error { return w.pusher.SaveSettings(t.Context(), "test", w.prod, settings, keyring.Secret{}) }
	server.Write("secret/ssh/other/prod", fields)
	if err := save(); !fault.Is(err, fault.NotFound) {
		t.Errorf("with the key of another tenant only: %v", err)
	}
	server.Write("secret/ssh/default/prod", fields)
	w.must(save())

	signer, err := push.Signer(w.pusher, t.Context(), w.prod, settings)
	w.must(err)
	certificate := &ssh.Certificate{Key: signer.PublicKey(), CertType: ssh.UserCert, ValidPrincipals: []string{"deploy"}}
	w.must(certificate.SignCert(rand.Reader, signer))
	fields["certificate"] = string(ssh.MarshalAuthorizedKey(certificate))
	server.Write("secret/ssh/default/prod", fields)
	signer, err = push.Signer(w.pusher, t.Context(), w.prod, settings)
	w.must(err)
	if _, certified := signer.PublicKey().(*ssh.Certificate); !certified {
		t.Error("the certificate that was added to the secret is not used")
	}
}

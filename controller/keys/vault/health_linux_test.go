//go:build components

package vault_test

import (
	"crypto"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

func wantState(t *testing.T, c *vault.Client, want vault.State) {
	t.Helper()
	if s := c.Status(); s.State != want {
		t.Fatalf("the state is %s (%v), want %s", s.State, s.Problem, want)
	}
}

func TestStatusFollowsVault(t *testing.T) {
	w := start(t)
	c := w.connect(w.approle())
	wantState(t, c, vault.StateConnecting)
	key, err := c.CreateKey(t.Context(), "root", algorithm.P384)
	if err != nil {
		t.Fatal(err)
	}
	signsAndIs := func(want vault.State) {
		t.Helper()
		w.clock.Advance(time.Minute) // past the breaker's pause
		_, _ = c.Sign(t.Context(), key.ID, make([]byte, 48), crypto.SHA384)
		_ = c.Ready(t.Context())
		wantState(t, c, want)
	}
	signsAndIs(vault.StateReady)
	w.Write("sys/policies/acl/csm", map[string]any{"policy": strings.ReplaceAll(documented(t), "transit/sign", "transit/other")})
	signsAndIs(vault.StateFailing)
	w.Write("sys/policies/acl/csm", map[string]any{"policy": documented(t)})
	signsAndIs(vault.StateReady)
	w.Seal()
	signsAndIs(vault.StateSealed)
	w.Unseal()
	signsAndIs(vault.StateReady)
	w.Kill()
	signsAndIs(vault.StateUnreachable)
}

// A role's policy may lack this permission.
func TestChecksDoNotLogInAgainWhenTheTokenMayNotLookItselfUp(t *testing.T) {
	w := start(t)
	w.Write("sys/policies/acl/csm", map[string]any{"policy": `path "secret/*" { capabilities = ["read"] }`})
	c := w.connect(w.approle())
	for range 5 {
		if err := c.Ready(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if n := len(w.accessors()); n > 2 {
		t.Errorf("%d logins", n)
	}
}

func TestRewrapLetsAnOldVersionRetire(t *testing.T) {
	w := start(t)
	w.Write("transit/keys/csm-seal", nil)
	s, dir := w.connect(w.approle()).Sealer("csm-seal"), t.TempDir()
	kek, err := keyring.CreateKEK(dir, s)
	if err != nil {
		t.Fatal(err)
	}
	first, aad := kek.SealedCopy("vault")
	w.Write("transit/keys/csm-seal/rotate", nil)
	second, err := s.Rewrap(first, aad)
	if err != nil || vault.KeyVersion(first) != 1 || vault.KeyVersion(second) != 2 {
		t.Fatalf("%.9s, %.9s, %v", first, second, err)
	}
	if err := kek.Rewrap(); err != nil {
		t.Fatal(err)
	}
	w.Write("transit/keys/csm-seal/config", map[string]any{"min_decryption_version": 2})
	if _, err := keyring.LoadKEK(dir, s); err != nil {
		t.Error(err)
	}
	if _, err := s.Open(first, aad); err == nil || !strings.Contains(fault.From(err).Remedy, "min_decryption_version=1") {
		t.Errorf("a retired version: %v", err)
	}
}

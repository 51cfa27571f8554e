package keyring_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

const bluesKey, redsKey = "tenants/blue/authorities/a/issuers/root/keys/1", "tenants/red/authorities/a/issuers/root/keys/1"

func TestShreddingATenantTakesItsKeysAndNoOthers(t *testing.T) {
	l, one, share := ring(t)
	two := keyring.New(l.Store, l, kek(t), "c2")
	must(t, one.WrapFor(ctx, "c2", two.Public(), "test"))
	for _, name := range []string{bluesKey, redsKey} {
		_, err := one.CreateKey(ctx, name, algorithm.P384, "test")
		must(t, err)
	}
	must(t, two.Unseal(ctx))
	signs(t, two, bluesKey)
	must(t, one.Shred(ctx, "blue", "test", "they left"))
	must(t, two.Unseal(ctx)) // each controller does so when the state says that a key changed
	recovery, err := keyring.OpenRecovery(share)
	must(t, err)
	offline := keyring.New(l.Store, l, recovery, keyring.RecoveryRecipient)
	must(t, offline.Unseal(ctx))
	for who, r := range map[string]*keyring.Keyring{"the one that shredded": one, "another controller": two,
		"the recovery share": offline} {
		if _, err := r.Signer(ctx, bluesKey); err == nil {
			t.Errorf("%s still opens the key", who)
		}
		signs(t, r, redsKey)
	}
	_, err = one.CreateKey(ctx, bluesKey+"2", algorithm.P384, "test")
	wantReason(t, err, "shredded")
}

func TestATenantsDataKeyIsReplacedWhileItsKeysSign(t *testing.T) {
	_, one, _ := ring(t)
	for _, name := range []string{bluesKey, redsKey} {
		_, err := one.CreateKey(ctx, name, algorithm.P384, "test")
		must(t, err)
	}
	r, err := one.RotateTenant(ctx, "blue", "test", "yearly")
	must(t, err)
	if r.Resealed != 1 {
		t.Errorf("%d keys were encrypted again", r.Resealed)
	}
	signs(t, one, bluesKey)
	all, err := one.DataKeys(ctx)
	must(t, err)
	count := map[string]int{}
	for _, d := range all {
		count[d.Scope+" "+d.State]++
		if d.State == "active" && d.Scope != "" && d.Keys != 1 {
			t.Errorf("%+v", d)
		}
	}
	if count["tenants/blue active"] != 1 || count["tenants/blue retired"] != 1 || count["tenants/red active"] != 1 ||
		count[" active"] != 1 {
		t.Error(count)
	}
}

// Allocations stand for the work, because they do not depend on the machine's load.
func TestUnsealingAgainOpensOnlyNewKeys(t *testing.T) {
	log, key := statetest.New(t, keyring.Module()), kek(t)
	open := keyring.New(log.Store, log, key, "c1")
	public, _, err := keyring.NewRecovery()
	must(t, err)
	must(t, open.Initialise(ctx, "test", public))

	for _, tenant := range strings.Fields("a b c d e f g h") {
		_, err := open.CreateKey(ctx, "tenants/"+tenant+"/keys/k", algorithm.P384, "test")
		must(t, err)
	}

	first := testing.AllocsPerRun(3, func() { must(t, keyring.New(log.Store, log, key, "c1").Unseal(ctx)) })
	again := testing.AllocsPerRun(3, func() { must(t, open.Unseal(ctx)) })
	if again > first/2 {
		t.Errorf("allocations of a repeated Unseal: got %.0f, want under half of the first one's %.0f", again, first)
	}
}

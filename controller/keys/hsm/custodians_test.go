//go:build components

package hsm_test

import (
	"crypto"
	"sync"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/shamir"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
)

func TestCustodiansOpenATokenTogether(t *testing.T) {
	token := rudehsm.NewToken(t, "ca", "1234")
	cfg := configOf(t, "a", token)
	cfg.PIN, cfg.Custodians = "", true
	s := open(t, cfg)
	await(t, s, "a", hsm.Locked)
	shares, err := shamir.Split([]byte("1234"), 2, 3)
	if err != nil {
		t.Fatal(err)
	}
	handIn := func(actor string, i int) error {
		_, _, err := s.AddShare(t.Context(), "a", actor, shares[i].String())
		return err
	}
	if err := handIn("ada", 0); err != nil {
		t.Fatal(err)
	}
	for reason, err := range map[string]error{"one-custodian": handIn("ada", 1), "share-used": handIn("bob", 0)} {
		if !fault.HasReason(err, reason) {
			t.Errorf("%s: %v", reason, err)
		}
	}
	if err := handIn("bob", 2); err != nil {
		t.Fatal(err)
	}
	await(t, s, "a", hsm.Ready)
	pub, _, err := s.Generate(t.Context(), "", algorithm.P384, []byte("1"), "ca")
	if err != nil {
		t.Fatal(err)
	}
	// The token is opened again without them after it failed.
	token.Rules.Set("C_Sign crash times=1")
	var clearing sync.WaitGroup
	defer clearing.Wait()
	clearing.Go(func() {
		time.Sleep(200 * time.Millisecond)
		token.Rules.Set()
	})

	if _, err := s.Sign(t.Context(), pub, []byte("1"), digest[:], crypto.SHA384); err != nil {
		t.Error(err)
	}
}

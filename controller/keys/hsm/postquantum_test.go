//go:build components

package hsm_test

import (
	"bytes"
	"crypto"
	"errors"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/kryoptic"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

var (
	// keyID is as long as those of the keyring.
	keyID   = []byte("0123456789abcdef")
	message = bytes.Repeat([]byte("a certificate to be signed "), 200)
)

// SoftHSM knows no ML-DSA, so it seals the key.
func TestATokenSealsAPostQuantumKeyThatItDoesNotKnow(t *testing.T) {
	token := rudehsm.NewToken(t, "ca", "1234")
	s := open(t, configOf(t, "a", token))
	pub, sealed, err := s.Generate(t.Context(), "", algorithm.MLDSA65, keyID, "csm root")
	if err != nil {
		t.Fatal(err)
	}
	if len(sealed) == 0 {
		t.Fatal("the key is not sealed")
	}
	reference := slices.Concat(keyID, sealed)
	sign := func(s *hsm.Tokens, reference []byte) error {
		sig, err := s.Sign(t.Context(), pub, reference, message, crypto.Hash(0))
		if err == nil && !algorithm.Verify(pub, message, sig, crypto.Hash(0)) {
			t.Error("a wrong signature")
		}
		return err
	}
	if err := sign(s, reference); err != nil {
		t.Error(err)
	}
	token.Rules.Set("C_DecryptInit logout times=1") // another process opens the key again, and the token forgets its login meanwhile
	if err := s.Activate("a"); err != nil {
		t.Fatal(err)
	}
	if err := sign(s, reference); err != nil {
		t.Errorf("after the token was opened again: %v", err)
	}
	changed := slices.Clone(reference)
	changed[len(changed)-1] ^= 1
	if err := sign(open(t, configOf(t, "a", token)), changed); err == nil {
		t.Error("a changed key signed")
	}
	if err := sign(open(t, configOf(t, "b", rudehsm.NewToken(t, "ca", "1234"))), reference); err == nil {
		t.Error("a token without the AES key signed")
	}
	keys, _, err := s.Keys(t.Context(), "a")
	if err != nil || len(keys) != 1 || !keys[0].Secret || keys[0].Extractable ||
		keys[0].Label != "csm root (seals ML-DSA-65)" || !bytes.Equal(keys[0].ID, keyID) {
		t.Errorf("%+v, %v", keys, err)
	}
}

// Each controller signs by the key: the state tells where it is, and the sealed key with it.
func TestEachControllerSignsByASealedKey(t *testing.T) {
	token := rudehsm.NewToken(t, "ca", "1234")
	l := statetest.New(t, keyring.Module())
	rings := map[string]*keyring.Keyring{}
	for _, name := range []string{"c1", "c2"} {
		kek, err := keyring.CreateKEK(t.TempDir(), keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")})
		if err != nil {
			t.Fatal(err)
		}
		rings[name] = keyring.New(l.Store, l, kek, name)
		rings[name].Use(keyring.HSM, open(t, configOf(t, "a", token)))
	}
	recovery, _, err := keyring.NewRecovery()
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(rings["c1"].Initialise(t.Context(), "test", recovery),
		rings["c1"].WrapFor(t.Context(), "c2", rings["c2"].Public(), "test"), rings["c2"].Unseal(t.Context())); err != nil {
		t.Fatal(err)
	}
	made, err := rings["c1"].CreateHeldKey(t.Context(), keyring.HSM, "k", algorithm.MLDSA65, "", "test")
	if err != nil {
		t.Fatal(err)
	}
	if made.Algorithm != algorithm.MLDSA65 || made.Protection() != keyring.HSM {
		t.Errorf("%+v", made)
	}
	for name, ring := range rings {
		signer, err := ring.Signer(t.Context(), "k")
		if err != nil {
			t.Fatal(err)
		}
		sig, err := signer.Sign(nil, message, crypto.Hash(0))
		if err != nil || !algorithm.Verify(made.Public, message, sig, crypto.Hash(0)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// modern is the configuration of a token that knows PKCS#11 3.2.
func modern(t *testing.T) hsm.TokenConfig {
	t.Helper()
	tier.Full(t) // builds a token of PKCS#11 3.2, which takes minutes
	token := kryoptic.NewToken(t, "ca", "123456")
	pin := filepath.Join(t.TempDir(), "pin")
	write(t, pin, token.PIN)
	return hsm.TokenConfig{Name: "a", Module: token.Module, Label: token.Label, PIN: config.Reference("file:" + pin),
		Environment: token.Env}
}

// Some HSMs have no AES-GCM of PKCS#11. CSM makes no keys of SLH-DSA in tokens.
func TestATokenSealsByKeyWrap(t *testing.T) {
	cfg := modern(t)
	cfg.Profile = filepath.Join(t.TempDir(), "own.yaml")
	write(t, cfg.Profile, "sessions: 2\ntimeout: 5s\nkey_wrap: 0x210b\n")
	s := open(t, cfg)
	pub, sealed, err := s.Generate(t.Context(), "", algorithm.SLHDSASHA2128f, keyID, "csm root")
	if err != nil || len(sealed) == 0 {
		t.Fatalf("%d bytes are sealed, %v", len(sealed), err)
	}
	if err := s.Activate("a"); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Sign(t.Context(), pub, slices.Concat(keyID, sealed), message, crypto.Hash(0)); err != nil {
		t.Error(err)
	}
}

func TestATokenHoldsPostQuantumKeys(t *testing.T) {
	s := open(t, modern(t))
	for _, alg := range []algorithm.Key{algorithm.MLDSA44, algorithm.MLDSA65, algorithm.MLDSA87, algorithm.P384} {
		id := []byte("the id " + alg)
		pub, sealed, err := s.Generate(t.Context(), "", alg, id, "csm root")
		if err != nil || sealed != nil {
			t.Fatalf("%s: %v, sealed %d bytes", alg, err, len(sealed))
		}
		again, _, err := s.Generate(t.Context(), "", alg, id, "csm root")
		if err != nil || !certificate.SameKey(again, pub) {
			t.Errorf("%s: the same id gave another key, %v", alg, err)
		}
		list := bytes.Repeat(message, 150) // as long as a revocation list of 20,000 certificates
		for _, signed := range [][]byte{message, list} {
			hash := crypto.Hash(0)
			if !alg.PostQuantum() {
				hash = crypto.SHA384
				signed = digest[:]
			}
			// Each signature is verified. Another id: the token finds the key by its public half.
			for _, reference := range [][]byte{id, []byte("another")} {
				if _, err := s.Sign(t.Context(), pub, reference, signed, hash); err != nil {
					t.Errorf("%s, %d bytes: %v", alg, len(signed), err)
				}
			}
		}
	}
	keys, _, err := s.Keys(t.Context(), "a")
	if err != nil || len(keys) != 4 {
		t.Fatalf("%d keys, %v", len(keys), err)
	}
	for _, k := range keys {
		if k.Extractable || k.Secret || len(k.Public) == 0 {
			t.Errorf("%+v", k)
		}
	}
	public, err := certificate.ParsePublicKey(keys[0].Public)
	must(t, err)
	knows(s, keyring.HeldKey{Public: public, Reference: keys[0].ID})
	if m, err := s.Test(t.Context(), "a", 2, time.Second); err != nil || m.Failed > 0 {
		t.Errorf("%+v, %v", m, err)
	}
}

package authority_test

import (
	"context"
	"crypto"
	"crypto/rand"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// held stands for an HSM: keys in memory, by their ids.
type held map[string]crypto.Signer

func (h held) Generate(_ context.Context, _ string, k algorithm.Key, id []byte, _ string) (crypto.PublicKey, []byte, error) {
	key, err := algorithm.Generate(k, rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	h[string(id)] = key
	return key.Public(), nil, nil
}

func (h held) Sign(_ context.Context, _ crypto.PublicKey, reference, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	return h[string(reference)].Sign(rand.Reader, digest, opts)
}

func (h held) SignNow(ctx context.Context, public crypto.PublicKey, reference, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	return h.Sign(ctx, public, reference, digest, opts)
}

func (h held) Reached(crypto.PublicKey) bool { return true }

// careless makes post-quantum keys in the state, whatever it is asked for.
type careless struct{ *keyring.Keyring }

func (c careless) CreateHeldKey(ctx context.Context, p keyring.Protection, name string, alg algorithm.Key,
	region, actor string) (keyring.KeyInfo, error) {
	if alg.PostQuantum() {
		return c.CreateKey(ctx, name, alg, actor)
	}
	return c.Keyring.CreateHeldKey(ctx, p, name, alg, region, actor)
}

func TestAnAuthorityOfAnHSMRefusesASecondKeyInTheState(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ring := keyring.New(w.log.Store, w.log, w.kek, "c1")
	ring.Use(keyring.HSM, held{})
	must(t, ring.Unseal(ctx))
	o := authority.CreateOptions{KeyProtection: keyring.HSM, Actor: "test"}
	_, err := authority.New(w.log.Store, w.log, careless{ring}, w.log.Clock, rand.Reader, authority.Options{}).CreateRoot(ctx,
		"default", "one", o)
	wantReason(t, err, "key-protection")
	a, err := authority.New(w.log.Store, w.log, ring, w.log.Clock, rand.Reader, authority.Options{}).CreateRoot(ctx, "default", "two", o)
	must(t, err)
	if places := a.Issuers[0].Places; len(places) != 2 ||
		places[1] != (keyring.KeyPlace{Algorithm: algorithm.MLDSA65, Holder: keyring.HSM}) {
		t.Errorf("%+v", places)
	}
}

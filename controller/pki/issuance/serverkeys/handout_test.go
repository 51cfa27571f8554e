package serverkeys_test

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/serverkeys"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const ada, bob = "spiffe://x.csm/admin/ada", "spiffe://x.csm/admin/bob"

type world struct {
	*testing.T
	log  *statetest.Log
	ring *keyring.Keyring
	*serverkeys.Handout
}

func newWorld(t *testing.T) *world {
	w := &world{T: t, log: statetest.New(t, keyring.Module(), serverkeys.Module())}
	kek, err := keyring.CreateKEK(t.TempDir(), keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")})
	w.must(err)
	w.ring = keyring.New(w.log.Store, w.log, kek, "c1")
	public, _, err := keyring.NewRecovery()
	w.must(err)
	w.must(w.ring.Initialise(t.Context(), "ann", public))
	w.Handout = serverkeys.New(w.log.Store, w.log, w.ring, w.log.Clock)
	return w
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) refused(err error, reason string, words ...string) {
	w.Helper()
	if !fault.HasReason(err, reason) {
		w.Fatalf("want %s, got %v", reason, err)
	}
	for _, word := range words {
		if !strings.Contains(err.Error(), word) {
			w.Errorf("%q does not say %q", err, word)
		}
	}
}

func (w *world) offer(request string) (crypto.Signer, serverkeys.Order) {
	w.Helper()
	key, err := w.Offer(w.Context(), "acme", algorithm.P384, request, ada)
	w.must(err)
	return key, order(key, ada)
}

func order(key crypto.Signer, actor string) serverkeys.Order {
	spki, _ := x509.MarshalPKIXPublicKey(key.Public())
	sum := sha256.Sum256(spki)
	return serverkeys.Order{Tenant: "acme", KeySHA256: hex.EncodeToString(sum[:]), CertificateSHA256: strings.Repeat("ab", 32),
		Actor: actor, Reason: "test"}
}

func (w *world) takes(o serverkeys.Order, want crypto.Signer) {
	w.Helper()
	der, again, err := w.Take(w.Context(), o)
	w.must(err)
	if left := again.Sub(w.log.Clock.Now()); left <= 0 || left > serverkeys.RepeatFor {
		w.Errorf("it can be taken again for %s", left)
	}
	got, err := certificate.ParseKey(der.Reveal())
	w.must(err)
	if !certificate.SameKey(got.Public(), want.Public()) {
		w.Fatal("another key was handed out")
	}
}

func by(o serverkeys.Order, actor string) serverkeys.Order {
	o.Actor = actor
	return o
}

func TestAKeyIsTakenOnce(t *testing.T) {
	w := newWorld(t)
	key, o := w.offer("")
	w.takes(o, key)
	w.takes(o, key) // the first answer was lost

	_, _, err := w.Take(t.Context(), by(o, bob))
	w.refused(err, "key-taken", "ada", "2026-03-01T12:00:00Z")
	w.refused(w.Discard(t.Context(), by(o, bob)), "key-taken") // it may be on its way to ada

	w.must(w.Discard(t.Context(), o))
	w.must(w.Discard(t.Context(), o))
	_, _, err = w.Take(t.Context(), o)
	w.refused(err, "key-taken", "ada", "2026-03-01T12:00:00Z")
}

func TestATakenKeyIsDeletedAfterTheTimeForARepeat(t *testing.T) {
	w := newWorld(t)
	key, o := w.offer("")
	w.takes(o, key)
	w.log.Clock.Advance(serverkeys.RepeatFor)
	_, _, err := w.Take(t.Context(), o)
	w.refused(err, "key-taken")
	w.must(w.Expire(t.Context()))
	if all, err := w.Present(t.Context(), "acme"); err != nil || len(all) != 0 {
		t.Errorf("%v, %v", all, err)
	}
	if k, err := w.Get(t.Context(), "acme", o.KeySHA256); err != nil || k.State(w.log.Clock.Now()) != serverkeys.Taken || k.TakenBy != ada {
		t.Errorf("%+v, %v", k, err)
	}
}

func TestAKeyThatNobodyTakesIsDeleted(t *testing.T) {
	w := newWorld(t)
	_, o := w.offer("")
	w.log.Clock.Advance(serverkeys.KeepFor - time.Second)
	w.must(w.Expire(t.Context()))
	if all, err := w.Present(t.Context(), "acme"); err != nil || len(all) != 1 {
		t.Fatalf("%v, %v", all, err)
	}
	w.log.Clock.Advance(time.Second)
	_, _, err := w.Take(t.Context(), o) // before the leader deleted it
	w.refused(err, "key-expired", "2026-03-08T12:00:00Z")
	w.must(w.Expire(t.Context()))
	_, _, err = w.Take(t.Context(), o)
	w.refused(err, "key-expired")
	var left int
	w.must(w.log.Store.View(t.Context(), func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx, `SELECT sum(length(sealed)) FROM offered_keys`).Scan(&left)
	}))
	if left != 0 {
		t.Errorf("%d bytes of the key are left", left)
	}
}

func TestADeletedKeyIsNotGivenOut(t *testing.T) {
	w := newWorld(t)
	_, o := w.offer("")
	w.must(w.Discard(t.Context(), by(o, bob)))
	_, _, err := w.Take(t.Context(), o)
	w.refused(err, "key-deleted", "bob")
}

func TestARepeatedRequestGetsTheSameKey(t *testing.T) {
	w := newWorld(t)
	first, o := w.offer("r1")
	again, _ := w.offer("r1")
	other, _ := w.offer("r2")
	if !certificate.SameKey(first.Public(), again.Public()) || certificate.SameKey(first.Public(), other.Public()) {
		t.Error("a request and its key do not belong together")
	}
	theirs, err := w.Offer(t.Context(), "acme", algorithm.P384, "r1", bob)
	w.must(err)
	if certificate.SameKey(first.Public(), theirs.Public()) {
		t.Error("another person got the key of this request")
	}
	w.takes(o, first)
}

func TestAKeyStaysWhenTheLogRefusesItsTaking(t *testing.T) {
	w := newWorld(t)
	key, o := w.offer("")
	w.log.Fail(fault.New(fault.Unavailable, "no-quorum", "there is none"))
	_, _, err := w.Take(t.Context(), o)
	w.refused(err, "no-quorum")
	w.takes(by(o, bob), key)
}

func TestKeysOfOthersAreNotFound(t *testing.T) {
	w := newWorld(t)
	_, o := w.offer("")
	elsewhere := o
	elsewhere.Tenant = "other"
	_, _, err := w.Take(t.Context(), elsewhere)
	w.refused(err, "no-key")
	own, err := algorithm.Generate(algorithm.P384, rand.Reader)
	w.must(err)
	_, _, err = w.Take(t.Context(), order(own, ada))
	w.refused(err, "no-key", "where the certificate request was made")
}

func TestShreddingATenantTakesItsKeysAway(t *testing.T) {
	w := newWorld(t)
	_, o := w.offer("")
	w.must(w.ring.Shred(t.Context(), "acme", ada, "test"))
	_, _, err := w.Take(t.Context(), o)
	w.refused(err, "shredded")
}

func TestNoMoreKeysWaitThanAreAllowed(t *testing.T) {
	w := newWorld(t)
	_, o := w.offer("")
	for i := range serverkeys.MaxWaiting - 1 {
		sum := sha256.Sum256([]byte{byte(i), byte(i >> 8)})
		_, err := w.log.Propose(t.Context(),
			state.Proposal{Actor: ada, Command: &clusterv1.OfferKey{Tenant: "acme", KeySha256: sum[:], Sealed: []byte{1}}})
		w.must(err)
	}
	_, err := w.Offer(t.Context(), "acme", algorithm.P384, "", ada)
	w.refused(err, "too-many-keys")
	w.must(w.Discard(t.Context(), o))
	w.offer("")
}

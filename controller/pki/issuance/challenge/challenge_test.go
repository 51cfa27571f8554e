package challenge_test

import (
	"context"
	"crypto/rand"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/challenge"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/possession"
)

func TestAnAnswerProvesOneKeyForOneTenantAndATime(t *testing.T) {
	ctx, log := context.Background(), statetest.New(t, keyring.Module())
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	kek, err := keyring.CreateKEK(t.TempDir(), keyring.FileSealer{Path: t.TempDir() + "/master"})
	must(err)
	ring := keyring.New(log.Store, log, kek, "c1")
	public, _, err := keyring.NewRecovery()
	must(err)
	must(ring.Initialise(ctx, "test", public))
	c := challenge.New(ring, log.Clock)

	made := func(k algorithm.Key) (*algorithm.PrivateKey, []byte) {
		key, err := algorithm.Generate(k, rand.Reader)
		must(err)
		spki, err := certificate.EncodePublicKey(key.Public())
		must(err)
		return key.(*algorithm.PrivateKey), spki
	}
	key, spki := made(algorithm.MLKEM768)
	other, otherSPKI := made(algorithm.MLKEM768)
	asked, err := c.Pose(ctx, "default", spki)
	must(err)
	answer, err := possession.Answer(key, asked.Ciphertext, asked.Token)
	must(err)
	wrong, err := possession.Answer(other, asked.Ciphertext, asked.Token)
	must(err)
	for _, x := range []struct {
		what, tenant        string
		spki, token, answer []byte
		reason              string
	}{
		{"the right key", "default", spki, asked.Token, answer, ""},
		{"another private key", "default", spki, asked.Token, wrong, "not-proved"},
		{"another public key", "default", otherSPKI, asked.Token, answer, "not-proved"},
		{"another tenant", "other", spki, asked.Token, answer, "not-proved"},
		{"no challenge", "default", spki, nil, nil, "not-proved"},
		{"no answer", "default", spki, asked.Token, nil, "not-proved"},
	} {
		err := c.Check(ctx, x.tenant, x.spki, x.token, x.answer)
		if x.reason == "" && err != nil || x.reason != "" && !fault.HasReason(err, x.reason) {
			t.Errorf("%s: %v", x.what, err)
		}
	}
	log.Clock.Advance(challenge.Lifetime + 2*time.Second)
	if err := c.Check(ctx, "default", spki, asked.Token, answer); !fault.HasReason(err, "challenge-expired") {
		t.Errorf("too late: %v", err)
	}
	_, signs := made(algorithm.MLDSA44)
	if _, err := c.Pose(ctx, "default", signs); !fault.HasReason(err, "needs-request") {
		t.Errorf("a key that signs: %v", err)
	}
}

package keyring_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// disk is a controller whose key encryption key is in a folder: start is its next start.
type disk struct {
	t      *testing.T
	log    *statetest.Log
	dir    string
	sealer keyring.Sealer
}

func newDisk(t *testing.T) (disk, *keyring.Keyring) {
	t.Helper()
	d := disk{t, statetest.New(t, keyring.Module(), members.Module()), filepath.Join(t.TempDir(), "kek"),
		keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")}}
	k, err := keyring.CreateKEK(d.dir, d.sealer)
	must(t, err)
	r := keyring.New(d.log.Store, d.log, k, "c1")
	public, _, err := keyring.NewRecovery()
	must(t, err)
	must(t, r.Initialise(ctx, "test", public))
	_, err = r.CreateKey(ctx, "tenants/acme/k", algorithm.P384, "test")
	must(t, err)
	return d, r
}

func (d disk) start() (*keyring.KEK, *keyring.Keyring) {
	d.t.Helper()
	k, err := keyring.LoadKEK(d.dir, d.sealer)
	must(d.t, err)
	r := keyring.New(d.log.Store, d.log, k, "c1")
	must(d.t, r.Unseal(ctx))
	signs(d.t, r, "tenants/acme/k")
	return k, r
}

// unheard applies commands, and loses every answer.
type unheard struct{ state.Log }

func (u unheard) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	_, err := u.Log.Propose(ctx, p)
	return state.Result{}, errors.Join(err, errors.New("the answer is lost"))
}

func TestAKeyPairIsReplacedWhereverItsControllerIsKilled(t *testing.T) {
	d, r := newDisk(t)
	killed := errors.New("killed")
	before, err := os.ReadFile(filepath.Join(d.dir, "kek.json"))
	must(t, err)
	old := r.Public()
	must(t, r.RenewKEK(ctx)) // no rotation was requested
	if string(r.Public()) != string(old) {
		t.Fatal("the pair was replaced unasked")
	}
	must(t, r.RotateKEKs(ctx, nil, "ada", "yearly"))

	d.log.Fail(killed) // before the state has heard of the new pair
	if err := r.RenewKEK(ctx); err == nil {
		t.Fatal("a lost command went well")
	}
	k, _ := d.start()
	next := k.Next()
	if next == nil || string(k.Public()) != string(old) {
		t.Fatal("there must be two pairs, and the old one is in use")
	}

	deaf := keyring.New(d.log.Store, unheard{d.log}, k, "c1") // the state has it, and the controller never learns that
	must(t, deaf.Unseal(ctx))
	if err := deaf.RenewKEK(ctx); err == nil {
		t.Fatal("a lost answer went well")
	}
	k, r = d.start()
	must(t, r.RenewKEK(ctx))
	if string(k.Public()) != string(next) || k.Next() != nil {
		t.Error("the next pair must be the only one")
	}
	d.start()

	must(t, os.WriteFile(filepath.Join(d.dir, "kek.json"), before, 0o600))
	forgotten, err := keyring.LoadKEK(d.dir, d.sealer)
	must(t, err)
	wantReason(t, keyring.New(d.log.Store, d.log, forgotten, "c1").Unseal(ctx), "wrong-kek")
	all, err := r.KEKStatuses(ctx)
	must(t, err)
	if s := all[0]; s.Name != "c1" || !s.Asked.IsZero() || s.Renewed.IsZero() || string(s.Public) != string(next) {
		t.Errorf("%+v", s)
	}
}

// TestNothingComesBackToAForgottenPair: commands that were formed before the replacement arrive after it.
func TestNothingComesBackToAForgottenPair(t *testing.T) {
	d, r := newDisk(t)
	old := r.Public()
	late := func(c proto.Message, reason string) {
		t.Helper()
		_, err := d.log.Propose(ctx, state.Proposal{Command: c, Actor: "test"})
		wantReason(t, err, reason)
	}
	keys, err := r.DataKeys(ctx)
	must(t, err)
	recipients, err := r.Recipients(ctx)
	must(t, err)
	rotation := &clusterv1.RotateDek{Dek: "new", Canary: []byte("x")}
	for _, k := range keys {
		if k.Scope == "" {
			rotation.Previous = k.ID
		}
	}
	for _, to := range recipients {
		rotation.Wraps = append(rotation.Wraps,
			&clusterv1.DekWrap{Dek: "new", Recipient: to.Name, RecipientPublic: to.Public, Wrapped: []byte("x")})
	}
	must(t, r.RotateKEKs(ctx, []string{"c1"}, "ada", ""))
	must(t, r.RenewKEK(ctx))
	late(rotation, "dek-rotated")
	back := &clusterv1.RewrapDeks{Recipient: "c1", Previous: []byte("an older one"),
		Wraps: []*clusterv1.DekWrap{{Dek: rotation.Previous, Recipient: "c1", RecipientPublic: old, Wrapped: []byte("x")}}}
	late(back, "no-rotation")
	must(t, r.RotateKEKs(ctx, []string{"c1"}, "ada", ""))
	late(back, "kek-changed")
	must(t, r.RenewKEK(ctx))
	must(t, r.Unseal(ctx))
	wantReason(t, r.RotateKEKs(ctx, []string{"c9"}, "ada", ""), "no-kek")
}

func TestTheRecoveryShareIsReplaced(t *testing.T) {
	l, r, old := ring(t)
	_, err := r.CreateKey(ctx, "k", algorithm.P384, "test")
	must(t, err)
	public, share, err := keyring.NewRecovery()
	must(t, err)
	wantReason(t, r.ReplaceRecovery(ctx, []byte("rubbish"), "ada", ""), "bad-kek")
	must(t, r.ReplaceRecovery(ctx, public, "ada", ""))
	wantReason(t, r.ReplaceRecovery(ctx, public, "ada", ""), "same-share")
	opens := func(share keyring.Secret) error {
		k, err := keyring.OpenRecovery(share)
		must(t, err)
		return keyring.New(l.Store, l, k, keyring.RecoveryRecipient).Unseal(ctx)
	}
	must(t, opens(share))
	wantReason(t, opens(old), "wrong-kek")
}

// Package keyringtest creates keyrings for tests: several controllers in different regions that share one state.
package keyringtest

import (
	"crypto/sha256"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Admit adds a controller as an unsealed member. The state must include the module of package members.
func Admit(t testing.TB, l *statetest.Log, name, region string, kekPublic []byte) {
	t.Helper()
	key := sha256.Sum256([]byte(name))
	for _, command := range []proto.Message{
		&clusterv1.CreateControllerToken{Id: name, Hash: key[:], TtlMs: time.Hour.Milliseconds(), Uses: 1},
		&clusterv1.RequestAdmission{TokenHash: key[:], Member: &clusterv1.Member{Name: name, Id: name, Address: name + ":9642",
			Region: region, Key: key[:], KekPublic: kekPublic}},
		&clusterv1.ApproveMember{Name: name, Key: key[:]},
		&clusterv1.ReportUnsealed{Name: name, Id: name},
	} {
		if _, err := l.Propose(t.Context(), state.Proposal{Command: command, Actor: "test"}); err != nil {
			t.Fatal(err)
		}
	}
}

// Join admits a new controller through an unsealed one, and returns its open keyring.
func Join(t testing.TB, l *statetest.Log, through *keyring.Keyring, name, region string) *keyring.Keyring {
	t.Helper()
	kek, err := keyring.CreateKEK(t.TempDir(), keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")})
	if err != nil {
		t.Fatal(err)
	}
	k := keyring.New(l.Store, l, kek, name)
	k.SetRegion(region)
	Admit(t, l, name, region, k.Public())
	if err := through.WrapFor(t.Context(), name, k.Public(), "test"); err != nil {
		t.Fatal(err)
	}
	if err := k.Unseal(t.Context()); err != nil {
		t.Fatal(err)
	}
	return k
}

package login_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/logintest"
	"github.com/cassandra-security-manager/csm/controller/access/login/password"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const secondSecret = "walnut river cable dusk"

// awaitingErasure is a system whose disks may hold unsealed hashes.
func awaitingErasure(t *testing.T) *fixture {
	t.Parallel()
	var rows statetest.Seeder
	log := statetest.New(t, append(logintest.Modules(), rows.Module())...)
	rows.Insert(t, log, "erasure", statetest.Row{"id": 1})
	return &fixture{Fixture: logintest.On(t, log), t: t, ctx: t.Context()}
}

func (f *fixture) unsealedHash(secret string) string {
	f.t.Helper()
	hash, err := password.NewHasher(logintest.Cheap.Password).Hash(f.ctx, secret)
	f.ok(err)
	return hash
}

// storeUnsealed creates a user whose password hash is not sealed.
func (f *fixture) storeUnsealed(name, secret string) {
	f.t.Helper()
	f.Log.Must(f.t, &clusterv1.CreateUser{Uid: "uid-" + name, Id: name, Username: name, PasswordHash: f.unsealedHash(secret)})
}

func (f *fixture) query(query string) string {
	f.t.Helper()
	rows, err := state.Select(f.ctx, f.Env.Store, state.Text, query)
	f.ok(err)
	return strings.Join(rows, " ")
}

func (f *fixture) wantUnsealed(when string, want int) {
	f.t.Helper()
	got := 0
	for hash := range strings.FieldsSeq(f.query(`SELECT password_hashes FROM login_users`)) {
		if strings.HasPrefix(hash, "$") {
			got++
		}
	}
	if got != want {
		f.t.Errorf("%s: got %d unsealed hashes, want %d", when, got, want)
	}
}

func TestUnsealedPasswordHashesWorkAndAreSealed(t *testing.T) {
	f := awaitingErasure(t)
	const others = 60 // more than one command seals
	for i := range others {
		f.storeUnsealed(fmt.Sprint("user", i), secret)
	}
	f.storeUnsealed("ada", secondSecret)
	f.Log.Must(t, &clusterv1.SetUserPassword{Id: "ada", Epoch: f.Env.Store.Applied(), PasswordHash: f.unsealedHash(secret)})
	f.wantUnsealed("before the sealing", others+2)

	f.login(terminal)
	f.ok(f.SealHashes(f.ctx))
	f.wantUnsealed("after the sealing", 0)
	applied := f.Env.Store.Applied()
	f.ok(f.SealHashes(f.ctx))
	if got, want := f.query(`SELECT through FROM erasure`), fmt.Sprint(f.Env.Store.Applied()); got != want || f.Env.Store.Applied() != applied {
		t.Errorf("got an erasure through %s, want %s and no further command", got, want)
	}

	f.ok(f.Keyring.Rotate(f.ctx, "", admin, "test"))
	f.login(terminal)
	f.refused("wrong-password")(f.Login(f.ctx, "", "ada", secondSecret, terminal))
	f.refused("password-reused")(f.SetPassword(f.ctx, "ada", secondSecret, false, admin))
}

func TestOnlyAConvertedSystemErasesAndAlsoWithoutUsers(t *testing.T) {
	f := awaitingErasure(t)
	f.ok(f.SealHashes(f.ctx))
	f.wantEvents("user.seal-passwords", 1)

	f = &fixture{Fixture: logintest.New(t), t: t, ctx: t.Context()}
	f.ok(f.CreateUser(f.ctx, login.NewUser{Username: "ada", Password: secret}, admin))
	f.wantUnsealed("a new system", 0)
	f.ok(f.SealHashes(f.ctx))
	f.wantEvents("user.seal-passwords", 0)
}

func TestLateSealingKeepsANewPasswordAndAMovedHashDoesNotOpen(t *testing.T) {
	f := newFixture(t)
	stolen := strings.Fields(f.query(`SELECT password_hashes FROM login_users`))
	f.ok(f.CreateUser(f.ctx, login.NewUser{Username: "bob", Password: secondSecret}, admin))
	created := f.Env.Store.Applied()
	seal := func(epoch uint64) {
		f.ok(f.Log.Propose(f.ctx, state.Proposal{Actor: admin,
			Command: &clusterv1.SealPasswordHashes{Users: []*clusterv1.SealedHashes{{Id: "bob", Epoch: epoch, Hashes: stolen}}}}))
	}

	seal(created - 1)
	f.ok(f.Login(f.ctx, "", "bob", secondSecret, terminal))

	seal(created)
	f.refused("unsealable")(f.Login(f.ctx, "", "bob", secret, terminal))
	f.ok(f.SetPassword(f.ctx, "bob", secret, false, admin))
}

func TestASealedControllerAnswersAllPasswordsAlike(t *testing.T) {
	f := newFixture(t)
	sealed := login.New(f.Env, login.DefaultConfig(), keyring.New(f.Env.Store, f.Log, nil, "csm2"), logintest.Cheap)

	for _, try := range [][2]string{{"ada", secret}, {"ada", secondSecret}, {"nobody", secret}} {
		f.refused("sealed")(sealed.Login(f.ctx, "", try[0], try[1], terminal))
	}
}

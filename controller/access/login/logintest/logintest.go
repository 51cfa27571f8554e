// Package logintest gives tests a login.Service on the real state machine, with cheap keys and password hashes, and a
// WebAuthn authenticator in software.
package logintest

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"log/slog"
	"path/filepath"
	"sync"
	"testing"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/password"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/keys/erasure"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Cheap makes hashes and keys fast enough for tests. All tests of a process share one RSA key.
var Cheap = login.Costs{
	Password: password.Cost{MemoryKiB: 8, Passes: 1, Iterations: 1000},
	NewKey:   sync.OnceValues(func() (*rsa.PrivateKey, error) { return rsa.GenerateKey(rand.Reader, 2048) }),
}

// Fixture is a Service with the default configuration, and what it runs on.
type Fixture struct {
	*login.Service
	Log     *statetest.Log
	Env     feature.Env
	Keyring *keyring.Keyring
}

// New returns a Fixture on an empty state.
func New(t testing.TB) *Fixture {
	t.Helper()
	return On(t, statetest.New(t, Modules()...))
}

// Modules returns what the state of a Fixture needs.
func Modules() []state.Module {
	return []state.Module{keyring.Module(), erasure.Module(), person.Module(nil), login.Module(login.Hooks{})}
}

// On returns a Fixture on a state without a keyring.
func On(t testing.TB, log *statetest.Log) *Fixture {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	logger := slog.New(slog.DiscardHandler)
	kek, err := keyring.CreateKEK(t.TempDir(), keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")})
	must(err)
	recovery, _, err := keyring.NewRecovery()
	must(err)
	f := &Fixture{Log: log, Keyring: keyring.New(log.Store, log, kek, "csm1"),
		Env: feature.Env{Controller: "csm1", SystemID: "0123456789abcdef", Store: log.Store, Log: log, Quorum: alone{},
			Clock: log.Clock, Logger: logger, Events: log.Recorder()}}
	must(f.Keyring.Initialise(t.Context(), "test", recovery))
	f.Service = f.Controller(login.DefaultConfig())
	return f
}

// Controller returns another Service on the same state. Like a second controller, it shares no memory with the first.
func (f *Fixture) Controller(c login.Config) *login.Service {
	return login.New(f.Env, c, f.Keyring, Cheap)
}

// alone is the quorum of a single controller.
type alone struct{}

func (alone) WhileLeader(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithCancel(ctx)
}
func (alone) Linearize(context.Context) error { return nil }
func (alone) Peers() []string                 { return nil }

func (alone) Dial(_ context.Context, name string) (grpc.ClientConnInterface, error) {
	return nil, fault.New(fault.NotFound, "no-such-controller", "there is no controller %q", name)
}

package resttest

import (
	"context"
	"crypto"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"os"
	"path/filepath"
	"sync"

	"github.com/cassandra-security-manager/csm/controller/access/login/logintest"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/keys/hostkey"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/drill/simulate"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/test/harness/loopback"
)

// An installation is what install has created. Copying it spares a World a dozen keys and signatures.
type installation struct {
	state   statetest.Saved
	hostKey []byte
	// kekFiles holds the content of the KEK's folder, by name.
	kekFiles     map[string][]byte
	key          crypto.Signer
	chain, roots []*x509.Certificate
	ada          tls.Certificate
}

// idle holds the installations of ended tests, by Options.Unfinalized. Worlds that exist at the same time thus share no key.
var idle = struct {
	sync.Mutex
	installations map[bool][]*installation
}{installations: map[bool][]*installation{}}

// borrowInstallation returns an installation that no other World uses until the test ends.
func (w *World) borrowInstallation(o Options) *installation {
	w.t.Helper()
	var in *installation
	idle.Lock()
	if all := idle.installations[o.Unfinalized]; len(all) > 0 {
		in, idle.installations[o.Unfinalized] = all[0], all[1:]
	}
	idle.Unlock()

	if in == nil {
		original := &World{t: w.t}
		original.install(o)
		in = original.saveInstallation()
	}

	w.t.Cleanup(func() {
		idle.Lock()
		defer idle.Unlock()
		idle.installations[o.Unfinalized] = append(idle.installations[o.Unfinalized], in)
	})
	return in
}

// install creates what `csm-controller init` creates: the keyring, the system CA, an authority and the identities.
func (w *World) install(o Options) {
	w.t.Helper()
	open := statetest.New
	if o.Unfinalized {
		open = statetest.Released
	}
	w.Log = open(w.t, server.Modules()...)

	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	w.must(err)
	base := w.newBase(key)
	w.kekDir = w.t.TempDir()
	base.KEK, err = keyring.CreateKEK(w.kekDir, base.Config.HostKey())
	w.must(err)
	if o.Configure != nil {
		o.Configure(&base)
	}
	w.wire(base)

	ctx := context.Background()
	recovery, _, err := keyring.NewRecovery()
	w.must(err)
	w.must(w.Keyring.Initialise(ctx, "test", recovery))
	_, err = w.Authorities.Genesis(ctx, systemID, "test")
	w.must(err)
	a, err := w.Authorities.CreateRoot(ctx, "default", "internal", authority.CreateOptions{Actor: "test"})
	w.must(err)
	_, err = w.Authorities.CreateIssuer(ctx, a.Name, "eu", "test")
	w.must(err)

	w.renewOwn()
	w.Ada = w.Admin("ada")
}

// saveInstallation closes the state of a World that has only been installed.
func (w *World) saveInstallation() *installation {
	w.t.Helper()
	own := w.Base.Identity
	in := &installation{state: w.Log.Save(w.t), kekFiles: map[string][]byte{}, key: own.Key, chain: w.ownChain, roots: own.Roots(), ada: w.Ada}

	var err error
	in.hostKey, err = os.ReadFile(hostKeyFile(w.Config.HostKey()))
	w.must(err)
	entries, err := os.ReadDir(w.kekDir)
	w.must(err)
	for _, entry := range entries {
		in.kekFiles[entry.Name()], err = os.ReadFile(filepath.Join(w.kekDir, entry.Name()))
		w.must(err)
	}
	return in
}

// copyInstallation starts the World on its own copy of an installation's files, as a controller starts after its init.
func (w *World) copyInstallation(o Options) {
	w.t.Helper()
	in := w.borrowInstallation(o)
	w.Log, w.Ada = in.state.Open(w.t, server.Modules()...), in.ada
	base := w.newBase(in.key)
	w.must(base.Identity.Follow(in.chain, in.roots, nil))

	path := hostKeyFile(base.Config.HostKey())
	w.must(os.MkdirAll(filepath.Dir(path), 0o700))
	w.must(os.WriteFile(path, in.hostKey, 0o600))
	w.kekDir = w.t.TempDir()
	for name, content := range in.kekFiles {
		w.must(os.WriteFile(filepath.Join(w.kekDir, name), content, 0o600))
	}

	var err error
	base.KEK, err = keyring.LoadKEK(w.kekDir, base.Config.HostKey())
	w.must(err)
	w.wire(base)
	w.must(w.Keyring.Unseal(context.Background()))
}

// hostKeyFile returns where Key.Seal creates the key.
func hostKeyFile(k hostkey.Key) string {
	if folder, ok := k.LastingFolder(); ok {
		return k.FileIn(folder)
	}
	return k.InDataFolder()
}

// newBase returns the controller csm1 with the default configuration, temporary folders and the clock of the log. It has no KEK yet.
func (w *World) newBase(key crypto.Signer) server.Base {
	w.t.Helper()
	cfg := settings.DefaultConfig()
	cfg.Name, cfg.Region, cfg.Advertise, cfg.DataDir = "csm1", "eu", "csm1.example", w.t.TempDir()
	cfg.Backup.To = "file://" + w.t.TempDir()
	dir := datadir.Dir(cfg.DataDir)
	w.must(os.Mkdir(dir.Path("identity"), 0o700))

	return server.Base{Config: cfg, Installation: datadir.Installation{SystemID: systemID, Name: cfg.Name},
		Identity: &datadir.Identity{Dir: dir, Key: key}, Simulator: &simulate.Simulator{},
		LoginCosts: logintest.Cheap, DialControl: loopback.Only(w.t), SkipsPortTrials: true,
		Clock: w.Log.Clock, Logger: slog.New(slog.DiscardHandler)}
}

func (w *World) wire(base server.Base) {
	w.t.Helper()
	w.Quorum = &Quorum{world: w}

	var err error
	w.Services, err = server.Wire(base, w.Log.Store, w.Quorum)
	w.must(err)
	w.Issue = w.Issuance
	w.Log.OnSignal(w.t, rollout.StepSignal, w.Rollouts.Watch)
}

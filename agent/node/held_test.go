package node

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/join"
	"github.com/cassandra-security-manager/csm/agent/links"
	"github.com/cassandra-security-manager/csm/agent/node/decide"
	"github.com/cassandra-security-manager/csm/agent/restart"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// A host has a real cassandra.yaml and state folder, and a helper that only counts its requests. The test plays Cassandra.
type host struct {
	*Node
	restart.Host
	t          *testing.T
	stores     string
	ports      cassandra.Presence
	requests   int
	unwritable error
}

func (h *host) CheckWrite(context.Context) error {
	h.requests++
	return h.unwritable
}

func (h *host) CheckEnv(context.Context) error {
	return fault.New(fault.Unavailable, "yaml-unwritable", "cannot write cassandra-env.sh")
}

func newHost(t *testing.T) *host {
	dir := t.TempDir()
	h := &host{t: t, stores: filepath.Join(dir, "stores")}
	o := Options{Clock: clockwork.NewRealClock(), Logger: slog.New(slog.DiscardHandler), Unwatched: true, Proc: dir, Restarter: h,
		Reloader: &netstats{}, Links: &sockets{}, Machine: func() [32]byte { return [32]byte{1} },
		Detect:   func(context.Context, *cassandra.Instance) cassandra.Presence { return h.ports },
		Config:   config.Config{Mode: "manage", StateDir: filepath.Join(dir, "state"), HoldFile: filepath.Join(dir, "HOLD")},
		Instance: config.Instance{Config: filepath.Join(dir, "cassandra.yaml"), WorkDir: dir, StoreRoots: []string{h.stores}, ManageYAML: true}}

	h.must(os.Mkdir(h.stores, 0o700))
	h.write(filepath.Join(dir, nodeconfig.EnvFile), "")
	h.writeYAML(o.Instance.Config, "changeit")
	h.start(o)
	t.Cleanup(func() { h.Close() })
	return h
}

func (h *host) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *host) write(path, text string) { h.must(os.WriteFile(path, []byte(text), 0o600)) }

func (h *host) writeYAML(path, password string) {
	h.write(path, "listen_address: 127.0.0.1\nserver_encryption_options:\n  internode_encryption: all\n"+
		"  keystore: "+h.stores+"/keystore\n  keystore_password: "+password+"\n"+
		"  truststore: "+h.stores+"/truststore\n  truststore_password: "+password+"\n")
}

func (h *host) start(o Options) {
	var err error
	h.Node, err = Open(o)
	h.must(err)
	h.inspect(h.t.Context(), true)
}

func (h *host) restartAgent(change func(*Options)) {
	o := h.o
	h.Close()
	change(&o)
	h.start(o)
}

func (h *host) listen() {
	h.ports.Internode = true
	h.inspect(h.t.Context(), true)
}

func (h *host) store() *cassandra.Store { return h.inst.Stores[0] }

func (h *host) installFirst() error {
	ca := cassandratest.NewCA(h.t, "csm")
	leaf := ca.Leaf()
	_, err := h.installer.Run(h.t.Context(),
		install.Plan{Site: h.site(h.store()), Generation: 1, Key: leaf.Key, Chain: leaf.Chain, Anchors: []*x509.Certificate{ca.Root}})
	h.inspect(h.t.Context(), true)
	return err
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// stops are the causes for which the agent changes nothing.
var stops = map[string]func(*host){
	"held":      func(h *host) { h.write(h.o.Config.HoldFile, "work") },
	"observing": func(h *host) { h.o.Mode = func() agentv1.Mode { return agentv1.Mode_MODE_OBSERVE } },
	"suspended": func(h *host) { newStreamHandler(h.shared, nil).Control(&agentv1.Control{Suspended: true}) },
	"frozen":    func(h *host) { h.frozenBy = &agentv1.Frozen{Active: true} },
	"released":  func(h *host) { h.released = "released" },
	"copied":    func(h *host) { h.restartAgent(func(o *Options) { o.Machine = func() [32]byte { return [32]byte{2} } }) },
}

// checkStops expects an action on a free host, and none under each cause. act calls stop when its host is prepared.
func checkStops(t *testing.T, causes []string, act func(h *host, stop func()) (hasActed bool)) {
	for _, cause := range append(causes, "free") {
		t.Run(cause, func(t *testing.T) {
			h := newHost(t)
			got := act(h, func() {
				if cause != "free" {
					stops[cause](h)
				}
			})

			if want := cause == "free"; got != want {
				t.Errorf("acted: got %t, want %t", got, want)
			}
		})
	}
}

func TestAStoppedAgentDoesNotTryToWriteCassandraYAML(t *testing.T) {
	checkStops(t, []string{"held", "observing", "suspended", "frozen", "copied"}, func(h *host, stop func()) bool {
		h.tendConfig(h.t.Context())
		h.requests = 0
		stop()

		h.must(os.Chmod(h.o.Instance.Config, 0o400)) // another mode is checked at once
		h.tendConfig(h.t.Context())
		return h.requests > 0
	})
}

func TestAStoppedAgentDoesNotRestoreALostStoreFolder(t *testing.T) {
	checkStops(t, []string{"held", "copied"}, func(h *host, stop func()) bool {
		h.must(h.installFirst())
		stop()

		h.must(os.RemoveAll(h.stores))
		h.followFolder(h.t.Context())
		return exists(h.stores)
	})
}

func TestAStoppedAgentLeavesAnInterruptedInstallAtItsStart(t *testing.T) {
	checkStops(t, []string{"observing", "copied"}, func(h *host, stop func()) bool {
		var isKilled bool
		h.restartAgent(func(o *Options) {
			o.Install.Before = func(op install.Op) error {
				if isKilled = isKilled || op.Step == install.StepKeystore; isKilled {
					return errors.New("killed")
				}
				return nil
			}
		})
		if h.installFirst() == nil {
			h.t.Fatal("got a finished install, want an interrupted one")
		}
		h.restartAgent(func(o *Options) { o.Install.Before = nil })
		stop()

		err := h.mover.settleAll(h.t.Context())
		return err != nil || h.facts(h.store()).State != agentv1.InstallState_INSTALL_STATE_MOVING
	})
}

func TestAStoppedAgentClosesNoConnection(t *testing.T) {
	checkStops(t, []string{"held", "released"}, func(h *host, stop func()) bool {
		h.listen()
		h.online.Connected = true
		stop()
		return h.links.linksClosed().Code == ""
	})
}

func TestAStoppedAgentInstallsNothing(t *testing.T) {
	checkStops(t, []string{"held", "suspended"}, func(h *host, stop func()) bool {
		h.online.Connected = true
		h.target = &agentv1.Target{Stores: []*agentv1.StoreTarget{{Store: h.store().Name, Generation: 1}}}
		stop()
		return decide.Next(h.mover.view(h.store())).Do == decide.Install
	})
}

func TestAStoppedAgentStartsNoQueryLog(t *testing.T) {
	checkStops(t, []string{"held", "frozen"}, func(h *host, stop func()) bool {
		onAFreeHost := (&auditWatcher{h.shared}).queryLogRefusal(h.stores) // the disk may be full
		stop()
		return (&auditWatcher{h.shared}).queryLogRefusal(h.stores) == onAFreeHost
	})
}

func TestAHeldAgentKeepsTheLoginsOfJMX(t *testing.T) {
	checkStops(t, []string{"held"}, func(h *host, stop func()) bool {
		logins := newJMXKeeper(h.shared)
		h.write(logins.file, "csm OWN\n")
		stop()

		logins.keep(h.t.Context())
		return !exists(logins.file)
	})
}

func TestTheLoginsOfJMXStayWhileCassandraYAMLIsUnknown(t *testing.T) {
	h := newHost(t)
	logins := newJMXKeeper(h.shared)
	h.write(logins.file, "csm OWN\n")

	h.lastInst = nil
	if logins.keep(t.Context()); !exists(logins.file) {
		t.Error("got no file, want it kept")
	}
}

func TestAnObservingAgentAsksNoPrivilegedHelper(t *testing.T) {
	checkStops(t, []string{"observing"}, func(h *host, stop func()) bool {
		h.listen()
		h.o.Cutter = links.Dial(filepath.Join(h.stores, "no-socket"))
		stop()

		h.links.checkDrain(h.t.Context(), 1)
		return h.links.drain != nil
	})
}

func TestAnObservingAgentDialsNoPeer(t *testing.T) {
	for mode, want := range map[string]int{"manage": 1, "observe": 0} {
		n, own, other := twoOnOneAddress(t)
		n.o.Config.Mode = mode
		other.Stop()

		if got := n.tryPaths(t.Context(), own); len(got) != want {
			t.Errorf("%s: got %v, want %d closed paths", mode, got, want)
		}
	}
}

func (h *host) becomePod() {
	h.o.Config.Join.Method, h.config.runner.Site.ManageYAML = join.Kubernetes, false
}

func TestAnObservingPodCreatesNoStoreFolder(t *testing.T) {
	checkStops(t, []string{"observing"}, func(h *host, stop func()) bool {
		h.becomePod()
		stop()
		h.o.Config.Mode, h.o.Config.Join.File = decide.ModeWord(h.mode()), filepath.Join(h.stores, "no-token")
		h.must(os.Remove(h.stores))

		if preparePod(h.folder, h.o.Config, h.o.Instance) == nil {
			h.t.Error("got no error, want one for the token")
		}
		return exists(h.stores)
	})
}

func TestAnObservingPodDoesNotReencodeItsStores(t *testing.T) {
	checkStops(t, []string{"observing"}, func(h *host, stop func()) bool {
		h.becomePod()
		h.must(h.installFirst())
		before := stamp(h.store().KeystorePath)
		stop()

		h.writeYAML(h.o.Instance.Config, "another")
		h.inspect(h.t.Context(), true)
		return stamp(h.store().KeystorePath) != before
	})
}

// leaveUnusedStore returns the keystore of an earlier pass of a migration.
func (h *host) leaveUnusedStore() string {
	record := h.installer.Record(h.site(&cassandra.Store{Name: nodeconfig.AcceptPeerCA.Store()}))
	h.must(os.MkdirAll(filepath.Dir(record), 0o700))

	keystore := nodeconfig.AcceptPeerCA.File(h.store().KeystorePath)
	h.write(keystore, "")
	return keystore
}

func TestAStoppedAgentKeepsTheStoresOfEarlierPasses(t *testing.T) {
	checkStops(t, []string{"held"}, func(h *host, stop func()) bool {
		h.listen()
		keystore, step := h.leaveUnusedStore(), &h.config.runner.Step
		step.ID, step.Phase, step.Want = 1, agentv1.StepPhase_STEP_PHASE_DONE, h.inst.Settings()
		stop()

		h.migrate(h.t.Context(), &agentv1.Target{Migration: &agentv1.MigrationTarget{Step: 1, Settings: step.Want.Proto()}})
		return !exists(keystore)
	})
}

func TestAStoppedPodKeepsTheStoresOfEarlierPasses(t *testing.T) {
	checkStops(t, []string{"held", "observing"}, func(h *host, stop func()) bool {
		h.becomePod()
		h.listen()
		keystore := h.leaveUnusedStore()
		h.inst.Loaded = h.inst.Settings()
		stop()

		h.config.tidyPod()
		return !exists(keystore)
	})
}

func TestAPodThatMayEditTakesTheStepsOfAMigration(t *testing.T) {
	h := newHost(t)
	if h.o.Config.Join.Method = join.Kubernetes; h.config.followsManifest() {
		t.Error("got a pod that follows its manifest, want one that takes steps")
	}
}

func TestAnAgentThatMayNotEditLeavesTheScriptToTheOperator(t *testing.T) {
	h := newHost(t)
	h.config.runner.Site.ManageYAML = false
	h.inst.Launch.NoScript, h.inst.Launch.NoJMXLogin = "", ""
	if noJMX, _ := h.config.whyNoScriptLines(true); noJMX == "" {
		t.Error("closing JMX: got no obstacle, want one")
	}

	h.config.runner.Site.ManageYAML = true
	h.config.runner.CheckWrite(t.Context(), h.now())
	h.config.runner.Site.ManageYAML = false
	if got := h.config.whyNoJMXLogin(); got != "" {
		t.Errorf("a login for JMX: got the obstacle %q, want a wait for the operator's edit", got)
	}
}

func TestOnlyAHookThatRepeatsTheCommandLineLeavesTheRing(t *testing.T) {
	h := newHost(t)
	h.inst.Launch.OutsideRing = "-Dcassandra.join_ring=false"
	h.ring.view = &agentv1.RingView{Members: []*agentv1.RingMember{{HostId: make([]byte, 16), Address: net.IP{127, 0, 0, 1}, Up: true}}}
	if h.inst.HostID(h.ring.view) == "" {
		t.Fatal("got a node outside the ring, want a member")
	}

	if got := h.config.whyRestartLeavesRing(); got != "" {
		t.Errorf("got the obstacle %q, want none", got)
	}
}

func TestAnAgentShowsWhatStopsIt(t *testing.T) {
	for cause, isShown := range map[string]func(*host) bool{
		"held":   func(h *host) bool { return h.status().Hold != "" && h.agentFacts().Hold != "" },
		"frozen": func(h *host) bool { return h.status().Frozen != "" },
		"copied": func(h *host) bool {
			return slices.ContainsFunc(h.instanceFacts().Findings, func(f *agentv1.Finding) bool { return f.Code == "copied-state" })
		},
	} {
		t.Run(cause, func(t *testing.T) {
			h := newHost(t)
			if stops[cause](h); !isShown(h) {
				t.Error("got a free agent, want the cause")
			}
		})
	}
}

func TestASuspensionIsLogged(t *testing.T) {
	h := newHost(t)
	var log bytes.Buffer
	h.log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelError}))

	if stops["suspended"](h); log.Len() == 0 {
		t.Error("got no error in the log, want one")
	}
}

func TestAJoinOutlastsAFreeze(t *testing.T) {
	for reason, want := range map[string]bool{"frozen": true, "pin-mismatch": true, "token-used": false} {
		if got := isPassing(fault.New(fault.Refused, reason, "refused")); got != want {
			t.Errorf("%s: retried: got %t, want %t", reason, got, want)
		}
	}
}

func TestAnAgentReportsAtOnceWhyItCannotWriteCassandraYAML(t *testing.T) {
	for name, change := range map[string]func(*host){
		"the helper cannot write": func(h *host) { h.unwritable = errors.New("read-only") },
		"a repair is held": func(h *host) {
			stops["held"](h)
			h.config.guard.Required = nodeconfig.Settings{Authenticator: nodeconfig.Passwords}.Protections()
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t)
			h.must(os.Chtimes(h.o.Instance.Config, time.Time{}, time.Now().Add(-time.Hour)))
			h.tendConfig(t.Context())
			before := h.snapshot

			change(h)
			h.must(os.Chmod(h.o.Instance.Config, 0o400))
			if h.tendConfig(t.Context()); h.snapshot == before {
				t.Error("got the earlier report, want a new one")
			}
		})
	}
}

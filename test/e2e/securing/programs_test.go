//go:build linux && components

package securing_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/gobuild"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

const repository = "../../.."

func TestASecuredClusterSurvivesTheUpgrade(t *testing.T) {
	tier.Full(t)
	s := startLatestRelease(t)
	s.must(plainring.Exec(s.Driver(nil), `CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 2}`,
		`CREATE TABLE shop.counts (worker int PRIMARY KEY, n int)`))
	password := s.secured("--app", "shop", "--quiet-period", "0s")["shop"]

	config := s.clientTLS()
	load, err := plainring.StartLoad(s.ctx, atOne(s.Login(config, "shop", password)))
	s.must(err)
	restarts := len(s.Restarts())

	s.upgrade()
	s.renewAll(config)
	s.awaitOutput("protection prove")
	for _, stranger := range s.Strangers(config, "shop", password) {
		s.must(stranger.CheckRefused())
	}

	if got := len(s.Restarts()) - restarts; got != 0 {
		t.Errorf("restarts of Cassandra: got %d, want none", got)
	}
	if tally := load.Stop(); tally.Failed > 0 || tally.Sent == 0 {
		t.Errorf("failed queries: got %d of %d, want none: %q", tally.Failed, tally.Sent, tally.Errors)
	}
}

func TestARunOfTheReleaseContinuesAndIsUndone(t *testing.T) {
	tier.Full(t)
	s := story{system: startLatestRelease(t)}
	load, err := plainring.StartLoad(s.ctx, atOne(s.Driver(nil)))
	s.must(err)
	s.load = load

	isRestarting := func(m plainring.Status) bool { return m.In(2, "running") && m.Waiting("restarting") != "" }
	s.secureUntil(isRestarting, "--app", "shop", "--quiet-period", "0s")
	s.upgrade()
	s.secureUnderLoad()

	if got := len(s.Restarts()); got != 6 {
		t.Errorf("restarts of Cassandra: got %d, want 6, as without the upgrade", got)
	}

	s.must(s.Control(s.ctx, "rollback"))
	s.waitsFor("tls-client")
	s.must(load.MoveTo(atOne(s.Driver(nil))))
	s.until(plainring.State("rolled-back"))
	s.must(s.Ring.WaitUp(s.ctx))
	s.accepts(true, false)

	if tally := load.Stop(); tally.Failed > 0 || tally.Sent == 0 {
		t.Errorf("failed queries: got %d of %d, want none: %q", tally.Failed, tally.Sent, tally.Errors)
	}
}

func startLatestRelease(t *testing.T) system {
	old, err := released.Latest.Programs(t.Context(), repository)
	if err != nil {
		t.Fatal(err)
	}
	return start(t, plainring.Options{Nodes: 2, Bin: old})
}

// upgrade goes to today's programs in the order of docs/guides/upgrading.md.
func (s system) upgrade() {
	s.t.Helper()
	s.Bin = programs.Dir(s.t)
	s.replaceController(s.Bin)
	s.finalizeUpgrade()
	s.replaceAgents(s.Bin)
}

func TestTheControllerAndAgentForARM64RenewACertificate(t *testing.T) {
	tier.Full(t)
	emulated := emulateARM64(t, "./controller/cmd/csm-controller", "./agent/cmd/csm-agent")

	s := start(t, plainring.Options{Nodes: 1})
	s.secured("--quiet-period", "0s")
	config := s.clientTLS()

	s.replaceController(emulated)
	s.serveHelpers(filepath.Join(emulated, "csm-agent"), s.Agents[0].Config)
	s.replaceAgents(emulated)
	s.renewAll(config)
}

// emulateARM64 builds programs for that processor. It returns a folder of scripts that run them under qemu-user.
func emulateARM64(t *testing.T, packages ...string) string {
	qemu, err := exec.LookPath("qemu-aarch64")
	if err != nil {
		t.Fatalf("find the emulator (Debian: qemu-user): %v", err)
	}

	built, scripts := t.TempDir(), t.TempDir()
	build := exec.CommandContext(t.Context(), "go", append([]string{"build", "-ldflags=-s -w", "-o", built}, packages...)...)
	build.Dir, build.Env = repository, append(gobuild.Env(), "GOARCH=arm64")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build for arm64: %v\n%s", err, out)
	}

	for _, p := range packages {
		name := filepath.Base(p)
		script := fmt.Sprintf("#!/bin/sh\nexec %s %s \"$@\"\n", qemu, filepath.Join(built, name))
		if err := os.WriteFile(filepath.Join(scripts, name), []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return scripts
}

// serveHelpers starts the agent's helpers from sockets, as its package does. An emulated agent cannot start itself.
func (s system) serveHelpers(agent, config string) {
	s.t.Helper()
	dir := s.t.TempDir()

	for name, command := range map[string]string{"RELOAD": "helper", "LINKS": "helper links", "RESTART": "helper restart"} {
		socket := filepath.Join(dir, name)
		args := slices.Concat([]string{"--accept", "--inetd", "--listen", socket, agent}, strings.Fields(command), []string{"--config", config})

		listener, err := process.Start(process.Spec{Name: command, Path: "systemd-socket-activate", Args: args, Log: socket + ".log"})
		s.must(err)
		s.t.Cleanup(listener.Kill)
		s.t.Setenv("CSM_"+name+"_SOCKET", socket)
	}
}

func (s system) replaceController(bin string) {
	s.t.Helper()
	c := s.Plane.Controllers[0]
	s.must(c.Stop(s.ctx))

	c.Use(bin)
	s.must(c.Start())
	s.must(s.Plane.Ready(s.ctx))
}

func (s system) finalizeUpgrade() {
	s.t.Helper()
	out, err := s.Command(s.ctx, "system", "finalize-upgrade", "--reason", "test", "--dry-run").CombinedOutput()
	plan := regexp.MustCompile(`--plan [0-9a-f]+`).Find(out)
	if err != nil || plan == nil {
		s.t.Fatalf("the dry run: got %s and the error %v, want the hash of a plan", out, err)
	}

	s.succeeds("system finalize-upgrade --reason test --wait " + string(plan))
}

func (s system) replaceAgents(bin string) {
	s.t.Helper()
	for _, a := range s.Agents {
		a.Use(bin)
		s.must(a.Restart(s.ctx))
	}
}

// renewAll renews each node, and checks that its CQL port then serves another certificate.
func (s system) renewAll(config *tls.Config) {
	s.t.Helper()
	for _, n := range s.Ring.Nodes {
		before, err := servedSerial(s.ctx, n, config)
		s.must(err)

		s.succeeds("node renew shop/" + n.Name + " --wait --timeout 5m --reason test")

		after, err := servedSerial(s.ctx, n, config)
		s.must(err)
		if after == before {
			s.t.Errorf("%s: got the serial number %s again, want a new certificate", n.Name, after)
		}
	}
}

func servedSerial(ctx context.Context, n *ring.Node, config *tls.Config) (string, error) {
	dialer := tls.Dialer{Config: config}
	conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(n.Address.String(), strconv.Itoa(ring.NativePort)))
	if err != nil {
		return "", fmt.Errorf("handshake with %s: %w", n.Name, err)
	}
	defer conn.Close()

	return conn.(*tls.Conn).ConnectionState().PeerCertificates[0].SerialNumber.String(), nil
}

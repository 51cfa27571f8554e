//go:build components

package agenttest

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

func program(t *testing.T) string {
	t.Helper()
	return filepath.Join(programs.Dir(t), "csm-agent")
}

// file writes the host's configuration as a person would.
func (h *host) file() string {
	h.t.Helper()
	in := h.conf.Cassandra[0]
	path := filepath.Join(filepath.Dir(in.Config), "agent.yaml")
	cql := ""
	if in.CQL.Username != "" {
		cql = fmt.Sprintf(", cql: {username: %s, password: %q}", in.CQL.Username, in.CQL.Password)
	}
	must(h.t, os.WriteFile(path,
		fmt.Appendf(nil, "controllers: [%s]\npin: %s\ncluster: prod\njoin: {method: token, file: %s}\nmode: %s\nstate_dir: %s\nhold_file: %s\n"+
			"cassandra: [{config: %s, store_roots: [%s], reload: {command: [/bin/true]}%s}]\n",
			h.w.address, h.conf.Pin, h.token, h.conf.Mode, h.conf.StateDir, h.conf.HoldFile, in.Config, in.StoreRoots[0], cql), 0o600))
	return path
}

func run(t *testing.T, bin string, args ...string) (stdout, stderr string, exit int) {
	t.Helper()
	cmd := exec.Command(bin, args...)
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	err := cmd.Run()
	var ee *exec.ExitError
	if err != nil && !errors.As(err, &ee) {
		t.Fatal(err)
	}
	return out.String(), errs.String(), cmd.ProcessState.ExitCode()
}

// start runs the program until stop, which kills it as hard as can be.
func start(t *testing.T, bin, conf string) (pid int, stop func()) {
	t.Helper()
	cmd := exec.Command(bin, "run", "--config", conf)
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must(t, err)
	cmd.Stderr = log
	must(t, cmd.Start())
	killed := false
	stop = func() {
		if !killed {
			killed = true
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		}
	}
	t.Cleanup(func() {
		stop()
		if t.Failed() {
			data, _ := os.ReadFile(log.Name())
			t.Logf("the agent's log:\n%s", data)
		}
	})
	return cmd.Process.Pid, stop
}

func TestTheProgramJoinsInstallsSurvivesAKillAndStaysSmall(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("reads /proc")
	}
	w := newWorld(t)
	bin := program(t)
	if fi, err := os.Stat(bin); err != nil || fi.Size() > 25<<20 {
		t.Errorf("the binary has %d bytes, at most 25 MiB are allowed", fi.Size())
	}
	h := newHost(w, "n1", keystore.PKCS12)
	conf := h.file()

	if out, errs, exit := run(t, bin, "config", "check", "--config", conf); exit != 0 {
		t.Errorf("config check: %d %s %s", exit, out, errs)
	}
	if out, _, exit := run(t, bin, "inspect", "--config", conf); exit != 10 && exit != 0 || !strings.Contains(out, "can be managed") {
		t.Errorf("inspect: %d\n%s", exit, out)
	}
	if _, errs, exit := run(t, bin, "status", "--config", conf); exit != 4 || !strings.Contains(errs, "never run") {
		t.Errorf("status before the first run: %d %s", exit, errs)
	}

	pid, kill := start(t, bin, conf)
	h.await("installed by the program", func(s registry.Store) bool { return s.State == "installed-unproven" })
	if rss := resident(t, pid); rss > 30<<20 {
		t.Errorf("the agent has %d MiB resident, at most 30 are allowed", rss>>20)
	} else {
		t.Logf("resident: %.1f MiB", float64(rss)/(1<<20))
	}
	if n := listening(t, pid); n != 0 {
		t.Errorf("the agent listens on %d ports", n)
	}
	until := h.leaf().NotAfter.UTC().Format("2006-01-02")
	w.await("status says until when", func() bool {
		out, _, exit := run(t, bin, "status", "--config", conf)
		return exit == 10 && strings.Contains(out, until) && strings.Contains(out, "installed-unproven")
	})
	kill()
	out, errs, exit := run(t, bin, "status", "--config", conf)
	if exit != 1 || !strings.Contains(errs, "does not run") {
		t.Errorf("status of a killed agent: %d\n%s%s", exit, out, errs)
	}
	before := h.leaf()
	start(t, bin, conf)
	w.await("back after the kill", func() bool { return h.view().Agent.Connected })
	if h.view().Incarnation != 1 || !h.leaf().Equal(before) {
		t.Error("the kill cost the identity or the store")
	}
	if _, errs, exit := run(t, bin, "hold", "tea", "--config", conf); exit != 0 {
		t.Errorf("hold: %d %s", exit, errs)
	}
	w.await("the hold is told", func() bool { return h.view().Agent.Hold == "tea" })
	if _, errs, exit := run(t, bin, "release", "--config", conf); exit != 0 {
		t.Errorf("release: %d %s", exit, errs)
	}
	w.await("the release is told", func() bool { return h.view().Agent.Hold == "" })
	if out, errs, exit := run(t, bin, "doctor", "--config", conf, "-o", "json"); exit != 0 {
		t.Errorf("doctor: %d\n%s%s", exit, out, errs)
	}
	if out, errs, exit := run(t, bin, "plan", "--config", conf); exit != 0 {
		t.Errorf("plan: %d\n%s%s", exit, out, errs)
	}
}

var rssLine = regexp.MustCompile(`VmRSS:\s+(\d+) kB`)

// resident is the memory of the agent and of its reload helper together, in bytes.
func resident(t *testing.T, pid int) (sum int) {
	t.Helper()
	pids := []string{strconv.Itoa(pid)}
	children, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, c := range children {
		data, _ := os.ReadFile(c)
		pids = append(pids, strings.Fields(string(data))...)
	}
	for i, p := range pids {
		data, err := os.ReadFile("/proc/" + p + "/status")
		if err != nil {
			continue
		}
		m := rssLine.FindSubmatch(data)
		kb, _ := strconv.Atoi(string(m[1]))
		if i == 0 {
			sum = kb << 10
		}
		t.Logf("process %s: %d kB", p, kb)
	}
	return sum
}

// listening counts the sockets of a process that take connections.
func listening(t *testing.T, pid int) (n int) {
	t.Helper()
	inodes := map[string]bool{}
	for _, table := range []string{"tcp", "tcp6"} {
		data, _ := os.ReadFile("/proc/net/" + table)
		for l := range strings.Lines(string(data)) {
			if f := strings.Fields(l); len(f) > 9 && f[3] == "0A" {
				inodes["socket:["+f[9]+"]"] = true
			}
		}
	}
	fds, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
	for _, fd := range fds {
		if to, err := os.Readlink(fd); err == nil && inodes[to] {
			n++
		}
	}
	return n
}

func TestACopiedDiskStopsBothAndIsPutRight(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	bin := program(t)
	a := newHost(w, "n1", keystore.PKCS12)
	a.start()
	a.await("installed", func(s registry.Store) bool { return s.State == "installed-unproven" })

	// The disk is copied while the agent runs, and started on another machine.
	b := newHost(w, "n2", keystore.PKCS12)
	must(t, os.CopyFS(b.conf.StateDir, os.DirFS(a.conf.StateDir)))
	b.start()
	w.await("the controllers notice", func() bool { return a.view().State == fleetdb.Suspended })
	w.await("both know", func() bool {
		return a.status().Suspended != "" && b.status().Copied && b.status().Node == a.status().Node
	})
	if alarms, err := w.fleet.Alarms(t.Context(), 10); err != nil || len(alarms) != 1 || alarms[0].Kind != "copied-state" ||
		alarms[0].Resource != a.view().Name {
		t.Errorf("alarms: %+v %v", alarms, err)
	}
	generation, err := w.fleet.RequestRenewal(t.Context(), a.view().Name, "", "while suspended", ann)
	must(t, err)
	before := a.leaf()
	must(t, b.end())

	// One command on the copy, one for the original.
	conf := b.file()
	if out, errs, exit := run(t, bin, "seal-image", "--config", conf); exit != 3 || !strings.Contains(errs, "--yes") {
		t.Errorf("seal-image without a word: %d %s %s", exit, out, errs)
	}
	if out, errs, exit := run(t, bin, "seal-image", "--yes", "--config", conf); exit != 0 {
		t.Fatalf("seal-image: %d %s %s", exit, out, errs)
	}
	if entries, _ := os.ReadDir(b.conf.StateDir); len(entries) != 0 {
		t.Errorf("a sealed image keeps %v", entries)
	}
	if !a.leaf().Equal(before) {
		t.Error("a suspended agent has changed its store")
	}
	must(t, w.fleet.Resume(t.Context(), a.view().Name, "the copy is sealed", ann))
	a.await("the original works again", func(s registry.Store) bool { return s.Installed >= generation })
	b.start()
	w.await("the copy is a node of its own", func() bool { return b.view().Incarnation == 1 && b.view().State == fleetdb.Active })
	if a.view().State != fleetdb.Active || a.view().Incarnation != 1 {
		t.Errorf("the original is %s, incarnation %d", a.view().State, a.view().Incarnation)
	}
}

func TestEnsureStopsCassandraOnlyForATornStoreOfOurs(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	bin := program(t)
	h := newHost(w, "n1", keystore.PKCS12)
	conf := h.file()
	ensure := func(what string, want int, word string) {
		t.Helper()
		out, errs, exit := run(t, bin, "ensure", "--before-start", "--config", conf)
		if exit != want || !strings.Contains(out, word) {
			t.Errorf("%s: exit %d\n%s%s", what, exit, out, errs)
		}
	}
	ensure("no stores yet", 0, "store-absent")
	h.start()
	h.await("installed", func(s registry.Store) bool { return s.State == "installed-unproven" })
	w.await("the status knows what is wanted", func() bool { return len(h.status().Wanted) > 0 })
	ensure("installed by CSM, agent running", 0, "")
	must(t, h.end())
	w.stop()
	ensure("neither agent nor controller", 0, "")

	keep, err := os.ReadFile(h.cass.Store.TruststorePath)
	must(t, err)
	stranger := cassandratest.NewCA(t, "stranger")
	ts, err := keystore.EncodeTrustStore(keystore.PKCS12, []*x509.Certificate{stranger.Root}, h.cass.Store.TruststorePassword)
	must(t, err)
	must(t, os.WriteFile(h.cass.Store.TruststorePath, ts, 0o600))
	ensure("a truststore of another owner", 0, "trust-behind")
	must(t, os.WriteFile(h.cass.Store.TruststorePath, keep, 0o600))
	ks, err := os.ReadFile(h.cass.Store.KeystorePath)
	must(t, err)
	must(t, os.WriteFile(h.cass.Store.KeystorePath, ks[:200], 0o600))
	ensure("a keystore that was cut, and can be restored", 0, "")
	copies, err := filepath.Glob(filepath.Join(h.conf.StateDir, "*", "install", "*", "generations"))
	must(t, err)
	if len(copies) == 0 {
		t.Fatal("the agent keeps no copies")
	}
	for _, dir := range copies {
		must(t, os.RemoveAll(dir))
	}
	ensure("a keystore that was cut, and cannot be restored", 3, "store-torn")

	expired := stranger.Leaf(func(c *x509.Certificate) {
		c.NotBefore, c.NotAfter = time.Now().Add(-48*time.Hour), time.Now().Add(-time.Hour)
	})
	cassandratest.Write(t, h.cass.Store, expired, stranger.Root)
	ensure("expired", 0, "expired")
	if out, errs, exit := run(t, bin, "ensure", "--before-start", "--config", "/nowhere/agent.yaml"); exit != 0 ||
		!strings.Contains(out, "not checked") {
		t.Errorf("without a configuration: %d %s%s", exit, out, errs)
	}
	if _, errs, exit := run(t, bin, "ensure", "--config", "/nowhere/agent.yaml"); exit != 2 {
		t.Errorf("without a configuration, asked by a person: %d %s", exit, errs)
	}
}

// Puppet restores its own truststore on every run.
func TestOurAnchorTakenOutTwiceWithinADayIsContested(t *testing.T) {
	t.Parallel()
	ca := cassandratest.NewCA(t, "old")
	w, hosts := onboarded(t, ca, "p1", "p2")
	h := hosts[0]
	theirs, err := os.ReadFile(h.cass.Store.TruststorePath)
	must(t, err)
	must(t, w.fleet.Onboard(t.Context(), cluster, "trust first", ann))
	for _, h := range hosts {
		h.await("trust first", func(s registry.Store) bool { return s.Installed > 0 && s.Proven == s.Leaf })
	}
	moves := func() int {
		all, _, err := w.fleet.ListMoves(t.Context(), cluster+"/nodes/p1", registry.Page{})
		must(t, err)
		return len(all)
	}
	once := moves()
	must(t, os.WriteFile(h.cass.Store.TruststorePath, theirs, 0o600))
	w.await("put in once more, by a move of its own", func() bool { return moves() > once && len(trusts(t, h)) == 2 })
	h.await("proved", func(s registry.Store) bool { return s.Installed > 0 && s.Proven == s.Leaf })
	must(t, os.WriteFile(h.cass.Store.TruststorePath, theirs, 0o600))
	h.await("contested", func(s registry.Store) bool { return s.State == "contested" })
	w.await("the agent says so", func() bool { return h.next().Reason == "store-contested" })
	if got := trusts(t, h); len(got) != 1 {
		t.Errorf("a contested store was written: %d anchors", len(got))
	}
	if v := h.view(); !strings.Contains(v.Why, "contested") && !strings.Contains(v.Why, "another tool") {
		t.Errorf("the controllers say %q", v.Why)
	}
	// The tool is stopped, and an operator says so.
	must(t, h.end())
	if out, errs, exit := run(t, program(t), "release", "--config", h.file()); exit != 0 {
		t.Fatalf("release: %d %s %s", exit, out, errs)
	}
	h.start()
	h.await("trusted again", func(s registry.Store) bool { return s.State == "foreign" && s.Installed > 0 && s.Proven == s.Leaf })
	w.await("in the files", func() bool { return len(trusts(t, h)) == 2 })
}

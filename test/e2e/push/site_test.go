//go:build linux && components

// Package push_test manages a real ring through real sshd and sudo. Each node is in a network namespace of its own.
package push_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push/pushapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/netlab"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/sshd"
)

const (
	prod     = "/v1/tenants/default/clusters/prod"
	patience = 4 * time.Minute
	// oddName would run a command or split into words if a shell read it as code.
	oddName = `it's a "folder", $(false); #1`
)

// site is a control plane in host 1 of a lab, a jump host, and a ring of two nodes that have only sshd.
type site struct {
	*testing.T
	dir, bin string
	lab      *netlab.Lab
	plane    *controllers.Plane
	ring     *ring.Ring
	jump     *sshd.Server
	servers  []*sshd.Server
	uploads  string
}

func newSite(t *testing.T, regions ...string) *site {
	s := &site{T: t, bin: programs.Dir(t)}
	var err error
	s.dir, err = os.MkdirTemp("", "csm-e2e-push-")
	s.must(err)
	t.Cleanup(func() { os.RemoveAll(s.dir) })
	s.uploads = filepath.Join(s.dir, oddName)
	s.must(errors.Join(os.Chmod(s.dir, 0o755), os.Mkdir(s.uploads, 0o755), os.Chmod(s.uploads, os.ModeSticky|0o777)))
	s.lab, err = netlab.New(append(append([]string{}, regions...), "hosts", "hosts", "hosts")...)
	s.must(err)
	t.Cleanup(s.lab.Close)
	var all []*sshd.Server
	for i, host := range s.lab.Hosts("hosts") {
		server, err := sshd.Start(t.Context(), host, filepath.Join(s.dir, fmt.Sprint("sshd", i)))
		s.must(err)
		t.Cleanup(server.Stop)
		all = append(all, server)
	}
	s.jump, s.servers = all[0], all[1:]
	s.writeRing()
	s.plane, err = controllers.Start(t.Context(), controllers.Options{Dir: filepath.Join(s.dir, "controllers"), Bin: s.bin, Root: "lab",
		Regions: regions, From: s.lab.Host(1), Place: s.lab.Host,
		Extra: fmt.Sprintf("push: {allow: [%s, %s, %s]}\n", all[0].Host.Address, all[1].Host.Address, all[2].Host.Address)})
	if s.plane != nil {
		t.Cleanup(s.plane.Stop)
	}
	s.must(err)
	var urls []string
	for _, c := range s.plane.Controllers {
		urls = append(urls, "https://"+c.Address(9640))
	}
	s.csm("context", "set", "push", "--server", strings.Join(urls, ","), "--ca-pin", s.plane.API.Pin, "--cert", s.plane.AdminFile,
		"--key", s.plane.AdminFile, "--cluster", "prod")
	s.csm("cluster", "create", "prod", "--ca", "root", "--cassandra-name", s.ring.Cluster, "--region", regions[0])
	return s
}

// writeRing prepares nodes that run as the user cassandra. That user may not be able to read the checkout, so the jars are copied.
func (s *site) writeRing() {
	say := func(text string) { s.Log(text) }
	dist, err := ring.Prepare(s.Context(), "../../../build/cassandra/"+ring.Version, false, say)
	s.must(err)
	jars := filepath.Join(s.dir, "cassandra")
	s.run("cp", "-RpH", dist.Dir, jars)
	s.run("chmod", "-R", "a+rX", jars)
	dist, err = ring.Fetch(s.Context(), dist.Tools, jars, say)
	s.must(err)
	s.ring, err = ring.New(dist, ring.Options{Dir: filepath.Join(s.dir, "ring"), Cluster: "pushed",
		Addresses: []netip.Addr{s.servers[0].Host.Address, s.servers[1].Host.Address}})
	s.must(err)
	s.Cleanup(s.ring.Kill)
	uid := fmt.Sprint(sshd.CassandraUID)
	s.run("chown", "-R", uid+":"+uid, s.ring.Dir)
	for i, n := range s.ring.Nodes {
		n.Enter = append(s.servers[i].Host.Enter(), "setpriv", "--reuid", uid, "--regid", uid, "--clear-groups", "--pdeathsig", "keep")
		n.JVM = append(n.JVM, ring.ShortDelay)
	}
}

func (s *site) must(err error) {
	s.Helper()
	if err == nil {
		return
	}
	for i, server := range s.servers {
		s.Logf("-- sshd of n%d\n%s\n-- its agent\n%s", i+1, server.Log(),
			process.Tail(filepath.Join(server.Home(), oddName, "agent.state/cassandra/push.log"), 25))
	}
	if s.plane != nil {
		s.Log(s.plane.Tails(6))
	}
	s.Fatal(err)
}

// step runs one part of the story, which ends with the first part that fails.
func (s *site) step(name string, part func(*site)) {
	if !s.Run(name, func(t *testing.T) {
		c := *s
		c.T = t
		part(&c)
	}) {
		s.FailNow()
	}
}

func (s *site) run(words ...string) string {
	s.Helper()
	out, err := exec.Command(words[0], words[1:]...).CombinedOutput()
	if err != nil {
		s.must(fmt.Errorf("%q: %w\n%s", words, err, out))
	}
	return string(out)
}

// exits runs csm beside the first controller, checks its exit code, and returns what it printed.
func (s *site) exits(code int, args ...string) string {
	s.Helper()
	words := append(append(s.lab.Host(1).Enter(), filepath.Join(s.bin, "csm"), "--timeout", patience.String()), args...)
	c := exec.Command(words[0], words[1:]...)
	c.Env = append(os.Environ(), "HOME="+s.dir)
	out, _ := c.CombinedOutput()
	if c.ProcessState.ExitCode() != code {
		s.must(fmt.Errorf("csm %q ended with %d, want %d:\n%s", args, c.ProcessState.ExitCode(), code, out))
	}
	return string(out)
}

func (s *site) csm(args ...string) string {
	s.Helper()
	return s.exits(0, args...)
}

var planHash = regexp.MustCompile(`plan ([0-9a-f]{16})`)

// planned returns the hash of the plan that a command prints.
func (s *site) planned(args ...string) string {
	s.Helper()
	out := s.csm(args...)
	found := planHash.FindStringSubmatch(out)
	if found == nil {
		s.must(fmt.Errorf("no plan in:\n%s", out))
	}
	return found[1]
}

func (s *site) wantText(text string, parts ...string) {
	s.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			s.must(fmt.Errorf("no %q in:\n%s", part, text))
		}
	}
}

func (s *site) read(path string) string {
	text, err := os.ReadFile(path)
	s.must(err)
	return strings.TrimSpace(string(text))
}

func (s *site) setup(flags ...string) (v pushapi.PushSettings) {
	s.Helper()
	s.must(json.Unmarshal([]byte(s.csm(append([]string{"node", "push", "setup", "-o", "json"}, flags...)...)), &v))
	return v
}

// knownHosts writes the operator's ~/.ssh/known_hosts with hashed names, as Debian's ssh does.
func (s *site) knownHosts(lines ...string) {
	path := filepath.Join(s.dir, ".ssh", "known_hosts")
	s.must(errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o600)))
	s.run("ssh-keygen", "-H", "-f", path)
}

func (s *site) agentYAML(i int) string {
	return filepath.Join(s.servers[i].Home(), oddName, "agent.yaml")
}

func (s *site) add(i int, flags ...string) {
	s.Helper()
	n := s.ring.Nodes[i]
	s.csm(append([]string{"node", "push", "add", n.Name, n.Address.String(), "--cassandra", n.Config, "--agent-config", s.agentYAML(i)}, flags...)...)
}

// addWithKeys adds both nodes with the keys that their servers have now.
func (s *site) addWithKeys() {
	s.Helper()
	for i, server := range s.servers {
		s.knownHosts(server.Host.Address.String() + " " + s.read(server.HostKeyFile()))
		s.add(i)
	}
}

// grant lets the controllers in with the printed key and sudo rule.
func (s *site) grant(v pushapi.PushSettings) {
	for _, server := range s.servers {
		s.must(errors.Join(server.Authorize(v.PublicKey), server.Sudoers(v.SudoRule)))
	}
}

func (s *site) until(ask func() error) {
	s.Helper()
	s.must(controllers.Eventually(s.Context(), patience, ask))
}

func (s *site) untilNode(name, what string, want func(registry.Node) bool) (n registry.Node) {
	s.Helper()
	s.until(func() error {
		n = registry.Node{}
		if err := s.plane.API.Do(s.Context(), http.MethodGet, prod+"/nodes/"+name, nil, &n); err != nil || want(n) {
			return err
		}
		return fmt.Errorf("%s is not %s: %s\n%+v", name, what, n.Why, n.Stores)
	})
	return n
}

// provenLeaf waits until a node has the newest certificate, with a proof, and returns its SHA-256.
func (s *site) provenLeaf(name string) string {
	s.Helper()
	return s.untilNode(name, "proven", func(n registry.Node) bool {
		return len(n.Stores) == 1 && n.Stores[0].State == "proven" && n.Stores[0].Proven == n.Stores[0].Leaf &&
			n.Stores[0].Installed == n.Stores[0].Generation
	}).Stores[0].Leaf
}

func (s *site) lastMove(node string) registry.Move {
	s.Helper()
	var page struct{ Items []registry.Move }
	s.must(s.plane.API.Do(s.Context(), http.MethodGet, prod+"/nodes/"+node+"/moves", nil, &page))
	return page.Items[0]
}

// untilGone waits until no process and no program of CSM is left on the hosts.
func (s *site) untilGone() {
	s.Helper()
	s.until(func() error {
		for _, server := range s.servers {
			if running := server.Processes(); len(running) > 0 {
				return fmt.Errorf("still running: %v", running)
			}
		}
		if left, err := os.ReadDir(s.uploads); err != nil || len(left) > 0 {
			return fmt.Errorf("left in the upload folder: %v (%v)", left, err)
		}
		return nil
	})
}

// startRing starts Cassandra with the stores of the first push, and has the nodes prove each other.
func (s *site) startRing() {
	s.must(s.ring.Start(s.Context()))
	s.csm("node", "push", "run", "--wait")
	s.provenLeaf("n1")
	s.provenLeaf("n2")
}

// hookReload gives n1 a reload command, as an operator can in agent.yaml. It runs the shell script of nextReload first.
func (s *site) hookReload() {
	n := s.ring.Nodes[0]
	hook := filepath.Join(s.dir, "reload")
	s.must(os.WriteFile(hook, fmt.Appendf(nil, `#!/bin/sh
cd %s; if mv next-reload this-reload 2>/dev/null; then . ./this-reload; fi
exec %s reloadssl
`, s.servers[0].Home(), n.Nodetool), 0o755))
	config := regexp.MustCompile(`(?m)^( *)- config:.*$`).ReplaceAllString(s.read(s.agentYAML(0)),
		fmt.Sprintf("$0\n${1}  reload: {command: [%s], timeout: 3m, ring: [%s, status], netstats: [%[2]s, netstats]}", hook, n.Nodetool))
	s.must(os.WriteFile(s.agentYAML(0), []byte(config+"\n"), 0o644))
}

func (s *site) nextReload(script string) {
	s.must(os.WriteFile(filepath.Join(s.servers[0].Home(), "next-reload"), []byte(script+"\n"), 0o644))
}

// renewAndInterrupt renews n1, and calls interrupt between the writing of its keystore and the reload.
func (s *site) renewAndInterrupt(interrupt func()) {
	paused := filepath.Join(s.servers[0].Home(), "paused")
	s.nextReload("touch paused; while [ -e paused ]; do sleep 0.1; done")
	s.csm("node", "renew", "n1")
	s.until(func() error {
		_, err := os.Stat(paused)
		return err
	})
	interrupt()
	s.must(os.Remove(paused))
}

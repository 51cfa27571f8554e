//go:build linux && components

// Package recipes_test follows docs/reference/stores.md, docs/guides/authenticators.md and the remedies of findings on
// a real Cassandra, with a real controller and real agents. It takes minutes, so it runs only with CSM_TEST_FULL=1.
package recipes_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// patience bounds a wait that fails.
const patience = 90 * time.Second

// harness is a ring that has not started yet, and a controller with the cluster prod.
type harness struct {
	t        *testing.T
	bin, dir string
	plane    *controllers.Plane
	ring     *ring.Ring
	agents   map[*ring.Node]*controllers.Agent
}

func newHarness(t *testing.T, formats ...string) *harness {
	tier.Full(t) // restarts a real Cassandra several times
	h := &harness{t: t, bin: programs.Dir(t), dir: t.TempDir(), agents: map[*ring.Node]*controllers.Agent{}}
	dist, err := ring.Prepare(t.Context(), "../../../build/cassandra/"+ring.Version, false, func(s string) { t.Log(s) })
	h.must(err)
	hosts, err := process.Claim(120, len(formats), ring.StoragePort, ring.NativePort, 9640, 9641, 9642, 9643, 9644)
	h.must(err)
	t.Cleanup(hosts.Release)
	var addresses []netip.Addr
	for n := range formats {
		addresses = append(addresses, hosts.Host(n+1))
	}
	h.ring, err = ring.New(dist, ring.Options{Dir: filepath.Join(h.dir, "ring"), Cluster: "recipes", Addresses: addresses,
		Formats: formats, Passwords: true})
	h.must(err)
	t.Cleanup(h.ring.Kill)
	h.plane, err = controllers.Start(t.Context(),
		controllers.Options{Dir: h.dir, Bin: h.bin, Host: hosts.Host, Regions: []string{"eu"}, Root: "lab"})
	if h.plane != nil {
		t.Cleanup(h.plane.Stop)
	}
	h.must(err)
	h.csm("context", "set", "recipes", "--server", "https://"+h.plane.Controllers[0].Address(9640), "--ca-pin", h.plane.API.Pin,
		"--cert", h.plane.AdminFile, "--key", h.plane.AdminFile)
	h.csm("cluster", "create", "prod", "--ca", "root", "--cassandra-name", h.ring.Cluster)
	return h
}

func (h *harness) must(err error) {
	h.t.Helper()
	if err == nil {
		return
	}
	for n, a := range h.agents {
		h.t.Logf("-- agent of %s\n%s\n-- Cassandra\n%s", n.Name, process.Tail(a.Log(), 12), strings.Join(n.Errors(0), "\n"))
	}
	h.t.Fatal(err)
}

func (h *harness) eventually(ask func() error) {
	h.t.Helper()
	h.must(controllers.Eventually(h.t.Context(), patience, ask))
}

// try runs a program in the work folder and returns its stdout.
func (h *harness) try(program string, args ...string) (string, error) {
	c := exec.CommandContext(h.t.Context(), program, args...)
	var out, said bytes.Buffer
	c.Dir, c.Env, c.Stdout, c.Stderr = h.dir, append(os.Environ(), "HOME="+h.dir), &out, &said
	if err := c.Run(); err != nil {
		return out.String(), fmt.Errorf("%s %s: %w: %s%s", filepath.Base(program), strings.Join(args, " "), err, &out, &said)
	}
	return out.String(), nil
}

func (h *harness) run(program string, args ...string) string {
	h.t.Helper()
	out, err := h.try(program, args...)
	h.must(err)
	return out
}

func (h *harness) csm(args ...string) string {
	h.t.Helper()
	return h.run(filepath.Join(h.bin, "csm"), args...)
}

func (h *harness) agent(n *ring.Node, args ...string) string {
	h.t.Helper()
	return h.run(filepath.Join(h.bin, "csm-agent"), append(args, "--config", h.agents[n].Config)...)
}

// join starts the agent of a node in mode manage.
func (h *harness) join(n *ring.Node) {
	h.t.Helper()
	a := controllers.NewAgent(filepath.Join(h.dir, "agents", n.Name), h.bin, n)
	a.Plain = true
	h.must(a.Write(h.plane.Fleet("prod"), "manage"))
	var join struct{ Token string }
	out := h.csm("cluster", "join-command", "prod/"+n.Name, "--ip", n.Address.String(), "--ip", "127.0.0.1", "-o", "json")
	h.must(json.Unmarshal([]byte(out), &join))
	h.must(os.WriteFile(a.Token, []byte(join.Token), 0o600))
	h.must(a.Start())
	h.t.Cleanup(a.Process.Kill)
	h.agents[n] = a
}

// until returns the node as the controller knows it, once it is as wanted.
func (h *harness) until(n *ring.Node, what string, want func(registry.Node) bool) (v registry.Node) {
	h.t.Helper()
	h.eventually(func() error {
		v = registry.Node{}
		err := h.plane.API.Do(h.t.Context(), http.MethodGet, "/v1/tenants/default/clusters/prod/nodes/"+n.Name, nil, &v)
		if err == nil && !want(v) {
			b, _ := json.Marshal(v)
			err = fmt.Errorf("%s: waiting for %s: %s", n.Name, what, b)
		}
		return err
	})
	h.t.Logf("%s %s: %s", time.Now().Format(time.TimeOnly), n.Name, what)
	return v
}

func proven(v registry.Node) bool {
	return len(v.Stores) == 1 && v.Stores[0].State == "proven" && v.Stores[0].Proven == v.Stores[0].Leaf
}

// finds waits for a finding and returns it.
func (h *harness) finds(n *ring.Node, code string) registry.Finding {
	h.t.Helper()
	v := h.until(n, "the finding "+code, func(v registry.Node) bool { return findingIndex(v, code) >= 0 })
	return v.Instance.Findings[findingIndex(v, code)]
}

func (h *harness) findsNo(n *ring.Node, code string) {
	h.t.Helper()
	h.until(n, "the end of "+code, func(v registry.Node) bool { return findingIndex(v, code) < 0 })
}

func findingIndex(v registry.Node, code string) int {
	return slices.IndexFunc(v.Instance.Findings, func(f registry.Finding) bool { return f.Code == code })
}

// renew has the node's certificate replaced and proved.
func (h *harness) renew(n *ring.Node) {
	h.t.Helper()
	before := h.until(n, "a proven store", proven).Stores[0].Leaf
	h.csm("node", "renew", "prod/"+n.Name)
	h.until(n, "a renewal", func(v registry.Node) bool { return proven(v) && v.Stores[0].Leaf != before })
}

func (h *harness) start(n *ring.Node) {
	h.t.Helper()
	h.must(n.Start())
	h.must(n.WaitReady(h.t.Context()))
}

// editYAML replaces a text that must be in the node's cassandra.yaml.
func (h *harness) editYAML(n *ring.Node, old, new string) {
	h.t.Helper()
	text, err := os.ReadFile(n.Config)
	h.must(err)
	if !bytes.Contains(text, []byte(old)) {
		h.t.Fatalf("%s has no %q", n.Config, old)
	}
	h.must(os.WriteFile(n.Config+".new", bytes.ReplaceAll(text, []byte(old), []byte(new)), 0o640))
	h.must(os.Rename(n.Config+".new", n.Config))
}

// documented returns what a pattern matches in a page of docs; its last group if it has one.
func (h *harness) documented(page, pattern string) (out []string) {
	h.t.Helper()
	text, err := os.ReadFile("../../../docs/" + page)
	h.must(err)
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
		out = append(out, m[len(m)-1])
	}
	if len(out) == 0 {
		h.t.Fatalf("docs/%s has nothing like %s", page, pattern)
	}
	return out
}

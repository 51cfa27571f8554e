//go:build linux && components

package securing_test

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// The package brings its own cassandra.yaml, and the node boots while its agent and the controllers are down.
func TestAnUpgradeOfCassandraKeepsTheProtections(t *testing.T) {
	old := ring.Releases[slices.IndexFunc(ring.Releases, func(r ring.Release) bool { return r.Version == "4.1.10" })]
	s := start(t, plainring.Options{Nodes: 1, Release: old,
		Local: "manage_yaml: true\n    repair_yaml: true\n    hooks: {restart: restart-cassandra}"})
	passwords, client := s.secured("--app", "shop"), s.clientTLS()
	node, agent, controller := s.Ring.Nodes[0], s.Agents[0], s.Plane.Controllers[0]

	next, err := ring.Prepare(s.ctx, s.Cache, false, s.Say)
	s.must(err)
	_, err = node.RunNodetool(s.ctx, "drain")
	s.must(err)
	node.Kill()
	agent.Process.Kill()
	controller.Kill()
	s.must(s.Ring.Upgrade(node, next))

	out, err := exec.CommandContext(s.ctx, filepath.Join(s.Bin, "csm-agent"), "ensure", "--before-start", "--config", agent.Config).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "repaired") {
		t.Fatalf("ensure --before-start: got %s (%v), want a repair", out, err)
	}
	s.must(s.Restart(s.ctx, node))
	s.must(plainring.Connects(s.Login(client, "shop", passwords["shop"])))
	if plainring.Connects(s.Driver(client)) == nil {
		t.Error("got a session without a login, want a refusal")
	}

	s.must(controller.Start())
	s.must(agent.Start())
	s.must(controllers.Eventually(s.ctx, 2*time.Minute, func() error {
		_, err := s.CSM(s.ctx, "protection", "prove")
		return err
	}))
	if got, _ := s.CSM(s.ctx, "node", "get", "n1"); !strings.Contains(got, ring.Version) || !strings.Contains(got, "has repaired it") {
		t.Errorf("got %s, want Cassandra %s and a notice of the repair", got, ring.Version)
	}
}

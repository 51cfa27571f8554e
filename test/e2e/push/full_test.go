//go:build linux && components

package push_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/test/harness/sshd"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestPushedNodesTakePartInRolloutsAndRotationsAndSurviveCuts(t *testing.T) {
	s := pushedSite(t, "eu-west")
	s.startRing()
	s.hookReload()
	s.step("the connection is cut in an install", cutInInstall)
	s.step("a rollout", rollout)
	s.step("a rotation", rotation)
}

// This test starts no Cassandra.
func TestPushesRecoverFromLostConnectionsLeadersAndState(t *testing.T) {
	s := pushedSite(t, "eu-west", "us-east", "ap-south")
	s.csm("node", "push", "run", "--stay", "1h", "--wait")
	s.step("sshd is killed", func(s *site) { s.reconnects(s.servers[0].Cut) })
	s.step("the network goes silent", silentNetwork)
	s.step("the leader is killed", killedLeader)
	s.csm("node", "push", "run", "--wait")
	s.untilGone()
	s.step("a rollout starts the agents, and its end stops them", waitingRollout)
	s.step("a host that lost its state joins again", lostState)
}

// pushedSite returns a site whose nodes have their first stores.
func pushedSite(t *testing.T, regions ...string) *site {
	tier.Full(t)
	s := newSite(t, regions...)
	s.grant(s.setup("--user", sshd.User, "--upload-dir", s.uploads))
	s.addWithKeys()
	s.csm("node", "push", "run", "--wait")
	return s
}

func rollout(s *site) {
	before := []string{s.provenLeaf("n1"), s.provenLeaf("n2")}
	s.untilGone()
	s.csm("rollout", "start", "--plan", s.planned("rollout", "plan", "--bake", "1s"), "--bake", "1s", "--reason", "test", "--wait")
	if s.provenLeaf("n1") == before[0] || s.provenLeaf("n2") == before[1] {
		s.Error("the rollout left a node out")
	}
	s.untilGone()
}

func rotation(s *site) {
	before := []string{s.provenLeaf("n1"), s.provenLeaf("n2")}
	s.csm("ca", "create", "next", "--region", "eu-west")
	s.csm("node", "push", "run", "--stay", "1h", "--wait")
	hash := s.planned("rotation", "plan", "--to", "next")
	s.csm("rotation", "start", "--to", "next", "--plan", hash, "--bake", "0s", "--reason", "test")
	s.csm("node", "push", "run") // from here on, only the rotation keeps the agents running
	s.csm("rotation", "status", "--wait")
	hash = s.planned("rotation", "retire", "--except", "links", "--dry-run")
	s.csm("rotation", "retire", "--except", "links", "--plan", hash, "--reason", "test", "--wait")
	if s.provenLeaf("n1") == before[0] || s.provenLeaf("n2") == before[1] {
		s.Error("the rotation left a node out")
	}
	s.untilGone()
}

func cutInInstall(s *site) {
	before := s.provenLeaf("n1")
	s.renewAndInterrupt(s.servers[0].Cut)
	if s.provenLeaf("n1") == before {
		s.Error("n1 still has its previous certificate")
	}
	s.untilGone()
}

// reconnects checks that n1 gets a new agent without an operator.
func (s *site) reconnects(interrupt func()) {
	before := s.untilNode("n1", "connected", func(n registry.Node) bool { return n.Agent.Connected })
	interrupt()
	s.untilNode("n1", "connected again", func(n registry.Node) bool {
		return n.Agent.Connected && n.Agent.Transition.After(before.Agent.Transition)
	})
}

func silentNetwork(s *site) {
	s.reconnects(func() {
		s.lab.Part(s.lab.Hosts("eu-west", "us-east", "ap-south"), s.lab.Hosts("hosts"))
		defer s.lab.Heal()
		s.until(func() error {
			if left, err := os.ReadDir(s.uploads); err != nil || len(left) > 0 {
				return fmt.Errorf("agents without a controller have not removed themselves: %v (%v)", left, err)
			}
			return nil
		})
	})
	s.untilNode("n2", "connected", func(n registry.Node) bool { return n.Agent.Connected })
}

func killedLeader(s *site) {
	leader, err := s.plane.Leader(s.Context())
	s.must(err)
	s.reconnects(leader.Kill)
}

// waitingRollout never moves a node, because no ring runs.
func waitingRollout(s *site) {
	s.csm("rollout", "start", "--plan", s.planned("rollout", "plan"), "--reason", "test")
	for _, node := range []string{"n1", "n2"} {
		s.untilNode(node, "connected", func(n registry.Node) bool { return n.Agent.Connected })
	}
	s.csm("rollout", "abort", "--plan", s.planned("rollout", "abort", "--reason", "test", "--dry-run"), "--reason", "test")
	s.untilGone()
}

func lostState(s *site) {
	s.must(os.RemoveAll(filepath.Dir(s.agentYAML(1))))
	s.wantText(s.exits(8, "node", "push", "run", "n2", "--wait"), "identity-lost", "--rejoin")
	s.add(1, "--rejoin")
	s.csm("node", "push", "run", "--wait")
	s.untilNode("n2", "in its second incarnation", func(n registry.Node) bool { return n.Incarnation == 2 })
}

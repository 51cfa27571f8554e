//go:build linux

package push_test

import (
	"os"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/test/harness/sshd"
)

func TestPushedNodesTakePartInRolloutsAndRotationsAndSurviveCuts(t *testing.T) {
	if os.Getenv("CSM_TEST_FULL") == "" {
		t.Skip("takes some minutes; runs with make test-full")
	}
	s := newSite(t, "eu-west", "us-east", "ap-south")
	s.grant(s.setup("--user", sshd.User, "--upload-dir", s.uploads))
	s.addWithKeys()
	s.csm("push", "run", "--wait")
	s.startRing()
	s.step("a rollout", rollout)
	s.step("a rotation", rotation)
	s.hookReload()
	s.step("sshd is killed in an install", func(s *site) { s.survives(s.servers[0].Cut) })
	s.step("the network goes silent in an install", silentNetwork)
	s.step("the leader is killed in an install", killedLeader)
	s.step("a host that lost its state joins again", lostState)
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
	hash := s.planned("rotation", "plan", "--to", "next")
	s.csm("rotation", "start", "--to", "next", "--plan", hash, "--bake", "0s", "--reason", "test", "--wait")
	hash = s.planned("rotation", "retire", "--except", "links", "--dry-run")
	s.csm("rotation", "retire", "--except", "links", "--plan", hash, "--reason", "test", "--wait")
	if s.provenLeaf("n1") == before[0] || s.provenLeaf("n2") == before[1] {
		s.Error("the rotation left a node out")
	}
	s.untilGone()
}

// survives checks that n1 gets its new certificate without an operator, although its install is interrupted.
func (s *site) survives(interrupt func()) {
	before := s.provenLeaf("n1")
	s.renewAndInterrupt(interrupt)
	if s.provenLeaf("n1") == before {
		s.Error("n1 still has its previous certificate")
	}
	s.untilGone()
}

func silentNetwork(s *site) {
	s.survives(func() {
		s.lab.Part(s.lab.Hosts("eu-west", "us-east", "ap-south"), s.lab.Hosts("hosts")[1:2])
		s.untilNode("n1", "disconnected", func(n fleet.Node) bool { return !n.Agent.Connected })
		s.lab.Heal()
	})
}

func killedLeader(s *site) {
	leader, err := s.plane.Leader(s.Context())
	s.must(err)
	s.survives(leader.Kill)
}

func lostState(s *site) {
	leaf := s.provenLeaf("n2")
	s.must(os.RemoveAll(s.servers[1].Home() + "/" + oddName))
	s.wantText(s.exits(8, "push", "run", "n2", "--wait"), "identity-lost", "--rejoin")
	s.add(1, "--rejoin")
	s.csm("push", "run", "--wait")
	s.csm("node", "renew", "n2", "--wait")
	if s.provenLeaf("n2") == leaf {
		s.Error("n2 was not renewed after it joined again")
	}
}

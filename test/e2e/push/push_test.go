//go:build linux && components

package push_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/test/harness/sshd"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestARingWithoutAgentsIsRenewedAndRolledBackOverSSH(t *testing.T) {
	tier.Full(t)
	s := newSite(t, "eu-west")
	s.step("a host that is not ready says what it lacks", faultsOfHosts)
	s.step("a jump host and an SSH CA lead to the first certificates", jumpHostAndCA)
	s.step("the nodes prove each other", (*site).startRing)
	s.step("a renewal starts a push by itself", renewal)
	s.step("a bad install is rolled back", rollback)
}

func faultsOfHosts(s *site) {
	fails := func(parts ...string) {
		s.Helper()
		s.wantText(s.exits(8, "node", "push", "run", "n1", "--wait"), parts...)
	}
	n1 := s.servers[0]
	settings := s.setup("--user", sshd.User, "--upload-dir", n1.NoExec)
	s.csm("node", "push", "add", "n1", n1.Host.Address.Next().String(), "--host-key", s.read(n1.HostKeyFile()))
	fails("host-not-allowed", "push.allow")

	s.addWithKeys()
	fails("ssh-login-refused", "authorized_keys")
	s.must(n1.Authorize(settings.PublicKey))
	fails("upload-dir-noexec", "--upload-dir")

	settings = s.setup("--upload-dir", s.uploads)
	s.must(n1.Sudoers(sshd.User + " ALL=(ALL) ALL"))
	fails("sudo-refused", "a password is required", settings.SudoRule)
	s.must(n1.Sudoers("Defaults requiretty\n" + settings.SudoRule))
	fails("sudo-refused", "Defaults:deploy !requiretty")
	s.grant(settings)

	s.must(n1.NewHostKey())
	fails("host-key-changed", "SHA256:")
	s.wantText(s.csm("audit", "search", "-o", "json"), "push.run", "host-key-changed")

	s.addWithKeys()
	s.wantText(s.exits(8, "node", "push", "install-agent", "n1", "--yes", "--wait"), "does not run systemd")
	s.untilGone()
}

func jumpHostAndCA(s *site) {
	ca, public := filepath.Join(s.dir, "ca"), filepath.Join(s.dir, "controller.pub")
	s.run("ssh-keygen", "-q", "-t", "ecdsa", "-N", "", "-f", ca)
	s.must(os.WriteFile(public, []byte(s.setup().PublicKey), 0o644))
	s.run("ssh-keygen", "-s", ca, "-I", "csm", "-n", sshd.User, "-V", "-1h:+1d", public)
	for _, server := range append([]*sshd.Server{s.jump}, s.servers...) {
		s.must(errors.Join(server.NewHostKey(), server.Authorize(""), server.TrustUserCA(s.read(ca+".pub"))))
		s.run("ssh-keygen", "-s", ca, "-I", "host", "-h", "-n", server.Host.Address.String(), server.HostKeyFile())
	}
	s.knownHosts("@cert-authority 10.* " + s.read(ca+".pub"))
	s.setup("--jump", s.jump.Host.Address.String(), "--certificate", filepath.Join(s.dir, "controller-cert.pub"))
	s.add(0)
	s.add(1)
	// From here on, no packet passes between the controller and a node.
	s.lab.Part(s.lab.Hosts("eu-west"), s.lab.Hosts("hosts")[1:])

	s.csm("node", "push", "run", "--wait")
	for _, n := range s.ring.Nodes {
		if owner := s.run("stat", "-c", "%u", n.Keystore); owner != fmt.Sprintln(sshd.CassandraUID) {
			s.Errorf("the keystore of %s belongs to %s", n.Name, owner)
		}
	}
	s.untilGone()
}

func renewal(s *site) {
	before := s.provenLeaf("n2")
	s.untilGone()
	s.csm("node", "renew", "n2", "--wait")
	if s.provenLeaf("n2") == before {
		s.Error("n2 still has its previous certificate")
	}
	if m := s.lastMove("n2"); !slices.ContainsFunc(m.Proofs, func(p registry.Proof) bool {
		return p.Prober == prod[len("/v1/"):]+"/nodes/n1" && p.Verdict == "accepted" && p.Served == m.After
	}) {
		s.Errorf("the pushed neighbour did not prove the renewal: %+v", m)
	}
	s.untilGone()
	s.wantText(s.csm("why", "n2"), "healthy")
}

func rollback(s *site) {
	keystore := s.ring.Nodes[0].Keystore
	before := s.read(keystore)
	s.hookReload()
	s.nextReload("truncate -s 100 " + keystore)
	s.csm("node", "renew", "n1")
	s.untilNode("n1", "rolled back", func(n registry.Node) bool { return n.Stores[0].State == "rolled-back" })
	if s.read(keystore) != before {
		s.Error("the rollback did not restore the keystore")
	}
}

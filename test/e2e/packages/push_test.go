//go:build linux && components

package packages_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestPushInstallsTheAgentUnderSystemd(t *testing.T) {
	tier.Full(t) // boots a container
	s := newSite(t)
	s.do("dpkg -i /packages/csm_*_$(dpkg --print-architecture).deb /packages/csm-controller_*_$(dpkg --print-architecture).deb")
	s.do("useradd --system --user-group --create-home --home-dir /var/lib/cassandra cassandra && useradd --create-home --password '*' deploy")
	s.withCassandra()
	s.do(`install -d -o cassandra -g cassandra /etc/cassandra/tls; install -d /usr/share/csm/agents
arch=$(dpkg --print-architecture); cp /packages/csm-agent_*_$arch.deb /usr/share/csm/agents/
dpkg-deb --fsys-tarfile /packages/csm-agent_*_$arch.deb | tar -xO ./usr/bin/csm-agent >/usr/share/csm/agents/csm-agent-linux-$arch
systemctl start ssh`)
	s.system()
	s.do("echo 'push: {allow: [127.0.0.1]}' >>/etc/csm/controller.yaml && systemctl restart csm-controller")
	s.until("csm status -o wide", has("healthy"))

	printed := s.do("csm node push setup --user deploy")
	var key, rules string
	for line := range strings.Lines(printed + "\n") {
		if strings.HasPrefix(line, "  ssh-") {
			key = line
		} else if strings.HasPrefix(line, "  deploy ALL=") {
			rules += line
		}
	}
	s.do("install -d /home/deploy/.ssh")
	s.write("/home/deploy/.ssh/authorized_keys", key, 0o644)
	s.write("/etc/sudoers.d/csm", rules, 0o440)
	s.do(`csm node push add n1 127.0.0.1 --host-key "$(cat /etc/ssh/ssh_host_ed25519_key.pub)" && csm node push run --wait`)
	pushed := s.store()

	s.do("csm node push install-agent --yes --wait")
	s.until("systemctl is-active csm-agent", is("active"))
	if left := s.do("csm node push list -o jsonl; find /tmp -maxdepth 1 -name 'csm-push-*'"); left != "" {
		t.Errorf("left after the installation: %s", left)
	}
	if got := s.store(); pushed.Leaf == "" || got.Leaf == "" {
		t.Fatalf("the store was %+v after the push, and is %+v now", pushed, got)
	}
	s.do("systemctl start cassandra")
	s.settle()
}

//go:build linux && components

package packages_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// TestWhatFollowsSetupUnderSystemd takes the choices that docs/start/setup.md only mentions, and then upgrades.
func TestWhatFollowsSetupUnderSystemd(t *testing.T) {
	tier.Full(t) // boots machines of its own as root
	build(t, "csm", "deb")
	debian(t)
	if !inOwnNetwork(t) {
		return
	}

	var hosts []site
	for n := 1; n <= 3; n++ {
		s := bootLikeRHEL(t, n, filepath.Join(source(t), "build/packages")+":/packages")
		s.do("hostname csm" + address(n)[8:] + " && chmod 751 /var/backups && dpkg -i /packages/*.deb && test $(stat -c %a /var/backups) = 751")
		hosts = append(hosts, s)
	}
	first, second := hosts[0], hosts[1]

	const create = "cd /root && csm-controller init --start --region eu-west --admin alice --seal systemd-credential"
	printed := first.do(create)
	join := regexp.MustCompile(`echo 'csmc_.*`).FindString(printed)

	// The second has a key file. Its join is interrupted, and continues with another token.
	first.do(approval.FindString(second.do(join + " --seal file --no-wait")))
	again, _, _ := strings.Cut(first.do("csm system join-command"), "# then here")
	second.do(again)

	first.do(approval.FindString(hosts[2].do(join + " --no-wait")))
	hosts[2].do(join)
	first.awaitVoters()

	first.do(create + " && test ! -e /var/lib/csm/kek/master.key && csm key recovery download --yes")
	second.do("test -s /var/lib/csm-seal/host.key && test ! -e /etc/csm/csm-host.cred")
	hosts[2].do(join)

	first.do("csm cluster create prod-eu --ca root")
	joinWithOneToken(hosts)
	first.checkUpgradeRestarts(regexp.MustCompile(`sha256:\w+`).FindString(printed))
	first.checkSandboxAdvice()
}

var approval = regexp.MustCompile(`csm system approve \S+ --fingerprint [0-9a-f]{64}`)

func (s site) awaitVoters() {
	s.t.Helper()
	s.until("csm system controllers -o json | grep -c '\"voter\": true'", is("3"))
}

func joinWithOneToken(hosts []site) {
	command := hosts[0].do("csm cluster join-command prod-eu --network 10.88.0.0/24 --uses 2 2>/dev/null")
	for i, s := range hosts {
		s.write("/etc/cassandra/cassandra.yaml", strings.ReplaceAll(cassandraYAML, "127.0.0.1", address(i+1)), 0o644)
		if i < 2 {
			s.do(command + "\n" + command + "\nsystemctl is-enabled csm-agent")
		} else if out, err := s.try(command); err == nil || !strings.Contains(out, "number of hosts") {
			s.t.Errorf("a third host: got %v, %s, want a refusal", err, out)
		}
	}
	hosts[0].t.Log(command, "\n", hosts[0].do("csm cluster join-tokens prod-eu && csm node get prod-eu/csm2 | grep "+address(2)))
}

// checkUpgradeRestarts starts a gateway as its guide says, and installs the packages again.
func (s site) checkUpgradeRestarts(pin string) {
	key := s.do(`{ csm gateway create prod-eu/main --host cql.example.com; csm user create gateway --no-password
csm access grant operator gateway -c prod-eu; } >/dev/null
csm user apikey create gateway --user gateway --permission gateway:serve 2>/dev/null`)
	s.write("/etc/csm/gateway/main.env", "GATEWAY=prod-eu/main\nCSM_SERVER="+address(1)+"\nCSM_CA_PIN="+pin+
		"\nCSM_API_KEY="+key[strings.LastIndex(key, "\n")+1:]+"\nOPTIONS=--metrics 127.0.0.1:9645\n", 0o600)
	s.do("systemctl enable --now csm-gateway@main")
	s.until("ss -ltnp | grep -c '\"csm\"'", is("3"))

	before := map[string]string{}
	for _, unit := range []string{"csm-controller", "csm-agent", "csm-gateway@main"} {
		before[unit] = s.pid(unit)
	}
	out := s.do("dpkg -i /packages/*.deb")
	for unit, old := range before {
		if got := s.pid(unit); got == old || got == "0" {
			s.t.Errorf("%s: got process %s, want a new one\n%s", unit, got, out)
		}
	}
}

// checkSandboxAdvice adds the lines that `config check` prints for the paths of the guides.
func (s site) checkSandboxAdvice() {
	advice := s.do(`install -d -o csm /mnt/csm /var/log/csm
printf 'backup: {to: "file:///mnt/csm"}\naudit_log: {to: /var/log/csm/audit.jsonl}\n' >>/etc/csm/controller.yaml
csm-controller config check`)
	s.t.Log(advice)

	lines := regexp.MustCompile(`\w+Paths=[\w/]+`).FindAllString(advice, -1)
	s.write("/etc/systemd/system/csm-controller.service.d/override.conf", "[Service]\n"+strings.Join(lines, "\n")+"\n", 0o644)
	s.do("systemctl daemon-reload && systemctl restart csm-controller && ! csm-controller config check 2>&1 | grep warning")
	s.until("csm backup create --wait; test -s /var/log/csm/audit.jsonl && ls /mnt/csm/*", has("\n/mnt/csm/"))
}

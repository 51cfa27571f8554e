//go:build linux && components

package packages_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// installer is a reader of docs/start/setup.md. Apart from the first command, the reader pastes only what was printed.
type installer struct {
	// share is the recovery share that init has shown.
	share string
	t     *testing.T
	// folder holds the programs if they are not in PATH.
	folder      string
	controllers []site
	node        site
	// regions are those of the second and third controller.
	regions []string
	// left are the commands of the page that have not been typed yet.
	left []string
}

func TestFiveCommandsWithPackagesUnderSystemd(t *testing.T) {
	tier.Full(t) // boots machines of its own as root
	build(t, "csm", "deb")
	debian(t)
	binds := append(cassandraBinds(t), filepath.Join(source(t), "build/packages")+":/packages")
	if !inOwnNetwork(t) {
		return
	}

	r := newInstaller(t, binds, "cd /packages && dpkg -i csm_*.deb csm-controller_*.deb", "dpkg -i /packages/csm-agent_*.deb")
	r.regions = []string{"default", "default"}
	r.follow()

	for _, s := range r.controllers {
		s.do("systemctl is-enabled csm-controller")
	}
	r.node.do("systemctl is-enabled csm-agent")
}

func TestFiveCommandsWithGoInstallInThreeRegions(t *testing.T) {
	tier.Full(t) // boots machines of its own as root
	programs := goInstall(t)
	debian(t)
	binds := append(cassandraBinds(t), programs+":/programs")
	if !inOwnNetwork(t) {
		return
	}

	const install = "chmod 700 /root && mkdir -p /root/go && cp -r /programs /root/go/bin"
	r := newInstaller(t, binds, install, install+" && useradd --system cassandra")
	r.folder, r.regions = "/root/go/bin/", []string{"us-east", "ap-south"}
	r.follow()
}

// goInstall runs the README's command, and returns the folder of the programs.
func goInstall(t *testing.T) string {
	folder := filepath.Join(source(t), "build/go-install")
	if os.Getenv(inNetwork) != "" {
		return folder
	}

	command := regexp.MustCompile(`(?m)^go install .*`).FindString(string(manual.Read(t, "../README.md")))
	c := exec.CommandContext(t.Context(), "sh", "-c", command)
	c.Dir, c.Env = source(t), append(os.Environ(), "GOBIN="+folder)
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return folder
}

func newInstaller(t *testing.T, binds []string, onController, onNode string) *installer {
	r := &installer{t: t}
	for line := range strings.Lines(manual.Read(t, "start/setup.md").Blocks("sh")[0].Text) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			r.left = append(r.left, line)
		}
	}
	if got := len(r.left); got != 5 {
		t.Fatalf("commands on the page: got %d, want 5", got)
	}

	install := func(number int, name, script string) site {
		s := bootLikeRHEL(t, number, binds...)
		s.do("hostname " + name + " && " + script)
		return s
	}
	r.node = install(11, "n1", onNode)
	r.node.withCassandra()
	r.node.write("/etc/cassandra/cassandra.yaml", plaintextYAML(address(11)), 0o644)
	r.node.do("systemctl start cassandra")

	for n := 1; n <= 3; n++ {
		r.controllers = append(r.controllers, install(n, fmt.Sprint("csm", n), onController))
	}
	return r
}

// next takes a command from the page, and requires that the printed one fits it.
func (r *installer) next(printed string) string {
	r.t.Helper()
	shown := r.left[0]
	r.left = r.left[1:]

	pattern := "(?s)^" + strings.ReplaceAll(regexp.QuoteMeta(shown), "…", ".*") + "$"
	if !regexp.MustCompile(pattern).MatchString(strings.ReplaceAll(printed, r.folder, "")) {
		r.t.Fatalf("the printed command: got %s, want %s", printed, shown)
	}
	return printed
}

func (r *installer) follow() {
	first := r.controllers[0].openConsole()
	first.paste(r.next(r.folder + r.left[0]))

	r.share = first.await(`^csm-recovery-1:\S+`)
	first.await(`Type the last 8 characters`)
	first.paste(r.share[len(r.share)-8:])
	first.await(`recovery share: +only you have it`)

	join := first.await(`^echo 'csmc_.*\n`)
	for i, s := range r.controllers[1:] {
		r.admit(first, s, strings.Replace(strings.TrimSpace(join), "--region default", "--region "+r.regions[i], 1))
	}

	first.await(`^browser: +https://`)
	joinNode, secure := first.await(`^\S*csm-agent join .*\n.*\nEOF`), first.await(`^(\S*csm cluster secure .*)\n`)
	r.joinNode(joinNode)

	second := r.controllers[0].openConsole()
	second.paste(r.next(secure))
	second.paste(second.await(`type "(\S+)" to go on:`))
	second.await(`prod-eu is secured`)
	second.succeeds()

	r.checkFitForProduction(second)
}

func (r *installer) admit(first *console, s site, join string) {
	c := s.openConsole()
	c.paste(r.next(join))
	key := c.await(`key of this controller: (\w{64})`)

	first.await(`paste the key`)
	first.paste(strings.Repeat("0", 64))
	first.await(`no waiting controller has this key`)

	first.paste(key)
	first.await(`has joined`)
}

func (r *installer) joinNode(join string) {
	r.node.until("ss -ltn", has(":9042"))
	c := r.node.openConsole()
	c.paste(r.next(join) + "\n") // people select the empty line too

	c.await(`Allow that on this host\? \[y/N\]`)
	c.paste("y")
	c.await(`next, where you run csm: csm cluster secure prod-eu`)
	c.await(`started csm-agent.service|the agent runs in this terminal`)
}

func (r *installer) checkFitForProduction(c *console) {
	csm := "unset CSM_CONFIG; " + r.folder + "csm "
	first := r.controllers[0]
	first.until(csm+`system controllers -o json | grep -c '"voter": true'`, is("3"))
	first.until(csm+"backup list", has(" ready "))
	first.do(csm + "user link alice")

	issuers := first.do(csm + `ca get root -o json | python3 -c 'import json, sys
print([i["region"] for i in json.load(sys.stdin)["issuers"] if i["kind"] == "issuing" and len(i["baseUrls"]) == 3])'`)
	for _, region := range append(r.regions, "default") {
		if !strings.Contains(issuers, "'"+region+"'") {
			r.t.Errorf("regions whose issuing CA names three controllers: got %s, want also %s", issuers, region)
		}
	}

	c.paste(r.folder + "csm doctor")
	c.await(`(?s)Production still lacks:.*no channel.*backups stay on`)
	c.succeeds()

	first.do("echo " + r.share + " | " + r.folder + "csm key recovery check -")
	r.checkHostKey()
}

// checkHostKey starts a copy of the data folder. With the package, systemd holds the key, and root can still plan a recovery.
func (r *installer) checkHostKey() {
	last := r.controllers[2]
	out, err := last.try("cp -a /var/lib/csm /root/stolen && chown -R root: /root/stolen && CSM_DATA_DIR=/root/stolen timeout 20 " +
		r.folder + "csm-controller run")
	if err == nil || !strings.Contains(out, "host key") {
		r.t.Errorf("a copy of the data folder: got %v, %s, want a refusal for lack of the host key", err, out)
	}
	if r.folder != "" {
		return
	}

	r.controllers[0].until("unset CSM_CONFIG; csm key kek list | grep -c systemd-credential", is("3"))
	last.do("test ! -e /var/lib/csm-seal/host.key && runuser -u csm -- csm-controller config check")
	for _, s := range r.controllers {
		s.do("systemctl stop csm-controller")
	}
	last.do("csm-controller recover --dry-run")
}

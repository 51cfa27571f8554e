//go:build linux

package packages_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

var update = flag.Bool("update", false, "write the real output into docs/start/setup.md")

// copied finds the words that the reader copies from an earlier output.
var copied = map[string]*regexp.Regexp{
	"csmc_…":                   regexp.MustCompile(`csmc_[\w-]+`),
	"--pin sha256:…":           regexp.MustCompile(`--pin sha256:\w+`),
	"--fingerprint …":          regexp.MustCompile(`--fingerprint [0-9a-f]{64}`),
	"csm-agent join --start …": regexp.MustCompile(`csm-agent join --start .*\n.*\nEOF`),
}

// elided matches tokens and hashes, of which the page shows only the prefix.
var elided = regexp.MustCompile(`(csm[ct]_)[\w-]+|[0-9a-f]{64}`)

// installer is a reader of docs/start/setup.md.
type installer struct {
	controllers  []site
	laptop, node site
	typed        manual.Shell
	joined       int // controllers that have run join
}

func TestSixCommandsUnderSystemd(t *testing.T) {
	tier.Full(t) // boots machines of its own as root
	build(t, "csm", "deb")
	debian(t)
	binds := append(cassandraBinds(t), filepath.Join(source(t), "build/packages")+":/packages")
	if !inOwnNetwork(t) {
		return
	}

	r := newInstaller(t, binds)
	page := manual.Read(t, "start/setup.md").Replay(func(e manual.Exchange) []string {
		out := r.enter(e.Command)
		r.copyFrom(out)

		lines, err := e.Excerpt(elided.ReplaceAllString(strings.ReplaceAll(out, "10.88.0.", "10.0.0."), "$1…"))
		if err != nil {
			t.Errorf("%v, but:\n%s", err, out)
		}
		return lines
	})

	for _, s := range r.controllers {
		s.do("systemctl is-enabled csm-controller")
	}
	r.node.do("systemctl is-enabled csm-agent")

	if *update {
		if err := os.WriteFile("../../../docs/start/setup.md", []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func newInstaller(t *testing.T, binds []string) *installer {
	install := func(number int, name, packages string) site {
		s := bootLikeRHEL(t, number, binds...)
		s.do("hostname " + name + " && cd /packages && dpkg -i " + packages)
		return s
	}

	r := &installer{typed: manual.Shell{Words: map[string]string{"10.0.0.": "10.88.0."}}}
	r.node = install(11, "n1", "csm-agent_*.deb")
	r.node.withCassandra()
	r.node.write("/etc/cassandra/cassandra.yaml", plaintextYAML(address(11)), 0o644)
	r.node.do("systemctl start cassandra")

	for n := 1; n <= 3; n++ {
		r.controllers = append(r.controllers, install(n, fmt.Sprint("csm", n), "csm_*.deb csm-controller_*.deb"))
	}
	r.laptop = install(100, "laptop", "csm_*.deb")
	return r
}

func (r *installer) copyFrom(out string) {
	for word, pattern := range copied {
		if found := pattern.FindString(out); found != "" {
			r.typed.Words[word] = found
		}
	}
	r.typed.Words["--ca-pin sha256:…"] = strings.Replace(r.typed.Words["--pin sha256:…"], "--pin", "--ca-pin", 1)
}

// enter types a command on the host that the prose names, and does what else the prose says.
func (r *installer) enter(command string) string {
	first, script := r.controllers[0], "cd /root && "+r.typed.Fill(command)
	onLaptop := "unset CSM_CONFIG; " + script

	switch {
	case strings.HasPrefix(command, "csm-controller init"):
		return first.do(script)

	case strings.Contains(command, "csm-controller join"):
		r.joined++
		r.controllers[r.joined].do("{ " + script + "; echo exit $?; } >/root/join.log 2>&1 &")
		return r.controllers[r.joined].until("cat /root/join.log", approval.MatchString)

	case strings.HasPrefix(command, "csm system approve"):
		defer r.controllers[r.joined].until("tail -n 1 /root/join.log", is("exit 0"))
		return first.do(script)

	case strings.HasPrefix(command, "csm context set"):
		first.awaitVoters()
		r.laptop.write("/root/admin.pem", first.do("cat /root/admin.pem && rm /root/admin.pem /root/csm-recovery.key")+"\n", 0o600)

	case strings.HasPrefix(command, "csm-agent join"):
		r.node.until("ss -ltn", has(":9042"))
		return r.node.do(script)

	case command == "csm status": // a new controller needs some seconds before it signs
		r.laptop.until(onLaptop, has("healthy"))

	case strings.HasPrefix(command, "csm node list"):
		r.laptop.until(onLaptop, has(" yes "))
	}
	return r.laptop.do(onLaptop)
}

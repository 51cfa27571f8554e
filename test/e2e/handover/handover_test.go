//go:build linux && components

package handover

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/shared/cassandra/jmx"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

func TestLastCertificatesOutliveTheControllers(t *testing.T) {
	s := start(t, "--add", "jmx-login", "--jmx-app", "monitor")
	s.run("bundle", "create", "shop", "--id", "by-hand", "--ttl", "30d", "--out", "by-hand.zip")
	s.run("api", "POST", "/v1/tenants/default/clusters/shop/database:createPersonalLogin", "-d", `{"duration":"8h"}`)
	s.run("app", "refresh", appFile, "--exec", "true", "--once", "--force") // it then lasts 30 days
	monitor, _, err := bundlefile.Unpack(s.read("shop-monitor.zip"))
	s.must(err)
	s.eventually(func() error { return s.logInToJMX(monitor) })

	refreshing, stopRefreshing := context.WithCancel(s.ctx)
	refresh := s.Command(refreshing, "app", "refresh", appFile, "--exec", "true")
	s.must(refresh.Start())
	load, err := plainring.StartLoad(s.ctx, s.driver(s.clientOf(appFile)))
	s.must(err)

	h := s.release()

	stopRefreshing()
	_ = refresh.Wait() // it was killed
	s.wantNoFailure(load)
	admin := s.asAdmin(s.clientOf(appFile))
	s.wantOnlyLastingRoles(admin, h)
	s.wantAllFilesNamed(h)
	s.wantAgentsToKeepJMXLogins(monitor)

	s.leave(h)
	s.restartLater(admin)
	s.must(s.writes(s.clientOf(appFile)))
	s.must(s.writes(s.clientOf("by-hand-last.zip")))
	s.must(s.logInToJMX(monitor))
	s.refuses("the bundle of 30 days", s.clientOf("by-hand.zip"))
}

func TestTheGuideMovesAReleasedRingToAnotherCA(t *testing.T) {
	s := start(t)
	old := s.clientOf(appFile)
	load, err := plainring.StartLoad(s.ctx, s.driver(old))
	s.must(err)

	h := s.release("--keep-certificates")
	if first := h.Expiries[0].NotAfter; time.Until(first) > later {
		t.Fatalf("got a node's certificate until %s, want the one of 90 days", first)
	}
	s.Plane.Stop() // the agents stay, and must leave the new files alone

	for _, ca := range []string{"cql", "internode"} {
		s.openssl("-subj", "/CN="+ca+" CA", "-keyout", ca+".key", "-out", ca+".crt")
	}
	next := old
	next.roots = slices.Concat(old.roots, s.read("cql.crt"))
	s.followStep("1. Trust the new CA", h)
	s.must(load.MoveTo(s.driver(next)))

	s.followStep("2. Replace the certificates", h)
	s.must(s.writes(next))
	s.issue("cql", "shop", "URI:spiffe://shop.example/app")
	next.chain, next.key = s.read("shop.crt"), s.read("shop.key")
	s.must(load.MoveTo(s.driver(next)))

	s.followStep("3. Remove CSM's CAs", h)
	old.roots, next.roots = next.roots, s.read("cql.crt")
	s.must(load.MoveTo(s.driver(next)))
	s.refuses("a certificate of CSM", old)
	s.wantNoFailure(load)

	s.leave(h)
	s.restartLater(s.asAdmin(next))
	s.must(s.writes(next))
}

func (s *system) wantNoFailure(load *plainring.Load) {
	s.t.Helper()
	tally := load.Stop()
	s.Say(fmt.Sprintf("%d queries, %d failed", tally.Sent, tally.Failed))
	if tally.Sent == 0 || tally.Failed > 0 {
		s.t.Errorf("got %+v, want queries without a failure", tally)
	}
}

func (s *system) wantOnlyLastingRoles(admin client, h handoverFile) {
	s.t.Helper()
	want := []string{"admin", "cassandra", "monitor", "shop"}
	for _, b := range h.Bundles {
		want = append(want, b.Role)
	}
	got := s.query(admin, `SELECT role FROM system_auth.roles`)

	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		s.t.Errorf("got the roles %v, want %v", got, want)
	}
}

// wantAllFilesNamed looks for CSM's files in the folders of the nodes' configuration and stores.
func (s *system) wantAllFilesNamed(h handoverFile) {
	s.t.Helper()
	named := map[string]bool{}
	for _, f := range h.Files {
		named[f.Path] = true
		s.Say(f.Purpose + " " + f.Path)
	}

	for _, n := range s.Ring.Nodes {
		for _, folder := range []string{n.Stores, filepath.Dir(n.Config)} {
			s.must(filepath.WalkDir(folder, func(path string, e fs.DirEntry, err error) error {
				if err != nil || e.IsDir() {
					return err
				}
				if isOurs := folder == n.Stores || strings.Contains(e.Name(), "csm"); isOurs && !named[path] {
					s.t.Errorf("the hand-over does not name %s", path)
				}
				return nil
			}))
		}
	}
}

// wantAgentsToKeepJMXLogins waits until each agent has asked for the logins again.
func (s *system) wantAgentsToKeepJMXLogins(bundle map[string][]byte) {
	s.t.Helper()
	for _, a := range s.Agents {
		s.eventually(func() error {
			log, err := os.ReadFile(a.Log())
			if err == nil && !regexp.MustCompile(`logins of JMX.*let go`).Match(log) {
				err = fmt.Errorf("the agent of %s has not asked for the logins of JMX", a.Node.Name)
			}
			return err
		})
	}
	s.must(s.logInToJMX(bundle))
}

func (s *system) logInToJMX(bundle map[string][]byte) error {
	var config struct{ JMXUsername, JMXPassword string }
	if err := json.Unmarshal(bundle["config.json"], &config); err != nil {
		return err
	}

	for _, n := range s.Ring.Nodes {
		conn, err := jmx.Dial(s.ctx, "127.0.0.1", uint16(n.JMX), &jmx.Login{User: config.JMXUsername, Password: config.JMXPassword})
		if err != nil {
			return err
		}
		conn.Close()
	}
	return nil
}

// openssl makes a key and a certificate for a year.
func (s *system) openssl(args ...string) {
	s.t.Helper()
	c := exec.CommandContext(s.ctx, "openssl", append(strings.Fields("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -days 365"), args...)...)
	c.Dir = s.Dir
	if out, err := c.CombinedOutput(); err != nil {
		s.t.Fatalf("openssl: %v: %s", err, out)
	}
}

func (s *system) issue(ca, name, altName string) {
	s.openssl("-CA", ca+".crt", "-CAkey", ca+".key", "-subj", "/CN="+name, "-keyout", name+".key", "-out", name+".crt",
		"-addext", "basicConstraints=CA:false", "-addext", "extendedKeyUsage=serverAuth,clientAuth", "-addext", "subjectAltName="+altName)
}

// followStep runs the commands under a heading of the guide, for each store that has ports.
func (s *system) followStep(heading string, h handoverFile) {
	s.t.Helper()
	script := manual.Read(s.t, "start/hand-over.md").Section(s.t, heading).Blocks("sh")[0].Text

	for _, store := range h.Expiries {
		if len(store.Ports) == 0 {
			continue
		}
		n := s.Ring.Nodes[slices.IndexFunc(s.Ring.Nodes, func(n *ring.Node) bool { return n.Name == filepath.Base(store.Node) })]
		ca, name := store.Ports[0], n.Name+"-"+store.Ports[0]
		s.issue(ca, name, h.altNames(store.Node))
		yaml, err := os.ReadFile(n.Config)
		s.must(err)

		c := exec.CommandContext(s.ctx, "sh", "-euc", script)
		c.Dir = s.Dir
		c.Env = append(os.Environ(), "PATH="+filepath.Dir(n.Nodetool)+":"+os.Getenv("PATH"), "KEYSTORE="+store.Keystore, "TRUSTSTORE="+store.Truststore,
			"CA="+ca+".crt", "KEY="+name+".key", "CHAIN="+name+".crt",
			"PASSWORD="+string(regexp.MustCompile(`(?m)^\s+keystore_password: "?([^"\s]+)`).FindSubmatch(yaml)[1]))
		if out, err := c.CombinedOutput(); err != nil {
			s.t.Fatalf("%s on %s: %v: %s", heading, name, err, out)
		}
	}
	s.Say(heading)
}

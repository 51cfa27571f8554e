//go:build linux && components

package released_test

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/fleetsim"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

const (
	root = "../../.."
	// patience bounds a wait that fails.
	patience = 2 * time.Minute
)

// today is the folder with the programs of this source.
func today(t *testing.T) string {
	t.Helper()
	return programs.Dir(t)
}

// building keeps two tests from building the release at once.
var building sync.Mutex

// old is the folder with the programs of the latest release.
func old(t *testing.T) string {
	t.Helper()
	building.Lock()
	defer building.Unlock()
	bin, err := released.Latest.Programs(t.Context(), root)
	if err != nil {
		t.Fatal(err)
	}
	return bin
}

// forEachRelease runs a test that needs only a whole system that a release stored.
func forEachRelease(t *testing.T, test func(*testing.T, released.Release)) {
	for _, release := range released.All {
		if release == release.Whole() {
			t.Run(release.Name(), func(t *testing.T) { test(t, release) })
		}
	}
}

// deployment is the system of the fixture in a folder of this test.
type deployment struct {
	*released.System
	t       *testing.T
	release released.Release
	// late is how far the clock of the programs is ahead.
	late time.Duration
}

func (e *deployment) now() time.Time { return time.Now().Add(e.late) }

func (e *deployment) must(err error) {
	e.t.Helper()
	if err != nil {
		e.t.Fatalf("%v\n%s", err, e.Tails(8))
	}
}

// unpack lays the fixture out for the controllers of folder bin; nothing runs yet. It waits until no other test uses
// it: its addresses are fixed.
func unpack(t *testing.T, release released.Release, bin string) *deployment {
	t.Helper()
	var s *released.System
	var err error
	if release == release.Whole() {
		s, err = released.New(t.Context(), t.TempDir(), bin, nil)
	} else {
		s, err = released.NewSingle(t.Context(), t.TempDir(), bin)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	if err := released.Unpack(filepath.Join("testdata", release.Name()+".tar.gz"), s.Dir); err != nil {
		t.Fatal(err)
	}
	return &deployment{System: s, t: t, release: release}
}

// start starts the controllers and gives the administrator a new certificate, as after every long absence.
func (e *deployment) start() {
	e.t.Helper()
	for _, c := range e.Controllers {
		e.must(c.Start())
	}
	e.login()
	e.must(e.Ready(e.t.Context()))
}

// login makes a certificate at the socket of a controller's host, in the place of the one that has ended.
func (e *deployment) login() {
	e.t.Helper()
	renewed := filepath.Join(e.t.TempDir(), "admin.pem")
	e.must(controllers.Eventually(e.t.Context(), patience, func() error { return e.Controllers[0].Admin(e.t.Context(), "admin", renewed) }))
	e.must(os.Rename(renewed, e.AdminFile))
	e.must(e.LoginAt(e.AdminFile, e.now))
}

// issuers returns each authority a new issuing CA, signed by the root key of the release: those of the fixture end
// three years after it was made.
func (e *deployment) issuers() {
	e.t.Helper()
	for _, authority := range []string{"root", "next"} {
		e.csm("ca", "create-issuer", authority, "--region", "eu-west")
	}
}

// signs lets a controller issue a certificate of an authority, and revoke it.
func (e *deployment) signs(c *controllers.Controller, authority string) {
	e.t.Helper()
	csr, err := released.Request("today.example")
	e.must(err)
	var made struct{ Name, State string }
	e.must(e.API.On(e.t.Context(), c.Address(9640), http.MethodPost, "/v1/tenants/default/certificates:issue",
		map[string]string{"authority": authority, "csr": csr}, &made))
	e.must(e.API.On(e.t.Context(), c.Address(9640), http.MethodPost, "/v1/"+made.Name+":revoke",
		map[string]string{"reason": "superseded"}, nil))
	e.must(e.API.On(e.t.Context(), c.Address(9640), http.MethodGet, "/v1/"+made.Name+"?consistency=linearizable", nil, &made))
	if made.State != "revoked" {
		e.t.Errorf("%s is %s after it was revoked", made.Name, made.State)
	}
}

// consistent wants the same checksum of every controller.
func (e *deployment) consistent() {
	e.t.Helper()
	var sums struct {
		Consistent  bool
		Controllers []struct{ Controller, SHA256 string }
	}
	e.must(e.API.Do(e.t.Context(), http.MethodPost, "/v1/system:verify", struct{}{}, &sums))
	if !sums.Consistent || len(sums.Controllers) != len(e.Controllers) {
		e.t.Fatalf("the controllers do not hold the same state: %+v", sums)
	}
}

// csm runs the command line of the folder that e.CSM names.
func (e *deployment) csm(args ...string) string {
	e.t.Helper()
	out, err := e.Run(e.t.Context(), args...)
	e.must(err)
	return out
}

// wake brings the rings of the fixture back, as docs/runbooks/long-absence.md says: a grace, then the agents, and
// Cassandra last. In each ring one node renews before Cassandra runs, and the others wait until it is proved.
func (e *deployment) wake(bin string) {
	e.t.Helper()
	e.csm("system", "grace", "--until", "24h", "--reason", "off for a year")
	e.agents(bin, time.Hour, released.Rotated, released.Paused)
	for _, r := range []fleetsim.Ring{released.Rotated, released.Paused} {
		nodes := e.until("back with the old folder", r, func(n released.Node) bool { return n.Agent.Connected && n.State == "active" })
		e.must(controllers.Eventually(e.t.Context(), patience, func() (err error) {
			if !slices.ContainsFunc(nodes, func(n released.Node) bool { return installed(n) && e.fresh(n) }) {
				err = fmt.Errorf("no node has a new certificate: %+v", nodes)
				nodes, _ = e.List(e.t.Context(), r)
			}
			return err
		}))
	}
}

// agents starts the agents of simulated rings whose Cassandras start after about boot; stop ends them.
func (e *deployment) agents(bin string, boot time.Duration, rings ...fleetsim.Ring) (stop func()) {
	e.t.Helper()
	f, err := e.Agents(bin, boot, rings...)
	e.must(err)
	e.t.Cleanup(func() {
		if e.t.Failed() {
			e.t.Logf("-- agents\n%s", f.Tail(10))
		}
		f.Kill()
	})
	return f.Kill
}

// until waits for every node of a ring to be as wanted.
func (e *deployment) until(what string, r fleetsim.Ring, ok func(released.Node) bool) []released.Node {
	e.t.Helper()
	var nodes []released.Node
	e.must(controllers.Eventually(e.t.Context(), patience, func() (err error) {
		if nodes, err = e.List(e.t.Context(), r); err != nil {
			return err
		}
		if len(nodes) != r.Nodes {
			return fmt.Errorf("%s: %d nodes of %s", what, len(nodes), r.Cluster)
		}
		for _, n := range nodes {
			if !ok(n) {
				err = errors.Join(err, fmt.Errorf("%s: %+v", what, n))
			}
		}
		return err
	}))
	return nodes
}

// installed is a node whose agent is there and has written its stores.
func installed(n released.Node) bool {
	return n.Agent.Connected && len(n.Store) == 1 && n.Store[0].Installed > 0 && n.Store[0].LeafSha256 != ""
}

// fresh is a node whose certificate is good for weeks.
func (e *deployment) fresh(n released.Node) bool {
	return n.Store[0].NotAfter.Sub(e.now()) > 30*24*time.Hour
}

func (e *deployment) alive(n released.Node) bool { return installed(n) && n.Proved() && e.fresh(n) }

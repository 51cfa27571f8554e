//go:build linux && components

// Package drills runs drills by csm on real csm-controller programs, each in a network namespace of its own.
package drills

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/netlab"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestMain(m *testing.M) {
	if tier.IsFull() {
		netlab.Enter()
	}
	os.Exit(m.Run())
}

// world is a control plane, and an operator with csm.
type world struct {
	*controllers.Plane
	t *testing.T
}

var regions = []string{"eu-west", "us-east", "ap-south"}

// oneWay makes a round trip of 20 ms between regions.
const oneWay = 10 * time.Millisecond

func start(t *testing.T, regions ...string) *world { return startWith(t, "", regions...) }

// startWith adds something to every controller.yaml.
func startWith(t *testing.T, extra string, regions ...string) *world {
	t.Helper()
	bin := programs.Dir(t)
	network, err := netlab.New(slices.Concat(regions, []string{"office"})...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(network.Close)
	hosts := network.Hosts(regions...)
	network.Shape(hosts, hosts, netlab.Link{Delay: oneWay})
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "backups"), 0o700); err != nil {
		t.Fatal(err)
	}
	p, err := controllers.Start(t.Context(),
		controllers.Options{Dir: dir, Bin: bin, Place: network.Host, From: network.Hosts("office")[0], Regions: regions, Root: "lab",
			Extra: "backup: {to: \"file://" + filepath.Join(dir, "backups") + "\"}\n" + extra})
	if p != nil {
		t.Cleanup(func() {
			if t.Failed() {
				t.Log(p.Tails(30))
			}
			p.Stop()
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	return &world{p, t}
}

// csm runs the operator's command; code is its exit code.
func (w *world) csm(args ...string) (out string, code int) {
	w.t.Helper()
	line := slices.Concat(w.From.Enter(), []string{filepath.Join(w.Bin, "csm")}, args)
	c := exec.CommandContext(w.t.Context(), line[0], line[1:]...)
	var servers []string
	for _, x := range w.Controllers {
		servers = append(servers, "https://"+x.Address(9640))
	}
	c.Env = append(os.Environ(), "CSM_SERVER="+strings.Join(servers, ","), "CSM_CA_PIN="+w.API.Pin, "CSM_CERT="+w.AdminFile,
		"CSM_KEY="+w.AdminFile, "HOME="+w.Dir)
	b, err := c.CombinedOutput()
	if err != nil && c.ProcessState == nil {
		w.t.Fatal(err)
	}
	return string(b), c.ProcessState.ExitCode()
}

var planned = regexp.MustCompile(`(?m)^plan ([0-9a-f]{16})`)

// drill looks at the plan, then runs it.
func (w *world) drill(args ...string) (out string, code int) {
	w.t.Helper()
	out, code = w.csm(append([]string{"system", "drill", "run", "--dry-run"}, args...)...)
	m := planned.FindStringSubmatch(out)
	if code != 0 || m == nil {
		w.t.Fatalf("the plan of %v: exit code %d\n%s", args, code, out)
	}
	return w.csm(append([]string{"system", "drill", "run", "--plan", m[1], "--reason", "test"}, args...)...)
}

type run struct {
	UID, State, Coordinator string
	Report                  struct {
		Regions []struct {
			Region             string
			Away               bool
			Sent, Acknowledged int
			RecoveryMs         int64
		}
		Lost     int
		Problems []string
	}
}

func (w *world) last() (r run) {
	w.t.Helper()
	out, code := w.csm("system", "drill", "report", "-o", "json")
	if err := json.Unmarshal([]byte(out), &r); err != nil || code != 0 {
		w.t.Fatalf("%v: %s", err, out)
	}
	return r
}

func (w *world) backup() {
	w.t.Helper()
	if out, code := w.csm("backup", "create", "--wait", "--timeout", "60s"); code != 0 {
		w.t.Fatal(out)
	}
}

// refused wants an exit code and a reason in what csm says.
func (w *world) refused(code int, says string, args ...string) {
	w.t.Helper()
	if out, got := w.csm(args...); got != code || !strings.Contains(out, says) {
		w.t.Errorf("csm %s: exit code %d instead of %d, without %q:\n%s", strings.Join(args, " "), got, code, says, out)
	}
}

// writes wants a region to write within a time.
func (w *world) writes(c *controllers.Controller, within time.Duration) {
	w.t.Helper()
	if err := controllers.Eventually(w.t.Context(), within, func() error {
		return w.API.On(w.t.Context(), c.Address(9640), http.MethodPost, "/v1/system/controllerJoinTokens", struct{}{}, nil)
	}); err != nil {
		w.t.Errorf("%s does not write: %v", c.Name, err)
	}
}

// answers reports whether a controller answers a request in time.
func (w *world) answers(c *controllers.Controller, method, path string, within time.Duration) bool {
	ctx, cancel := context.WithTimeout(w.t.Context(), within)
	defer cancel()
	return w.API.On(ctx, c.Address(9640), method, path, struct{}{}, nil) == nil
}

func (w *world) begins(args ...string) run {
	w.t.Helper()
	if out, code := w.drill(args...); code != 0 {
		w.t.Fatal(out)
	}
	time.Sleep(3 * time.Second) // writes alone are measured first, for two
	return w.last()
}

// ends waits until the last run has ended.
func (w *world) ends(within time.Duration) (r run) {
	w.t.Helper()
	if err := controllers.Eventually(w.t.Context(), within, func() error {
		if r = w.last(); r.State == "running" {
			return fmt.Errorf("%s runs", r.UID)
		}
		return nil
	}); err != nil {
		w.t.Error(err)
	}
	return r
}

func TestDrills(t *testing.T) {
	tier.Full(t)
	w := start(t, regions...)
	for _, c := range []struct {
		name string
		test func(*world)
	}{
		{"without a backup nothing is risked", (*world).withoutBackup},
		{"the leader is lost, and no write", func(w *world) { w.passes("leader-lost", "--for", "5s") }},
		{"a region is cut off, and no write is lost", func(w *world) {
			w.passes("region-cut-off", "--region", "us-east", "--for", "5s")
		}},
		{"the leader hands over", func(w *world) { w.passes("leader-lost", "--hand-over", "--for", "1s") }},
		{"a region falls silent", func(w *world) { w.passes("region-lost", "--region", "eu-west", "--for", "4s") }},
		{"a region is not heard", func(w *world) { w.passes("one-way-partition", "--region", "us-east", "--for", "4s") }},
		{"a region is slow", func(w *world) { w.passes("slow-link", "--region", "us-east", "--for", "4s") }},
		{"a disk is full", func(w *world) { w.passes("full-disk", "--for", "6s") }},
		{"a clock jumps", func(w *world) { w.passes("clock-jump", "--for", "6s") }},
		{"a backup is restored beside the system", (*world).restored},
		{"a plan is for one purpose and one time", (*world).oldPlan},
		{"one drill at a time, and an abort ends it at once", (*world).aborted},
		{"the controller that runs a drill is killed", (*world).killed},
		{"a rotation comes first", (*world).rotating},
	} {
		t.Run(c.name, func(t *testing.T) {
			w.t = t
			c.test(w)
		})
	}
	w.t = t
	if err := w.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	var sums struct{ Consistent bool }
	if err := w.API.Do(t.Context(), http.MethodPost, "/v1/system:verify", struct{}{}, &sums); err != nil || !sums.Consistent {
		t.Errorf("the controllers do not hold the same state: %v", err)
	}
}

func (w *world) withoutBackup() {
	w.refused(3, "there is no verified backup", "system", "drill", "run", "leader-lost", "--dry-run")
	w.backup()
}

func (w *world) passes(args ...string) {
	out, code := w.drill(append(args, "--wait")...)
	w.t.Log(out)
	if r := w.last(); code != 0 || r.State != "passed" || len(r.Report.Regions) != 3 || r.Report.Lost != 0 {
		w.t.Errorf("exit code %d: %+v", code, r)
	}
}

func (w *world) restored() {
	out, code := w.drill("restore", "--wait")
	w.t.Log(out)
	if code != 0 || !strings.Contains(out, "the restored system leads, writes, and its 3 CAs sign") {
		w.t.Errorf("exit code %d\n%s", code, out)
	}
	for _, c := range w.Controllers {
		if _, err := os.Stat(filepath.Join(c.Data(), "drill")); err == nil {
			w.t.Errorf("%s kept the restored system", c.Name)
		}
	}
}

func (w *world) oldPlan() {
	w.refused(6, "not what would be done now", "system", "drill", "run", "leader-lost", "--plan", "0123456789abcdef", "--reason", "test")
	out, _ := w.csm("system", "drill", "run", "leader-lost", "--dry-run")
	m := planned.FindStringSubmatch(out)
	if m == nil {
		w.t.Fatal(out)
	}
	w.refused(6, "not what would be done now", "system", "drill", "run", "region-cut-off", "--region", "us-east", "--plan", m[1], "--reason", "test")
	w.refused(3, "needs the hash of its plan", "system", "drill", "run", "leader-lost", "--yes", "--reason", "test")
	w.refused(4, "there is no controller in region nowhere", "system", "drill", "run", "region-cut-off", "--region", "nowhere", "--dry-run")
	w.refused(2, "let it last from 1s", "system", "drill", "run", "leader-lost", "--for", "1h", "--dry-run")
}

func (w *world) aborted() {
	r := w.begins("region-cut-off", "--region", "us-east", "--for", "50s")
	w.refused(3, "the drill "+r.UID+" runs", "system", "drill", "run", "leader-lost", "--dry-run")
	away := w.Controllers[1]
	// The first read waits 3 s if the cut came between acknowledging a write and applying it.
	if !w.answers(away, http.MethodGet, "/v1/system/controllers", 15*time.Second) {
		w.t.Error("a region that is cut off does not read")
	}
	if w.answers(away, http.MethodPost, "/v1/system/controllerJoinTokens", 2*time.Second) {
		w.t.Error("a region that is cut off writes")
	}
	began := time.Now()
	w.refused(0, "aborted by", "system", "drill", "abort", "--reason", "enough", "--wait")
	w.writes(w.Controllers[1], 5*time.Second)
	if r = w.last(); r.State != "aborted" || time.Since(began) > 15*time.Second {
		w.t.Errorf("after %s: %+v", time.Since(began), r)
	}
}

func (w *world) killed() {
	r := w.begins("region-lost", "--region", "ap-south", "--for", "10s")
	if w.answers(w.Controllers[2], http.MethodGet, "/v1/system/controllers", 2*time.Second) {
		w.t.Error("a lost region answers")
	}
	for _, c := range w.Controllers {
		if c.Name == r.Coordinator {
			c.Kill()
			defer func() {
				if err := c.Start(); err != nil {
					w.t.Fatal(err)
				}
				if err := w.Ready(w.t.Context()); err != nil {
					w.t.Fatal(err)
				}
			}()
		}
	}
	for _, c := range w.Controllers {
		if c.Name != r.Coordinator {
			w.writes(c, 20*time.Second)
		}
	}
	if r = w.ends(30 * time.Second); r.State != "interrupted" {
		w.t.Errorf("%+v", r)
	}
	w.refused(3, r.Coordinator+" does not answer", "system", "drill", "run", "leader-lost", "--dry-run")
}

func (w *world) rotating() {
	out, _ := w.csm("rotation", "plan", "--system")
	m := planned.FindStringSubmatch(out)
	if m == nil {
		w.t.Fatal(out)
	}
	if out, code := w.csm("rotation", "start", "--system", "--plan", m[1], "--reason", "test"); code != 0 {
		w.t.Fatal(out)
	}
	w.refused(3, "of the system CA has not ended", "system", "drill", "run", "leader-lost", "--dry-run")
}

func TestOneControllerIsNotDrilled(t *testing.T) {
	tier.Full(t)
	w := start(t, "eu-west")
	w.backup()
	for _, args := range [][]string{{"leader-lost"}, {"region-cut-off", "--region", "eu-west"}} {
		w.refused(3, "one controller that votes", append([]string{"system", "drill", "run", "--dry-run"}, args...)...)
	}
}

func TestATokenIsLostAndItsCAsSignByAnother(t *testing.T) {
	tier.Full(t)
	token := rudehsm.NewToken(t, "ca", "1234")
	rudehsm.UseHelper(t)
	pin := filepath.Join(t.TempDir(), "pin")
	if err := os.WriteFile(pin, []byte(token.PIN), 0o600); err != nil {
		t.Fatal(err)
	}
	// One HSM that every controller reaches by a connection of its own.
	w := startWith(t, fmt.Sprintf("hsm: {tokens: [{name: rack, module: %s, label: %s, pin: \"file:%s\", environment: [%s]}]}\n",
		rudehsm.Build(t), token.Label, pin, strings.Join(token.Env, ", ")), regions...)
	w.backup()
	w.refused(4, "there is no HSM token", "system", "drill", "run", "hsm-token-lost", "--token", "csm1.other", "--dry-run")
	if out, code := w.csm("ca", "create", "prod", "--region", "eu-west", "--key-protection", "hsm"); code != 0 {
		t.Fatal(out)
	}
	out, code := w.drill("hsm-token-lost", "--token", "csm1.rack", "--for", "4s", "--wait")
	t.Log(out)
	if code != 0 || !strings.Contains(out, "2 CAs signed within") {
		t.Errorf("exit code %d", code)
	}
}

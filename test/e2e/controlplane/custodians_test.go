//go:build linux && components

package controlplane_test

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// person runs csm under an identity of his own.
type person struct {
	w      world
	config string
}

func (w world) person(name, role string) person {
	w.t.Helper()
	dir := w.t.TempDir()
	file := filepath.Join(dir, name+".pem")
	out, err := w.Controllers[0].Command(w.t.Context(), "admin", "add", name, "--role", role, "--out", file)
	if err != nil {
		w.t.Fatalf("%v: %s", err, out)
	}
	var servers []string
	for _, c := range w.Controllers {
		servers = append(servers, "https://"+c.Address(9640))
	}
	p := person{w, filepath.Join(dir, "csm.yaml")}
	p.does("context", "set", "all", "--server", strings.Join(servers, ","), "--ca-pin", w.API.Pin, "--cert", file, "--key", file)
	return p
}

// tries runs csm and gives what it printed and its exit code.
func (p person) tries(args ...string) (string, int) {
	p.w.t.Helper()
	ctx, cancel := context.WithTimeout(p.w.t.Context(), 2*time.Minute)
	defer cancel()
	c := exec.CommandContext(ctx, filepath.Join(p.w.Bin, "csm"), args...)
	c.Env = append(os.Environ(), "CSM_CONFIG="+p.config)
	out, err := c.CombinedOutput()
	if err != nil && c.ProcessState == nil {
		p.w.t.Fatal(err)
	}
	return string(out), c.ProcessState.ExitCode()
}

func (p person) does(args ...string) string {
	p.w.t.Helper()
	out, code := p.tries(args...)
	if code != 0 {
		p.w.t.Fatalf("csm %s: exit code %d: %s", strings.Join(args, " "), code, out)
	}
	return out
}

// refused wants a command to fail and to say why.
func (p person) refused(why string, args ...string) {
	p.w.t.Helper()
	if out, code := p.tries(args...); code == 0 || !strings.Contains(out, why) {
		p.w.t.Errorf("csm %s: exit code %d, want %q: %s", strings.Join(args, " "), code, why, out)
	}
}

// reseal changes the seals of every controller's configuration.
func (w world) reseal(from, to string) {
	w.t.Helper()
	for _, c := range w.Controllers {
		b, err := os.ReadFile(c.Config)
		w.must(err)
		if !bytes.Contains(b, []byte(from)) {
			w.t.Fatalf("no %q in %s", from, b)
		}
		w.must(os.WriteFile(c.Config, bytes.Replace(b, []byte(from), []byte(to), 1), 0o600))
	}
}

// Seals of the controllers before and after they have custodians.
const sealedByBoth, sealedByCustodians = "seal: {type: file, also: [{type: custodians}]}", "seal: {type: custodians}"

// TestOperatorsReplaceAndOpenTheKeysOfControllers does what docs/guides/keys.md says.
func TestOperatorsReplaceAndOpenTheKeysOfControllers(t *testing.T) {
	t.Parallel()
	w := startWith(t, sealedByBoth+"\n")
	ada := w.person("ada", "admin")
	w.must(controllers.Eventually(t.Context(), 30*time.Second, func() error { // until every controller is known to run this release
		if out, code := ada.tries("key", "kek", "rotate"); code != 0 {
			return fmt.Errorf("%s", out)
		}
		return nil
	}))
	w.replaceKeyPairs(ada)
	w.openTogether(ada)
}

// openTogether starts all controllers at once and sealed. Two of three people open them, although a controller is
// killed after the first share. No share is left anywhere.
func (w world) openTogether(ada person) {
	t := w.t
	bob, eve := w.person("bob", "admin"), w.person("eve", "viewer")
	shares, others := t.TempDir(), t.TempDir()
	share := func(dir, n string) string { return filepath.Join(dir, "share-"+n+".txt") }
	ada.does("key", "custodians", "replace", "--need", "2", "--of", "2", "--out-dir", others)
	ada.does("key", "custodians", "replace", "--need", "2", "--of", "3", "--out-dir", shares, "--yes", "--wait")
	bob.does("system", "unseal", "--share", share(shares, "2"), "--dry-run")
	w.reseal(sealedByBoth, sealedByCustodians)
	for _, c := range w.Controllers {
		c.Kill()
	}
	for _, c := range w.Controllers {
		w.must(c.Start())
	}
	w.must(w.Ready(t.Context()))
	w.must(controllers.Eventually(t.Context(), 30*time.Second, func() error {
		if out, code := ada.tries("status"); code != 10 || strings.Count(out, "is sealed: 0 of 2") != 3 {
			return fmt.Errorf("exit code %d: %s", code, out)
		}
		return nil
	}))
	// The first thing that is missing is named, and that may be the leader for a moment.
	w.must(controllers.Eventually(t.Context(), 30*time.Second, func() error {
		if out, code := ada.tries("api", "GET", "/readyz"); code == 0 || !strings.Contains(out, "sealed") {
			return fmt.Errorf("exit code %d: %s", code, out)
		}
		return nil
	}))

	eve.refused("lacks the permission", "system", "unseal", "csm1", "--share", share(shares, "1"))
	ada.refused("this share is of the set", "system", "unseal", "csm1", "--share", share(others, "1"))
	ada.does("system", "unseal", "--share", share(shares, "1"))
	ada.refused("handed in a share already", "system", "unseal", "csm1", "--share", share(shares, "2"))
	bob.refused("share 1 was handed in already", "system", "unseal", "csm1", "--share", share(shares, "1"))
	w.Controllers[1].Kill()
	w.must(w.Controllers[1].Start())
	w.must(w.Ready(t.Context()))
	if out := bob.does("system", "unseal", "--share", share(shares, "3")); strings.Count(out, "2 of 2") != 2 ||
		strings.Count(out, "1 of 2") != 1 {
		t.Errorf("the controller that was killed must begin again: %s", out)
	}
	ada.does("system", "unseal", "csm2", "--share", share(shares, "1"))
	for _, c := range w.Controllers {
		w.must(w.issueBy(c, "root"))
	}
	bob.refused("no controller waits", "system", "unseal", "--share", share(shares, "3"))
	audit := ada.does("audit", "search", "--limit", "100")
	for _, want := range []string{"share 1, 1 of 2 to open csm1", "share 3, 2 of 2 to open csm1", "2 custodians opened csm2",
		"csm1 started sealed", "csm1 refused a share"} {
		if !strings.Contains(audit, want) {
			t.Errorf("the audit log lacks %q: %s", want, audit)
		}
	}
	for _, n := range []string{"1", "2", "3"} {
		w.nowhere(share(shares, n))
	}
}

// replaceKeyPairs kills controllers while their key-encryption keys are replaced. Certificates are issued meanwhile,
// every controller opens its keys after each kill, and in the end each has another pair.
func (w world) replaceKeyPairs(ada person) {
	t := w.t
	pairs := func() map[string]string {
		var all struct {
			Items []struct{ Name, SHA256 string }
		}
		w.must(w.API.Do(t.Context(), "GET", "/v1/system/keks", nil, &all))
		out := map[string]string{}
		for _, k := range all.Items {
			out[k.Name] = k.SHA256
		}
		return out
	}
	before := pairs()
	for i, after := range []time.Duration{0, 20, 60} {
		c := w.Controllers[i%3]
		ada.does("key", "kek", "rotate", c.Name)
		time.Sleep(after * time.Millisecond) // another moment of it each time
		c.Kill()
		w.must(w.issueBy(w.Controllers[(i+1)%3], "root"))
		w.must(c.Start())
		w.must(w.Ready(t.Context()))
	}
	ada.does("key", "kek", "rotate", "--wait", "--timeout", "60s")
	now := pairs()
	for _, c := range w.Controllers {
		if name := "system/keks/" + c.Name; now[name] == before[name] || now[name] == "" {
			t.Errorf("%s has the pair %q, before %q", name, now[name], before[name])
		}
	}
	share := filepath.Join(t.TempDir(), "recovery.key")
	ada.does("key", "recovery", "check", w.Recovery())
	ada.does("key", "recovery", "replace", "--out", share, "--yes")
	ada.does("key", "recovery", "check", share)
	ada.refused("does not open the system", "key", "recovery", "check", w.Recovery())
}

// nowhere wants no file of a controller to hold a share.
func (w world) nowhere(file string) {
	w.t.Helper()
	line, err := os.ReadFile(file)
	w.must(err)
	// The line ends with what all shares have in common; its begin has the number and the value.
	secret := bytes.TrimSpace(line)[:120]
	for _, c := range w.Controllers {
		w.must(filepath.WalkDir(filepath.Dir(c.Config), func(path string, d fs.DirEntry, err error) error {
			if err != nil || !d.Type().IsRegular() {
				return nil
			}
			if b, err := os.ReadFile(path); err == nil && bytes.Contains(b, secret) {
				w.t.Errorf("%s holds a share", path)
			}
			return nil
		}))
	}
}

//go:build linux && components

package released_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// planned is what the tests read of `csm system plan-upgrade -o json`.
type planned struct {
	State    string
	Opens    []string
	Findings []struct{ Message string }
	Steps    []struct{ Title, State, Controller string }
}

// now is the step to do, as far as the plan goes.
func (p planned) now() (title, controller string) {
	for _, s := range p.Steps {
		if s.State == "now" {
			return s.Title, s.Controller
		}
	}
	return "", ""
}

// said runs csm and gives what it printed, all of it, and its exit code.
func (e *deployment) said(args ...string) (string, int) {
	e.t.Helper()
	c := exec.CommandContext(e.t.Context(), filepath.Join(e.CSM, "csm"), args...)
	c.Env = append(os.Environ(), "HOME="+e.Dir, "CSM_CONFIG="+e.Contexts())
	out, err := c.CombinedOutput()
	if err != nil && !errors.As(err, new(*exec.ExitError)) {
		e.t.Fatal(err)
	}
	return string(out), c.ProcessState.ExitCode()
}

// plan reads the plan when nothing has to be mended before the next step.
func (m *mixed) plan() (p planned) {
	m.t.Helper()
	m.must(controllers.Eventually(m.t.Context(), patience, func() error {
		out, code := m.said("system", "plan-upgrade", "-o", "json")
		p = planned{}
		if err := json.Unmarshal([]byte(out), &p); err != nil || code != 0 || len(p.Findings) > 0 {
			return fmt.Errorf("exit code %d, %v: %.2000s", code, err, out)
		}
		return nil
	}))
	return p
}

// follow upgrades the controllers as the plan says: the one that leads comes last.
func (m *mixed) follow(bin string) {
	m.t.Helper()
	if out, code := m.said("system", "plan-upgrade"); code != 10 ||
		!regexp.MustCompile(`mend first: there is no verified backup`).MatchString(out) {
		m.t.Errorf("without a backup: exit code %d\n%s", code, out)
	}
	m.csm("backup", "create", "--wait")
	for i := range m.Controllers {
		p := m.plan()
		if want := map[bool]string{true: "ready", false: "rolling"}[i == 0]; p.State != want {
			m.t.Errorf("after %d controllers the upgrade is %s, not %s", i, p.State, want)
		}
		title, name := p.now()
		leads := m.leader()
		for _, c := range m.Controllers {
			if c.Name != name {
				continue
			}
			if (c == leads) != (i == len(m.Controllers)-1) {
				m.t.Errorf("controller %d in the plan is %s, and %s leads", i+1, c.Name, leads.Name)
			}
			behind := regexp.MustCompile(`an older release runs on .*` + name)
			if out, code := m.said("system", "finalize-upgrade", "--reason", "too early", "--dry-run"); i > 0 &&
				(code != 3 || !behind.MatchString(out)) {
				m.t.Errorf("finalizing while %s is old: exit code %d\n%s", name, code, out)
			}
			m.replace(c, bin)
			name = ""
		}
		if name != "" || title == "" {
			m.t.Fatalf("the next step is %q on %q", title, name)
		}
	}
}

// finalize returns the word: the dry run shows what opens, and the hash that the command wants.
func (m *mixed) finalize() {
	m.t.Helper()

	before := m.plan()
	if before.State != "waiting" || len(before.Opens) == 0 {
		m.t.Errorf("before finalizing: got %+v, want the state waiting, and new features", before)
	}

	out, code := m.said("system", "finalize-upgrade", "--reason", "it stays", "--dry-run")
	hash := regexp.MustCompile(`--plan ([0-9a-f]+)`).FindStringSubmatch(out)
	if code != 0 || hash == nil {
		m.t.Fatalf("exit code %d\n%s", code, out)
	}
	for range 2 { // once more changes nothing
		if out, code = m.said("system", "finalize-upgrade", "--reason", "it stays", "--plan", hash[1], "--wait", "--timeout",
			"2m"); code != 0 {
			m.t.Fatalf("exit code %d\n%s", code, out)
		}
	}
	if p := m.plan(); p.State != "ready" || len(p.Opens) > 0 {
		m.t.Errorf("after finalizing: %+v", p)
	}
}

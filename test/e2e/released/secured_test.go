//go:build linux && components

package released_test

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// shortLived is a little less than the 30 days of the fourth fixture's silence, role binding and certificates.
const shortLived = 29 * 24 * time.Hour

func TestTodayGoesOnWithASecuredCluster(t *testing.T) {
	t.Parallel()
	unpack(t, released.Fourth, today(t)).goesOnSecured()
}

// The first age checks what is short-lived, however old the fixture is today.
func TestTheSecuredClusterOpensAtAnyAge(t *testing.T) {
	bin := shiftable(t)

	for name, age := range map[string]time.Duration{"an hour": time.Hour, "1000 days": 1000 * 24 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			e := unpack(t, released.Fourth, bin)
			e.shift(age - e.age())
			e.goesOnSecured()
		})
	}
}

func TestABackupWithASecuredClusterIsRestored(t *testing.T) {
	t.Parallel()
	e := unpack(t, released.Fourth, today(t))

	e.restore()
	e.keepsSettings()
}

// age is how long ago the fixture was made, by the clock of the programs.
func (e *deployment) age() time.Duration {
	e.t.Helper()
	info, err := os.Stat(filepath.Join(e.Dir, "answers.json"))
	e.must(err)
	return e.now().Sub(info.ModTime())
}

func (e *deployment) goesOnSecured() {
	e.t.Helper()
	e.start()
	e.remembers()
	e.keepsSettings()
	e.readsAgentFolder()

	if e.age() < shortLived {
		e.prints("notify silence list", "rack 4 moves")
		e.prints("access list -o json", "user:ada", "expireTime")
		e.renewsItself()
	}
	e.inheritsProtections()
}

func (e *deployment) inheritsProtections() {
	e.t.Helper()
	e.must(controllers.Eventually(e.t.Context(), patience, func() error {
		out, err := e.Run(e.t.Context(), "protection", "list", "shop", "-o", "json")
		if err == nil && strings.Count(out, `"required": true`) != 9 {
			return fmt.Errorf("got %s, want nine required protections", out)
		}
		return err
	}))
}

// keepsSettings checks what never expires.
func (e *deployment) keepsSettings() {
	e.t.Helper()
	e.prints("migration status -c shop -o json", `"secure"`, `"state": "done"`)
	e.prints("app get orders -o json", `"selfRenewal": true`)
	e.prints("backup settings -o json", `"keep": 14`)

	e.prints("ca create-issuer root --region eu-west")
	_, err := e.Run(e.t.Context(), "certificate", "issue", "--ca", "root", "--csr", filepath.Join(e.Dir, "leaked.csr"))
	if err == nil || !strings.Contains(err.Error(), "compromised") {
		e.t.Errorf("issuing for the leaked key: got %v, want a refusal of the compromised key", err)
	}
}

// readsAgentFolder does not start the agent, whose folder is bound to the machine that made the fixture.
func (e *deployment) readsAgentFolder() {
	e.t.Helper()
	var node released.Node
	e.must(e.API.Do(e.t.Context(), http.MethodGet, "/v1/tenants/default/clusters/shop/nodes/n1", nil, &node))
	if !node.Proved() {
		e.t.Fatalf("got the node %+v, want a proved one", node)
	}

	// The exit code says that the agent does not run.
	got, err := exec.CommandContext(e.t.Context(), filepath.Join(e.Bin, "csm-agent"), "status", "-o", "json",
		"--config", filepath.Join(e.Dir, "agent-n1", "agent.yaml")).CombinedOutput()
	if want := node.Store[0].LeafSha256; !strings.Contains(string(got), want) {
		e.t.Errorf("csm-agent status: got %s (%v), want the certificate %s", got, err, want)
	}
}

func (e *deployment) renewsItself() {
	e.t.Helper()
	file := filepath.Join(e.Dir, "orders.pem")
	before, err := os.ReadFile(file)
	e.must(err)

	e.csm("app", "refresh", file, filepath.Join(e.Dir, "orders.key"), "--exec", "true", "--once", "--force")

	after, err := os.ReadFile(file)
	e.must(err)
	if string(after) == string(before) {
		e.t.Error("got the release's certificate in the file, want a renewed one")
	}
}

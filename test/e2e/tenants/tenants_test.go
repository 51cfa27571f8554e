//go:build linux && components

// Package tenants runs tenants, approvals and plans with the real programs.
package tenants

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// user runs today's csm with one client certificate.
type user struct {
	t     *testing.T
	plane *controllers.Plane
	file  string
}

// start returns the administrator of a new system.
func start(t *testing.T, regions ...string) user {
	hosts, err := process.Claim(120, len(regions), 9640, 9641, 9642, 9643, 9644)
	must(t, err)
	t.Cleanup(hosts.Release)
	p, err := controllers.Start(t.Context(), controllers.Options{Dir: t.TempDir(), Bin: programs.Dir(t), Host: hosts.Host, Regions: regions,
		Root: "lab"})
	if p != nil {
		t.Cleanup(func() {
			if t.Failed() {
				t.Log(p.Tails(15))
			}
			p.Stop()
		})
	}
	must(t, err)
	return user{t, p, p.AdminFile}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// run runs csm with the words of line, and returns its output. The exit code must be code, and the output must hold want.
func (u user) run(code int, line string, want ...string) string {
	u.t.Helper()
	var servers []string
	for _, c := range u.plane.Controllers {
		servers = append(servers, c.Address(9640))
	}
	c := exec.CommandContext(u.t.Context(), filepath.Join(programs.Dir(u.t), "csm"), strings.Fields(line)...)
	c.Dir = u.plane.Dir
	c.Env = append(os.Environ(), "HOME="+c.Dir, "CSM_SERVER="+strings.Join(servers, ","), "CSM_CA_PIN="+u.plane.API.Pin,
		"CSM_CERT="+u.file, "CSM_KEY="+u.file)
	b, err := c.CombinedOutput()
	out := string(b)
	u.t.Logf("$ csm %s\n%s", line, out)
	if c.ProcessState == nil || c.ProcessState.ExitCode() != code {
		u.t.Fatalf("%v, want exit code %d", err, code)
	}
	for _, w := range want {
		if !strings.Contains(out, w) {
			u.t.Errorf("the output lacks %q", w)
		}
	}
	return out
}

func (u user) byPlan(code int, line string, want ...string) string {
	u.t.Helper()
	hash := regexp.MustCompile(`--plan (\w+)`).FindStringSubmatch(u.run(0, line+" --dry-run", "--plan"))[1]
	return u.run(code, line+" --plan "+hash, want...)
}

// add creates a user with a role in the tenant acme.
func (u user) add(name, role string) user {
	file := filepath.Join(u.plane.Dir, name+".pem")
	if out, err := u.plane.Controllers[0].Command(u.t.Context(), "admin", "add", name, "--role", "none", "--out", file); err != nil {
		u.t.Fatal(err, out)
	}
	u.run(0, "access grant "+role+" certificate:"+name+" -T acme --yes")
	return user{u.t, u.plane, file}
}

func approvalIn(out string) string {
	return regexp.MustCompile(`csm approval approve (\w+)`).FindStringSubmatch(out)[1]
}

func TestATenantFromItsCreationToItsDeletion(t *testing.T) {
	tier.Full(t)
	t.Parallel()
	admin := start(t, "eu", "us", "ap")
	admin.run(4, "ca create main -T acme", "csm tenant create")
	admin.run(0, "tenant create acme --max-certificates-per-day 10")
	admin.run(0, "ca create main -T acme --region eu")
	dana, sam := admin.add("dana", "developer"), admin.add("sam", "security-officer")
	admin.run(0, "app create orders -T acme --owner certificate:dana --dns orders.example")
	sam.run(0, "approval require -T acme --template server --action shred --yes")

	id := approvalIn(dana.run(9,
		"certificate issue -T acme --ca main --template server --server-key P-384 --dns orders.example --reason go-live"))
	sam.run(0, "approval list -T acme --state pending", id, "dana")
	sam.run(0, "approval get -T acme "+id, "orders.example")
	sam.run(0, "approval approve --yes -T acme "+id)

	leader, err := admin.plane.Leader(t.Context())
	must(t, err)
	leader.Kill()
	must(t, leader.Start())
	must(t, admin.plane.Ready(t.Context()))
	dana.run(0, "approval fetch --out orders.pem -T acme "+id, "take-key")
	dana.run(0, "approval get -T acme "+id, "used", "tenants/acme/certificates/")
	admin.run(0, "tenant get acme", "1 of 10 used")

	admin.byPlan(0, "tenant suspend acme --reason unpaid")
	dana.run(3, "certificate issue -T acme --ca main --server-key P-384 --dns orders.example", "suspended")
	admin.run(0, "tenant export acme", "wrote acme.zip")
	id = approvalIn(admin.byPlan(9, "tenant delete acme --reason ended"))
	sam.run(0, "approval approve --yes -T acme "+id)
	admin.run(0, "approval fetch -T acme "+id, "done: delete tenants/acme")
	admin.run(4, "tenant get acme", "was deleted")
	admin.run(0, "api POST /v1/system:verify")
}

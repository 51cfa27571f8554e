//go:build components

package commands_test

import (
	"strings"
	"testing"
)

func TestAnEmergencyRotationSaysWhatItGivesUp(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	u.w.Join("tenants/default/clusters/prod", "n1")
	u.ok(u.run("ca", "create", "root-2028"))
	ask := []string{"-c", "prod", "--to", "root-2028", "--emergency"}
	plan := func(more ...string) result {
		return u.run(append(append([]string{"rotation", "plan"}, ask...), more...)...)
	}
	r := u.exits(3, plan()) // no agent reports a ring
	for _, want := range []string{"EMERGENCY: root of prod", "retire: by itself", "[width]", "[canary]", "[seen]",
		"[by-hand]", "risk:", "trust is withdrawn last"} {
		if !strings.Contains(r.out, want) {
			t.Errorf("not %q in: %s", want, r.out)
		}
	}
	if r := u.exits(3, plan("--keep", "by-hand,seen")); strings.Contains(r.out, "[by-hand]") ||
		strings.Contains(r.out, "[seen]") || !strings.Contains(r.out, "[canary]") || !strings.Contains(r.out, "retire: by hand") {
		t.Errorf("the kept value is given up: %s", r.out)
	}
	u.exits(2, plan("--keep", "trust-proved"))
	u.exits(2, u.run("rotation", "plan", "-c", "prod", "--to", "root-2028", "--keep", "seen"))
	u.exits(3, u.run(append([]string{"rotation", "start", "--reason", "INC-4711"}, ask...)...))
	u.exits(3, u.run("rotation", "plan", "-c", "prod", "--to", "internal", "--emergency"))
}

func TestANodeThatIsDownIsSetAside(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.ring()
	u.prints(0, "ca create next --region eu")
	u.wantText(u.begun("rotation", "--to", "next").out, "n3 is down")
	u.prints(3, "rotation set-aside prod/n1 --reason broken --yes")
	u.prints(0, "rotation set-aside prod/n3 --reason broken --yes", "n3 set-aside")
	u.omits("rotation status -c prod", "n3 is down")
}

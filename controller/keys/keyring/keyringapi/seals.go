package keyringapi

import (
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring/localkek"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var (
	sealBroken = health.Define(health.Kind{Type: "seal-broken", Scope: health.Controller, Severity: health.Error,
		Check: health.CheckControllers, Runbook: "controller-lost",
		Doc: "A controller runs, but no seal would open its keys after a restart."})
	sealDegraded = health.Define(health.Kind{Type: "seal-degraded", Scope: health.Controller, Severity: health.Warning,
		Check: health.CheckControllers, Runbook: "controller-lost", Advice: true,
		Doc: "One of a controller's seals does not open, or cannot follow a rotation of its key. A restart still works."})
	sealProgramUnsafe = health.Define(health.Kind{Type: "seal-program-unsafe", Scope: health.Controller, Severity: health.Warning,
		Check: health.CheckControllers, Advice: true, Doc: "Another user can change the program of a controller's seal."})
)

// sealConditions reports on the seals of this controller only.
func (d Deps) sealConditions() (out []health.Condition) {
	name := d.Env.Controller
	if s, known := d.Keeper.Seals(); known && !s.ProblemSince.IsZero() {
		out = append(out, failedSeals(name, s).From(s.ProblemSince))
	}

	if program, path := d.Keeper.KEK.UnsafeProgram(); program != "" {
		out = append(out, sealProgramUnsafe.On(resource.Controller(name),
			"another user of %s can change %s, and so get the key of the seal's program %s", name, path, program).
			Do(fmt.Sprintf("on %s, run `chown root %[2]s && chmod go-w %[2]s`, and check that the program is unchanged", name, shell.Join(path))))
	}
	return out
}

func failedSeals(name string, s localkek.SealStatus) health.Condition {
	var problems []string
	remedy := "repair the seal"
	if s.FileErr != nil {
		problems, remedy = append(problems, s.FileErr.Error()), "make the folder kek in data_dir writable"
	}
	for _, r := range s.Seals {
		if r.Err == nil {
			continue
		}

		what := "does not open"
		if r.Opens {
			what = "cannot wrap the key again"
		}

		f := fault.From(r.Err)
		problems = append(problems, fmt.Sprintf("the seal of type %s %s: %s", r.Kind, what, f.Message))
		if f.Remedy != "" && len(problems) == 1 {
			remedy = f.Remedy
		}
	}

	why := strings.Join(problems, "; ")
	if !s.RestartFails() {
		return sealDegraded.On(resource.Controller(name), "%s can still restart, but %s", name, why).Do(remedy)
	}
	return sealBroken.On(resource.Controller(name), "%s would stay sealed after a restart: %s", name, why).
		Do(fmt.Sprintf("do not restart %s. For the seal: %s. If its key is lost, see docs/runbooks/controller-lost.md#a-seal-fails-its-test",
			name, remedy))
}

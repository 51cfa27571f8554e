package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

// worst returns the first finding of a healthy system after the changes.
func worst(changes ...change) Finding {
	f := healthy()
	for _, change := range changes {
		change(&f)
	}
	return append(Diagnose(f, DefaultLimits).Findings, Finding{})[0]
}

func TestAnExpiringCertificateOfAnotherCAAsksForAdoption(t *testing.T) {
	t.Parallel()
	x := worst(expiresIn(2*day), func(f *Facts) { f.Nodes[0].Stores[0].State = "foreign" })
	if x.Next != "csm cluster adopt prod -T default" {
		t.Errorf("got %+v", x)
	}
}

func TestACertificateIsAWarningAt21DaysAndCriticalAt7(t *testing.T) {
	t.Parallel()
	for left, want := range map[time.Duration]string{
		21*day + 1: " ", 21 * day: "warning leaf-expires", 7*day + 1: "warning leaf-expires", 7 * day: "critical leaf-expires",
		day + 1: "critical leaf-expires", day: "critical do-not-restart", -400 * day: "critical do-not-restart",
	} {
		if x := worst(expiresIn(left)); x.Severity+" "+x.Code != want {
			t.Errorf("%s left: got %+v, want %q", left, x, want)
		}
	}
}

func TestAFreezeIsCriticalOnlyOverACertificateThatIsDue(t *testing.T) {
	t.Parallel()
	const prod = "tenants/default/clusters/prod"
	for scope, want := range map[string]string{
		"system":                       "critical csm system unfreeze",
		"tenants/default":              "critical csm tenant unfreeze default",
		prod:                           "critical csm cluster unfreeze prod",
		prod + "/nodes/n1":             "critical csm node unfreeze prod/n1",
		prod + "/nodes/n":              "warning csm node renew prod/n1",
		"tenants/default/clusters/pro": "warning csm node renew prod/n1",
	} {
		x := worst(expiresIn(20*day), func(f *Facts) { f.Status.Freezes = []api.Freeze{{Scope: scope, Since: noon}} })
		if !strings.HasPrefix(x.Severity+" "+x.Next, want+" --") {
			t.Errorf("%s: got %+v, want %q", scope, x, want)
		}
	}
}

func TestANodeWithoutItsAgentIsNotToldToRenew(t *testing.T) {
	t.Parallel()
	x := worst(expiresIn(10*day), func(f *Facts) { f.Nodes[0].Agent.Connected = false })
	if !strings.HasPrefix(x.Next, "csm-agent doctor") {
		t.Errorf("%+v", x)
	}
}

var (
	testDisk = health.Define(health.Kind{Type: "test-disk", Scope: health.Controller, Severity: health.Error,
		Check: health.CheckControllers, Runbook: "disk-full", Doc: "A test."})
	testLogin = health.Define(health.Kind{Type: "test-login", Scope: health.Cluster, Severity: health.Warning,
		Check: health.CheckControllers, NeedsCassandra: true, Doc: "A test."})
)

func TestTheKindDecidesAboutAControllersProblemAndNotItsText(t *testing.T) {
	t.Parallel()
	const text, name = "the clock of csm2 waits for approval", "system/controllers/csm2"

	got := worst(problem(text), func(f *Facts) { f.Problems = []health.Condition{testDisk.On(name, text)} })

	want := Finding{Severity: Critical, Code: "test-disk", Type: "test-disk", Check: "controllers", Resource: name, Message: text,
		Runbook: Runbook("disk-full")}
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestAFailedLoginFollowsOnlyFromAWhollyStoppedCluster(t *testing.T) {
	t.Parallel()
	f := healthy()
	onNode("warning", "cassandra-stopped")(&f)
	f.Status.Conditions = []api.Condition{{Type: testLogin.Type, Severity: "warning", Resource: "tenants/default/clusters/prod/database"}}

	if got := Diagnose(f, DefaultLimits).Findings[1].CausedBy; got != "cassandra-stopped" {
		t.Errorf("all stopped: got the cause %q, want cassandra-stopped", got)
	}

	f.Nodes = append(healthy().Nodes, f.Nodes...)
	for _, x := range Diagnose(f, DefaultLimits).Findings {
		if x.CausedBy != "" {
			t.Errorf("one runs: got the cause %q, want none", x.CausedBy)
		}
	}
}

package remedy

import (
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestARemedyAsksForTheFreezeOfItsNodeOrCluster(t *testing.T) {
	t.Parallel()
	const prod = "tenants/default/clusters/prod"
	for step, scope := range map[compliance.ProposedStep]string{
		{Action: compliance.Renew, Target: prod + "/nodes/n1/stores/node"}: prod + "/nodes/n1",
		{Action: compliance.Rollout, Target: prod}:                         prod,
	} {
		c, err := new(Remedies).command(t.Context(), compliance.RiskFinding{Violation: compliance.Violation{Remedy: &step}})
		if err != nil || c.Scope != scope || c.Target != step.Target || c.Automatic {
			t.Errorf("%+v: %v, %v", step, c, err)
		}
	}
	if _, err := new(Remedies).Start(t.Context(), compliance.RiskFinding{}, "ada"); !fault.HasReason(err, "no-remedy") {
		t.Errorf("a finding without a remedy: %v", err)
	}
}

func TestARolloutFailsIfItHaltsOrIsUndone(t *testing.T) {
	t.Parallel()
	for state, want := range map[string]string{
		rollout.Running: compliance.Running, rollout.Paused: compliance.Running, rollout.Done: compliance.Succeeded,
		rollout.Halted: compliance.Failed, rollout.Aborting: compliance.Failed, rollout.Aborted: compliance.Failed,
		rollout.RollingBack: compliance.Failed,
	} {
		if got, detail := rolloutProgress(rollout.Rollout{State: state}); got != want || (detail != "") != (want == compliance.Failed) {
			t.Errorf("%s: %s (%s), want %s", state, got, detail, want)
		}
	}
}

func TestARemediationThatAStoppedControllerBeganFails(t *testing.T) {
	t.Parallel()
	r := &Remedies{Env: feature.Env{Clock: clockwork.NewFakeClock()}}
	for age, want := range map[time.Duration]string{startTimeout - 1: compliance.Running, startTimeout: compliance.Failed} {
		got, _, err := r.progress(t.Context(), compliance.Remediation{StartTime: r.Env.Clock.Now().Add(-age)})
		if err != nil || got != want {
			t.Errorf("after %s: %s, %v", age, got, err)
		}
	}
}

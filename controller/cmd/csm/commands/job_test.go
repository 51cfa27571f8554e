//go:build components

package commands_test

import (
	"context"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
)

func TestAKeyRotationIsAJobWithItsResult(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	ada.prints(0, "key rotate --reason yearly", "signing keys are encrypted by new data keys")
	name := strings.TrimSpace(ada.prints(0, "job list --kind key-rotation -o name", "system/jobs/key-rotation-"))
	id := strings.TrimPrefix(name, "system/jobs/")
	ada.prints(0, "job watch "+id, "#] 100%", "succeeded", "resealed=", "yearly")
	ada.prints(3, "job abort "+name, "has already succeeded")
	ada.prints(3, "job retry "+id, "only failed and cancelled jobs")
	ada.prints(0, "job get "+id, "succeeded", "yearly")
	ada.prints(4, "job get key-rotation-1", "csm job list")
	ada.prints(2, "job list --state faild", "queued, running")
	ada.prints(0, "job list -T default", "none")

	otto := ada.holderWithoutRole("otto")
	ada.prints(0, "access grant operator certificate:otto --system")
	otto.prints(3, "job abort "+id, "dek:rotate")
}

func TestAJobRunsWithTheRightsOfWhoStartedOrRetriedIt(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	otto := ada.holderWithoutRole("otto")
	ada.prints(0, "access grant operator certificate:otto --system")
	name := strings.TrimSpace(otto.prints(0, "audit retention run -o name"))
	otto.prints(3, "audit retention run", "already doing this")
	otto.prints(9, "job watch --timeout 1ms "+name, "has not finished")
	runQueued := func(want jobs.State) {
		t.Helper()
		var job jobs.Job
		for job.State == "" || job.State == jobs.Queued { // the previous attempt may still be leaving
			err := ada.w.Env.Jobs.Claim(t.Context())
			if job, _ = ada.w.Env.Jobs.Get(t.Context(), name); err != nil {
				t.Fatal(err)
			}
		}
		if job, err := ada.w.Env.Jobs.Wait(t.Context(), name); err != nil || job.State != want {
			t.Fatalf("%+v, %v", job, err)
		}
	}
	ada.prints(0, "access revoke operator certificate:otto --system")
	runQueued(jobs.Failed)
	ada.prints(1, "job watch "+name, "retention:run", "csm job retry")
	if status := ada.run("status"); !strings.Contains(status.out+status.err, "archiving failed") {
		t.Errorf("the status does not show the failure:\n%s%s", status.out, status.err)
	}
	ada.prints(0, "job retry "+name, "queued")
	ada.prints(0, "job abort --wait "+name, "cancelled")
	ada.prints(0, "job retry "+name)
	runQueued(jobs.Succeeded)

	watch := ada.runUntil(context.Background(), func(out string) bool { return strings.Contains(out, `"succeeded"`) },
		"api", "GET", "/v1/system/jobs?watch=true&since=1")
	if !strings.Contains(watch.out, name) {
		t.Errorf("the watch shows:\n%s%s", watch.out, watch.err)
	}
}

func TestRetentionPeriodsAndHoldsBelongToOneTenant(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	ada.prints(0, "tenant create acme")
	ada.prints(2, "audit retention update -T acme --keep-audit 6m --yes", "400d or 7y")
	ada.prints(2, "audit retention update -T acme --keep-audit 1d --yes", "at least 7 days")
	ada.prints(2, "audit retention update -T acme --archive-after 30d --yes", "--system")
	ada.prints(4, "audit retention update -T acm --keep-audit 7y --yes", "no tenant")
	ada.prints(0, "audit retention update -T acme --keep-audit 7y --yes", "2557d")
	ada.prints(0, "audit retention update --system --archive-after 30d --yes", "30d")
	if out := ada.prints(0, "audit retention get", "30d", "forever"); strings.Contains(out, "2557d") {
		t.Error(out)
	}

	ada.ok(ada.byPlan("tenant", "suspend", "acme", "--reason", "unpaid"))
	ada.prints(0, "audit retention hold create case-14 -T acme --reason notice")
	ada.prints(0, "audit retention hold list", "case-14", "tenants/acme")
	ada.prints(3, "tenant delete acme --reason left --dry-run", "legal hold case-14")
	ada.prints(4, "audit retention hold delete case-14 --reason closed --dry-run", "no legal hold")
	ada.prints(0, "audit retention hold delete case-14 -T acme --reason closed --dry-run", "are deleted")
	ada.confirms("audit retention hold delete case-14 -T acme --reason closed")
	ada.omits("audit retention hold list", "case-14")
}

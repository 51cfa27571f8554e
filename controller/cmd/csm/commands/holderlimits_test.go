//go:build components

package commands_test

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
)

func TestACloneWithTheSameNameDoesNotEndAFailure(t *testing.T) {
	t.Parallel()
	u := withSelfRenewal(t)
	u.requestPEM("working.pem")
	u.copyFile("working.pem", "failing.pem")
	checkAtSharedPath := func(code int, file, flags, hook string) {
		u.copyFile(file, "app.pem")
		u.refreshes(code, "~/app.pem"+flags, hook)
		u.copyFile("app.pem", file)
	}

	checkAtSharedPath(0, "working.pem", " --force", "true")
	checkAtSharedPath(8, "failing.pem", " --force", "false")
	checkAtSharedPath(0, "working.pem", "", "true")
	u.settleAlerts()
	u.prints(0, "notify alerts", "holder-failing")
	u.wantText(u.run("doctor").out, "orders: the holder")

	checkAtSharedPath(0, "failing.pem", "", "true")
	u.settleAlerts()
	u.omits("notify alerts", "holder-failing")
}

func TestAHolderIsPrunedNinetyDaysAfterItsExpiry(t *testing.T) {
	t.Parallel()
	u := withSelfRenewal(t)
	u.requestPEM("a.pem")
	u.refreshes(8, "~/a.pem --force", "false")

	for _, step := range []struct{ days, want int }{{90, 1}, {2, 0}} {
		u.w.Pass(time.Duration(step.days) * 24 * time.Hour)
		u.w.RunLoop("prune holders")
		all, err := holder.All(t.Context(), u.w.Log.Store)
		u.must(err)
		if len(all) != step.want {
			t.Errorf("after %d more days: got %d holders, want %d", step.days, len(all), step.want)
		}
	}
}

// This test lowers a shared limit, so it does not run in parallel.
func TestAnApplicationAtItsLimitOfHoldersRaisesAnAlert(t *testing.T) {
	limit := holder.Kind.Max
	holder.Kind.Max = 2
	t.Cleanup(func() { holder.Kind.Max = limit })

	u := withSelfRenewal(t)
	for _, file := range []string{"a.pem", "b.pem"} {
		u.requestPEM(file)
		u.refreshes(0, "~/"+file, "true")
	}
	u.settleAlerts()
	u.prints(0, "notify alerts", "orders has reached its limit of 2 holders")

	u.prints(0, "app holder dismiss --yes "+u.holderAt("a.pem"))
	u.settleAlerts()
	u.omits("notify alerts", "holder-failing")
}

//go:build components

package commands_test

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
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

func TestTheTrialOfAConversionNamesTheAccessThatItEnds(t *testing.T) {
	t.Parallel()
	u := newUserOf(t, resttest.Start(t, resttest.Options{Unfinalized: true})) // a converted state is at the floor
	u.prints(0, "app create orders --dns orders.example --ca internal --self-renewal")
	u.operatorWithKey("dev").requestPEM("leaver.pem")
	u.requestPEM("leaked.pem")
	u.requestPEM("fine.pem")
	leaked := u.sumIn("leaked.pem")
	for _, file := range []string{"~/leaver.pem", "~/leaked.pem", "~/fine.pem"} {
		u.refreshes(0, file+" --force", "true")
	}

	// An old state has these two changes without their consequences: the renewal of leaked.pem, which has the same key, is valid.
	u.confirms("user disable dev")
	u.w.Tamper(`UPDATE certificates SET state = 'revoked', reason = 1 WHERE sha256 = x'` + leaked + `'`)

	lines, err := holder.DescribePendingEnds(t.Context(), u.w.Log.Store, u.w.Log.Clock.Now())
	u.must(err)
	got := strings.Join(lines, "\n")
	u.wantText(got, "revokes: the certificate "+u.sumIn("leaked.pem")[:12],
		"stops: any self-renewal of the certificate "+u.sumIn("leaver.pem")[:12], "user:dev requested it")
	if fine := u.sumIn("fine.pem")[:12]; strings.Contains(got, fine) {
		t.Errorf("got lines that name %s, want only the affected certificates:\n%s", fine, got)
	}
}

//go:build components

package commands_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/inventory/forecast"
	"github.com/cassandra-security-manager/csm/controller/inventory/forecast/anomaly"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server"
)

func newForecastUser(t *testing.T) (u user, f *forecast.Forecaster) {
	u = newUserWith(t, func(_ *rest.Deps, s *server.Services) { f = s.Forecaster() })
	return u, f
}

func (u user) installNode(cluster, node string) {
	a := u.w.Join(cluster, node)
	a.Store.NotAfter = timestamppb.New(u.w.Log.Clock.Now().Add(90 * 24 * time.Hour))
	a.Install()
}

func TestForecastNamesAPolicyThatStartsLaterAndChangesNothing(t *testing.T) {
	t.Parallel()
	u, _ := newForecastUser(t)
	u.wantText(u.ok(u.run("inventory", "forecast")).out, "within 30 days: 0")
	u.wantText(u.ok(u.run("inventory", "forecast", "capacity")).err, "No renewal is due")
	u.wantText(u.ok(u.run("inventory", "forecast", "anomalies")).out, "still learning")
	u.exits(2, u.run("inventory", "forecast", "--days", "0"))
	u.exits(2, u.run("inventory", "forecast", "capacty"))
	u.exits(4, u.run("inventory", "forecast", "--tenant", "defualt"))
	u.wantText(u.ok(u.run("inventory", "forecast", "accuracy")).out, "PRECISION", "baseline")

	prod := u.w.Cluster("prod")
	u.installNode(prod, "n1")
	u.installNode(prod, "n2")
	u.wantText(u.ok(u.run("inventory", "forecast", "renewals", "--days", "90", "--all")).out, "passes   prod/n1", "Pass: 2.")
	policy := filepath.Join(t.TempDir(), "policy.yaml")
	text := fmt.Sprintf("rules:\n  - name: sunset\n    deny: node.name == 'n2' && now > timestamp('%s')\n"+
		"    message: n2 is retired\n    remedy: ask the DBA\n", u.w.Log.Clock.Now().AddDate(0, 0, 20).UTC().Format(time.RFC3339))
	if err := os.WriteFile(policy, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	u.ok(u.run("certificate", "policy", "set", "sunset", "-f", policy))

	applied := u.w.Log.Store.Applied()
	u.wantText(u.exits(10, u.run("inventory", "forecast", "--days", "90")).out, "fails    prod/n2", "n2 is retired", "ask the DBA", "Pass: 1.")
	u.wantText(u.ok(u.run("inventory", "forecast", "capacity")).out, "system/controllers/csm1", "needs 4 days")
	if u.w.Log.Store.Applied() != applied {
		t.Error("a forecast wrote to the log")
	}
}

func TestForecastsAreScoredWhenTheirRenewalsEnd(t *testing.T) {
	t.Parallel()
	u, f := newForecastUser(t)
	prod := u.w.Cluster("prod")
	u.installNode(prod, "frozen")
	u.installNode(prod, "stuck-without-a-sign")
	released := u.w.Cluster("released")
	u.installNode(released, "n1")
	if err := u.w.Fleet.Freeze(t.Context(), prod+"/nodes/frozen", "incident", time.Time{}, "test"); err != nil {
		t.Fatal(err)
	}
	u.w.Pass(40 * 24 * time.Hour)
	u.w.RunLoop("forecast renewals")
	applied := u.w.Log.Store.Applied()
	if u.w.RunLoop("forecast renewals"); u.w.Log.Store.Applied() != applied {
		t.Error("an unchanged forecast was proposed again")
	}
	if all, err := f.Conditions(t.Context()); err != nil || len(all) != 1 || all[0].Resource != prod {
		t.Errorf("conditions %+v, %v", all, err)
	}
	if err := u.w.Fleet.Release(t.Context(), released, "handed over", "test"); err != nil {
		t.Fatal(err)
	}
	u.w.Pass(25 * 24 * time.Hour)
	u.w.RunLoop("forecast renewals")
	a, err := f.Accuracy(t.Context(), forecast.Everything)
	if err != nil || a.Failed != 2 || *a.Forecast.Precision != 1 || *a.Forecast.Recall != 0.5 || *a.Forecast.WarningDays < 14 ||
		*a.Baseline.Recall != 0 {
		t.Errorf("%+v, %v", a, err)
	}
}

func TestABurstRaisesOneSecurityEventAcrossLeadersAndGaps(t *testing.T) {
	t.Parallel()
	u, f := newForecastUser(t)
	u.w.Cluster("prod")
	leader := &forecast.Monitor{Forecaster: f}
	u.w.Pass(u.w.Log.Clock.Until(u.w.Log.Clock.Now().Truncate(time.Hour).Add(time.Hour + time.Minute)))
	interval := func(tenant string, refusals int, pause time.Duration) {
		t.Helper()
		if e := rest.RequestRefused.On("tenants/" + tenant); refusals > 0 {
			e.Result, e.Count = events.Refused, refusals
			if err := f.Events.RecordNow(t.Context(), e); err != nil {
				t.Fatal(err)
			}
		}
		u.w.Log.Clock.Advance(forecast.Interval + pause)
		for range 3 {
			if err := leader.Sample(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}
	for range anomaly.WarmUp + 12 {
		interval("default", 50, 0)
	}
	interval("default", 50, 3*time.Hour) // no leader: the gap must not count as a drop to zero
	leader = &forecast.Monitor{Forecaster: f}
	var rates forecast.RateReport
	raised := func() []events.Event {
		return slices.DeleteFunc(u.w.Log.Events(t), func(e events.Event) bool { return e.Type != forecast.RateUnusual.Name })
	}
	interval("default", 50, 0)
	if got := raised(); len(got) != 0 {
		t.Fatalf("a gap raised %+v", got)
	}
	interval("default", 900, 0)
	leader = &forecast.Monitor{Forecaster: f}
	interval("default", 950, 0)
	if got := raised(); len(got) != 1 || !got[0].Security || got[0].Tenant != "default" || got[0].Details["value"] != "900" {
		t.Fatalf("one burst raised %+v", got)
	}
	interval("no-such-tenant", 5, 0)
	u.w.Pass(0)
	u.wantText(u.ok(u.run("inventory", "forecast", "anomalies")).out, "tenants/default", "refusals", "900")
	out := u.ok(u.run("inventory", "forecast", "anomalies", "-o", "json")).out
	if err := json.Unmarshal([]byte(out), &rates); err != nil || rates.Learning || strings.Contains(out, "no-such-tenant") {
		t.Errorf("%v: %.300s", err, out)
	}
}

package servicelevel

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

const prod = "tenants/default/clusters/prod"

// fixture has made its first measurement at statetest.Start, which is noon on 1 March 2026.
type fixture struct {
	Levels
	t    *testing.T
	log  *statetest.Log
	rows statetest.Seeder
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t}
	f.log = statetest.New(t, registry.Module(), Module(), f.rows.Module())
	f.Levels = Levels{Store: f.log.Store, Log: f.log, Clock: f.log.Clock}
	f.rows.Insert(t, f.log, "clusters", statetest.Row{"name": prod})
	f.measureAfter(0)
	return f
}

func (f *fixture) measureAfter(gaps ...time.Duration) {
	f.t.Helper()
	for _, gap := range gaps {
		f.log.Clock.Advance(gap)
		if err := f.Measure(f.t.Context()); err != nil {
			f.t.Fatal(err)
		}
	}
}

func (f *fixture) figures(month, cluster string) Figures {
	f.t.Helper()
	all, err := f.Month(f.t.Context(), month)
	if err != nil {
		f.t.Fatal(err)
	}
	if i := slices.IndexFunc(all, func(g Figures) bool { return g.Cluster == cluster }); i >= 0 {
		return all[i]
	}
	return Figures{}
}

// outage returns the unavailable and the measured time.
func outage(f Figures) string {
	return fmt.Sprintf("%s of %s", time.Duration(f.Unavailable)*time.Millisecond, time.Duration(f.Measured)*time.Millisecond)
}

func TestAGapIsAnOutageOfTheControllersFromItsThirtiethSecond(t *testing.T) {
	t.Parallel()
	const s = time.Second
	for want, gaps := range map[string][]time.Duration{
		"0s of 0s":         {14 * s},
		"0s of 35s":        {15 * s, 20 * s},
		"0s of 30s":        {30 * s},
		"1s of 31s":        {31 * s},
		"1m0s of 2m15s":    {time.Minute, 15 * s, time.Minute},
		"59m30s of 1h0m0s": {time.Hour},
	} {
		f := newFixture(t)
		f.measureAfter(gaps...)
		got := f.figures("2026-03", "")
		if _, known := got.Availability(); outage(got) != want || known != (got.Measured > 0) {
			t.Errorf("gaps %v: %s, known: %t; want %s", gaps, outage(got), known, want)
		}
	}
}

func TestAnOutageIsSplitAmongItsMonths(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.measureAfter(time.Date(2026, time.May, 1, 1, 0, 0, 0, time.UTC).Sub(statetest.Start))
	for month, want := range map[string]string{"2026-03": "731h59m30s of 732h0m0s", "2026-04": "720h0m0s of 720h0m0s",
		"2026-05": "1h0m0s of 1h0m0s"} {
		if got := outage(f.figures(month, "")); got != want {
			t.Errorf("%s: got %s, want %s", month, got, want)
		}
	}
	f.measureAfter(time.Date(2028, time.April, 2, 0, 0, 0, 0, time.UTC).Sub(f.Clock.Now()))
	if months, err := f.Months(t.Context()); err != nil || len(months) != 25 || months[0] != "2028-04" || months[24] != "2026-04" {
		t.Errorf("the current month and the 24 before it are %v, %v", months, err)
	}
}

func TestAStoreIsAvailableWithAnUnexpiredCertificateFromCSM(t *testing.T) {
	t.Parallel()
	const proven = agentv1.InstallState_INSTALL_STATE_PROVEN
	in := func(d time.Duration) int64 { return statetest.Start.Add(d).UnixMilli() }
	for name, c := range map[string]struct {
		state       agentv1.InstallState
		notAfter    int64
		agent, want string
	}{
		"valid":              {proven, in(time.Hour), "active", "0s of 40s"},
		"expires meanwhile":  {proven, in(15 * time.Second), "active", "5s of 40s"},
		"expired":            {proven, in(-time.Hour), "suspended", "20s of 40s"},
		"its install failed": {agentv1.InstallState_INSTALL_STATE_FAILED, in(time.Hour), "active", "20s of 40s"},
		"rolled back":        {agentv1.InstallState_INSTALL_STATE_ROLLED_BACK, in(time.Hour), "active", "0s of 40s"},
		"of another CA":      {agentv1.InstallState_INSTALL_STATE_FOREIGN, in(-time.Hour), "active", "0s of 20s"},
		"empty":              {agentv1.InstallState_INSTALL_STATE_ABSENT, 0, "active", "0s of 20s"},
		"of a revoked agent": {proven, in(-time.Hour), "revoked", "0s of 20s"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			add := func(node string, state agentv1.InstallState, notAfter int64, agent string) {
				f.rows.Insert(t, f.log, "nodes", statetest.Row{"name": node, "uid": node, "cluster": prod})
				f.rows.Insert(t, f.log, "agents", statetest.Row{"uid": node, "state": agent})
				f.rows.Insert(t, f.log, "stores", statetest.Row{"name": node, "node": node, "state": int(state), "not_after_ms": notAfter})
			}
			add(prod+"/nodes/sound", proven, in(time.Hour), "active")
			add(prod+"/nodes/other", c.state, c.notAfter, c.agent)
			if f.measureAfter(20 * time.Second); outage(f.figures("2026-03", prod)) != c.want {
				t.Errorf("got %s, want %s", outage(f.figures("2026-03", prod)), c.want)
			}
		})
	}
}

func TestEachRenewalCountsOnceAndOnlyProvedOnesHaveATime(t *testing.T) {
	t.Parallel()
	const renew, proven = agentv1.MoveKind_MOVE_KIND_RENEW, agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN
	f := newFixture(t)
	for i, m := range []struct {
		kind         agentv1.MoveKind
		outcome      agentv1.MoveOutcome
		closed, took time.Duration
	}{
		{renew, proven, 5 * time.Second, 30 * time.Second},
		{renew, proven, 20 * time.Second, 10 * time.Second}, // at the very time of a measurement
		{renew, agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK, time.Second, time.Hour},
		{renew, agentv1.MoveOutcome_MOVE_OUTCOME_FAILED, 25 * time.Second, time.Hour},
		{renew, agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED, time.Second, time.Hour},
		{renew + 1, proven, time.Second, time.Hour},
	} {
		closed := statetest.Start.Add(m.closed)
		f.rows.Insert(t, f.log, "moves", statetest.Row{"claim": fmt.Sprint(i), "node": fmt.Sprint(i), "cluster": prod,
			"kind": int(m.kind), "outcome": int(m.outcome), "opened_ms": closed.Add(-m.took).UnixMilli(), "closed_ms": closed.UnixMilli()})
	}
	f.measureAfter(20*time.Second, 20*time.Second, 20*time.Second)
	got := f.figures("2026-03", prod)
	if got.Renewals != 2 || got.FailedRenewals != 2 || got.MeanRenewal() != 20*time.Second || got.LongestRenewal != 30*time.Second {
		t.Errorf("%+v", got)
	}
	if twice := got.Add(got); twice.Renewals != 4 || twice.MeanRenewal() != 20*time.Second || twice.LongestRenewal != 30*time.Second {
		t.Errorf("a tenant with two such clusters: %+v", twice)
	}
}

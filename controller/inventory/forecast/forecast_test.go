package forecast

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
)

var now = time.Date(2030, 3, 1, 12, 0, 0, 0, time.UTC)

func TestJudge(t *testing.T) {
	const node = "tenants/t/clusters/c/nodes/n"
	away := func(d time.Duration) func(*evidence) {
		return func(e *evidence) { e.node.Agent = registry.AgentView{Transition: now.Add(-d)} }
	}
	frozen := func(d time.Duration) func(*evidence) {
		return func(e *evidence) { e.cluster.freezes = freeze.List{{Scope: "tenants/t", Until: now.Add(d)}} }
	}
	history := func(failed ...bool) func(*evidence) {
		return func(e *evidence) {
			for _, f := range failed {
				e.cluster.installs[node] = append(e.cluster.installs[node], install{failed: f})
			}
		}
	}
	for name, c := range map[string]struct {
		change        func(*evidence)
		verdict, code string
	}{
		"healthy":               {func(*evidence) {}, Passes, ""},
		"agent restarts":        {away(time.Minute), AtRisk, "agent-away"},
		"between two pushes":    {func(e *evidence) { e.node.Agent = registry.AgentView{Pushed: true, Transition: now} }, Passes, ""},
		"agent is gone":         {away(2 * day), AtRisk, "agent-away"},
		"freeze ends in time":   {frozen(10 * day), Passes, ""},
		"freeze ends too late":  {frozen(12 * day), Fails, "frozen"},
		"one failed install":    {history(true, false), Passes, ""},
		"two failed installs":   {history(true, true), AtRisk, "installs-fail"},
		"repaired installs":     {history(false, true, true), Passes, ""},
		"flaky installs":        {history(false, true, true, false, true, true), AtRisk, "installs-fail"},
		"neighbour is stalled":  {func(e *evidence) { e.cluster.stalled = node + "2" }, AtRisk, "ring-waits"},
		"disks fill in time":    {func(e *evidence) { e.disksFull = now.Add(9 * day) }, AtRisk, "controller-disks-full"},
		"disks fill afterwards": {func(e *evidence) { e.disksFull = now.Add(11 * day) }, Passes, ""},
		"overdue":               {func(e *evidence) { e.store.due = now.Add(-2 * day) }, AtRisk, "overdue"},
		"shorter template":      {func(e *evidence) { e.newNotAfter = now.Add(20 * day) }, Passes, ""},
		"issuer ends": {func(e *evidence) { e.newNotAfter, e.issuerEnd = e.store.notAfter, e.store.notAfter },
			Fails, "issuer-expiring"},
	} {
		e := evidence{now: now, store: scheduledStore{name: node + "/stores/node", due: now.Add(10 * day), notAfter: now.Add(40 * day)},
			node: registry.Node{Name: node, Agent: registry.AgentView{Connected: true}}, newNotAfter: now.Add(100 * day),
			cluster: &clusterFacts{installs: map[string][]install{}}}
		c.change(&e)
		r := judge(e)
		if want := c.verdict != Passes && name != "agent restarts"; r.warns != want {
			t.Errorf("%s: the leader warns: %t", name, r.warns)
		}
		if r.Verdict != c.verdict || c.code != "" && (r.Causes[0].Code != c.code || r.Causes[0].Remedy == "") {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestTheIntervalOfATrendHoldsNineTimesInTen(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	const runs = 2000
	inside := 0
	for range runs {
		var days []sample
		value := 1000.0
		for d := range 44 {
			if value += 2 + 3*random.NormFloat64(); d < 14 && d != 5 && d != 6 { // two days are missing
				days = append(days, sample{start: now.Add(time.Duration(d) * day), value: value})
			}
		}
		trend, _ := fitTrend(days)
		if low, _, high := trend.at(30); low <= value && value <= high {
			inside++
		}
	}
	if share := float64(inside) / runs; math.Abs(share-0.9) > 0.03 {
		t.Errorf("the interval held in %.1f %% of simulated runs", 100*share)
	}
}

func TestForecastLimit(t *testing.T) {
	forecast := func(current float64, values ...float64) LimitForecast {
		var days []sample
		for i, v := range values {
			days = append(days, sample{start: now.Truncate(day).Add(time.Duration(i-len(values)) * day), value: v})
		}
		return forecastLimit(gauge{seriesKey{"c", diskUsed}, "% used", current, 95}, days, now)
	}
	if l := forecast(75, 70, 71.5, 72, 72.5, 74); !l.ExpectedTime.Equal(now.Add(20*day)) ||
		!l.EarliestTime.Before(l.ExpectedTime) || !l.LatestTime.After(l.ExpectedTime) {
		t.Errorf("a disk that grows by 1 a day: %v, %v, %v", l.EarliestTime, l.ExpectedTime, l.LatestTime)
	}
	if l := forecast(0, 0, 0, 0, 0, 0, 0, 0); l.Learning || !l.EarliestTime.IsZero() {
		t.Errorf("a week of zeros: %+v", l)
	}
	if l := forecast(50, 10); !l.Learning || !l.EarliestTime.IsZero() {
		t.Errorf("one day: %+v", l)
	}
	if l := forecast(96); !l.ExpectedTime.Equal(now) {
		t.Errorf("a full disk: %+v", l)
	}
}

func TestKnownRenewalsAreExactAndLaterOnesHaveAnInterval(t *testing.T) {
	days := renewalsPerDay(slices.Repeat([]scheduledStore{{due: now.Add(2 * day), lifetime: 90 * day}}, 900), now)
	if d := days[2]; d.Low != 900 || d.High != 900 || days[30].High != 0 {
		t.Errorf("day 2: %+v, day 30: %+v", d, days[30])
	}
	if d := days[60]; d.Low >= 100 || d.High <= 100 || d.High > 130 {
		t.Errorf("900 renewals spread over nine days, but day 60 has %+v", d)
	}
}

func TestClassifyCountsSummariesAndBulkRevocations(t *testing.T) {
	for _, c := range []struct {
		event  events.Event
		series string
		n      int
	}{
		{events.Event{Type: "login.fail", Result: events.Denied, Count: 500}, failedLogins, 500},
		{events.Event{Type: "certificate.revoke", Result: events.OK, Touched: []string{"a", "b"}}, revocations, 2},
		{events.Event{Type: "certificate.issue", Result: events.Refused}, refusals, 1},
		{events.Event{Type: "certificate.issue", Result: events.Failed}, "", 0},
		{RateUnusual.On(system), "", 0},
	} {
		if series, n := classify(c.event); series != c.series || n != c.n {
			t.Errorf("%+v counts %d times as %q", c.event, n, series)
		}
	}
}

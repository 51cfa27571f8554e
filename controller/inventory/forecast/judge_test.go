package forecast

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestAForecastNamesTheCausesOfItsOwnStoreWithTheCertainOnesFirst(t *testing.T) {
	t.Parallel()
	const node = "tenants/t/clusters/c/nodes/n"
	type change func(*evidence)
	obstacle := func(code, store string) change {
		return func(e *evidence) {
			e.cluster.obstacles[node] = append(e.cluster.obstacles[node], registry.Obstacle{Code: code, Store: store, Remedy: "look"})
		}
	}
	frozen := func(scope string, until time.Time) change {
		return func(e *evidence) { e.cluster.freezes = freeze.List{{Scope: scope, Until: until}} }
	}
	diskFull := func(store string) change {
		return func(e *evidence) {
			e.node.Instance.Findings = []registry.Finding{{Code: "store-disk-full", Store: store, Remedy: "free it"}}
		}
	}
	unreachable := func(way string, running bool) change {
		return func(e *evidence) {
			e.cluster.ringErrors = map[string]string{node: "connection refused"}
			e.node.Instance.Running, e.node.Instance.Reload = running, &storeupdate.Reload{Way: way}
		}
	}
	refused := func(e *evidence) { e.refusal = fault.New(fault.Refused, "policy", "the name is not allowed") }
	away := func(e *evidence) { e.node.Agent = registry.AgentView{Transition: now.Add(-day)} }
	overdue := func(e *evidence) { e.store.due = now.Add(-2 * day) }
	expiresWhenDue := func(e *evidence) { e.store.notAfter = e.store.due }
	for name, c := range map[string]struct {
		changes []change
		want    string
	}{
		"a policy refuses":                  {[]change{refused}, "fails policy"},
		"the agent is held":                 {[]change{obstacle("held", "")}, "fails held"},
		"the store is contested":            {[]change{obstacle("contested", "node")}, "fails contested"},
		"another store is contested":        {[]change{obstacle("contested", "client")}, "passes"},
		"a freeze without an end":           {[]change{frozen("system", time.Time{}), obstacle("frozen", "")}, "fails frozen"},
		"today's freeze ends in time":       {[]change{frozen(node, now.Add(day)), obstacle("frozen", "")}, "passes"},
		"another cluster is frozen":         {[]change{frozen("tenants/t/clusters/c2", time.Time{})}, "passes"},
		"a freeze outlasts the certificate": {[]change{expiresWhenDue, frozen(node, now.Add(10*day+time.Hour))}, "fails frozen"},
		"the store's disk is full":          {[]change{diskFull("node")}, "at-risk store-disk-full"},
		"another store's disk is full":      {[]change{diskFull("client")}, "passes"},
		"the ring waits for this node":      {[]change{away, func(e *evidence) { e.cluster.stalled = node }}, "at-risk agent-away"},
		"overdue for a known cause":         {[]change{overdue, away}, "at-risk agent-away"},
		"JMX is unreachable":                {[]change{unreachable("auto", true)}, "fails jmx-unreachable"},
		"an own command may still work":     {[]change{unreachable("command", true)}, "at-risk reload-unverified"},
		"polling needs no JMX":              {[]change{unreachable("poll", true)}, "passes"},
		"a stopped Cassandra needs no JMX":  {[]change{unreachable("auto", false)}, "passes"},
		"several causes":                    {[]change{away, refused, obstacle("held", "")}, "fails policy held agent-away"},
	} {
		e := evidence{now: now, store: scheduledStore{name: node + "/stores/node", due: now.Add(10 * day), notAfter: now.Add(40 * day)},
			node: registry.Node{Name: node, Agent: registry.AgentView{Connected: true}}, newNotAfter: now.Add(100 * day),
			cluster: &clusterFacts{obstacles: map[string][]registry.Obstacle{}}}
		for _, change := range c.changes {
			change(&e)
		}
		r := judge(e)
		got := r.Verdict
		for _, cause := range r.Causes {
			if got += " " + cause.Code; cause.Remedy == "" {
				t.Errorf("%s: %s has no remedy", name, cause.Code)
			}
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestATrendNeedsFourFullDays(t *testing.T) {
	t.Parallel()
	for fullDays, learning := range map[int]bool{3: true, 4: false} {
		var samples []sample
		for ago := fullDays; ago >= 0; ago-- {
			start := now.Add(-time.Duration(ago) * day)
			samples = append(samples, sample{start: start, value: float64(50 - 10*ago)}, sample{start: start.Add(time.Hour)})
		}
		// Today's count is still low, so the trend continues from yesterday's peak of 40.
		l := forecastLimit(gauge{seriesKey{"t", certificatesPerDay}, "certificates", 5, 100}, dailyPeaks(samples), now)
		if l.Learning != learning || !learning && !l.ExpectedTime.Equal(now.Add(6*day)) {
			t.Errorf("%d days: learning is %t, and the limit is reached at %s", fullDays, l.Learning, l.ExpectedTime)
		}
	}
}

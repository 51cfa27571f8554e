package ring

import (
	"context"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
)

// summarised returns a topology of racks, as in placed, whose keyspaces only stored summaries describe.
func summarised(racks string, all ...*agentv1.HealthFacts) Topology {
	var reports []healthReport
	for _, facts := range all {
		reports = append(reports, healthReport{facts: facts})
	}

	p := pictured(racks)
	p.summary = summaryOf(reports)
	return p
}

func placing(replicas uint32, scattered ...string) *agentv1.HealthFacts {
	return &agentv1.HealthFacts{Placement: &agentv1.Placement{Replicas: replicas, Scattered: scattered}}
}

func TestASummaryDecidesOnlyWithoutAListAndUntilTheUpgradeIsFinalized(t *testing.T) {
	withList := placing(3)
	withList.Keyspaces = &agentv1.Keyspaces{}

	for _, c := range []struct {
		name              string
		report            *agentv1.HealthFacts
		isFinalized, want bool
	}{
		{"a summary", placing(3), false, true},
		{"beside a list", withList, false, false},
		{"after finalizing", placing(3), true, false},
	} {
		r := enrolled(t, "a")
		r.report('a', &agentv1.InstanceFacts{Health: c.report})
		if c.isFinalized {
			r.Upgrade(t)
		}

		p := read(r, func(ctx context.Context, q state.Querier, cluster string) (Topology, error) {
			return TopologyOf(ctx, q, cluster, r.Clock.Now())
		})
		expect(t, c.name+": it decides", p.summary != nil, c.want)
		expect(t, c.name+": keyspaces are lacking", p.LacksKeyspaces(), !c.want)
	}

	expect(t, "an empty summary lacks keyspaces", Topology{summary: &summary{}}.LacksKeyspaces(), true)
}

func TestWithSummariesARackGoesAtOnceOnlyIfEachHoldsOneReplica(t *testing.T) {
	for _, c := range []struct {
		name, racks, nodes string
		report             *agentv1.HealthFacts
		want               string
	}{
		{"three racks", "a b c", "abc", placing(3), ""},
		{"two in the second data centre", "a b c|d e", "abcde", placing(3), "dc1 has 2 racks"},
		{"four replicas", "a b c", "abc", placing(4), "4 are needed"},
		{"no summary", "a b c", "abc", &agentv1.HealthFacts{}, "no agent has read"},
		{"SimpleStrategy", "a b c", "abc", placing(3, "shop"), "without regard to racks"},
		{"a coordinator has no rack", "a b c", "abcz", placing(3), ""},
	} {
		p := summarised(c.racks, c.report)
		expectPhrase(t, c.name, p.WhyOneByOne(p.nodes(c.nodes)), c.want)
	}

	p := summarised("a b c", placing(3, topology.AuthKeyspace))
	expectPhrase(t, "the roles are judged apart", p.WithoutLogins().WhyOneByOne(p.nodes("abc")), "")
	expect(t, "three racks", p.HasThreeRacks(p.nodes("abc")), true)
	expect(t, "two racks with agents", p.HasThreeRacks(p.nodes("ab")), false)
}

func TestWithSummariesTheWorstSummaryOfTheRolesCounts(t *testing.T) {
	type reports = []*agentv1.HealthFacts
	withAuth := func(replicas uint32) *agentv1.HealthFacts {
		return &agentv1.HealthFacts{Placement: &agentv1.Placement{AuthReplicas: replicas}}
	}
	single := &agentv1.HealthFacts{SingleReplica: []string{topology.AuthKeyspace}}

	for _, c := range []struct {
		name    string
		reports reports
		want    bool
	}{
		{"three replicas", reports{withAuth(3)}, false},
		{"one agent has read two", reports{withAuth(3), withAuth(2), withAuth(0)}, true},
		{"no count", reports{placing(3)}, false},
		{"no count, but SimpleStrategy", reports{placing(3, topology.AuthKeyspace)}, true},
		{"no count, but a single replica", reports{single, placing(3)}, true},
	} {
		expect(t, c.name, summarised("ab cd ef", c.reports...).RackHoldsLogins(), c.want)
	}
}

func TestWithSummariesARestartWaitsUnlessEachQuorumSurelyStays(t *testing.T) {
	thin := func(keyspace string, scattered ...string) *agentv1.HealthFacts {
		return &agentv1.HealthFacts{Placement: &agentv1.Placement{Thin: &keyspace, Scattered: scattered}}
	}
	safe := Restart{AreRacksSafe: true}

	for _, c := range []struct {
		name, node, missing string
		restart             Restart
		report              *agentv1.HealthFacts
		want                string
	}{
		{"its own rack", "a", "b", safe, thin(""), ""},
		{"its own rack may hold two replicas", "a", "b", Restart{}, thin(""), "b"},
		{"another rack", "a", "c", safe, thin(""), "c"},
		{"a node without a place", "a", "z", safe, thin(""), "z"},
		{"the restart of such a node", "z", "g", safe, thin(""), "g"},

		{"another data centre", "a", "g", Restart{UsesLogins: true}, thin(""), ""},
		{"two of its racks", "a", "gi", safe, thin(""), "gi"},
		{"two nodes of its rack", "a", "gh", safe, thin(""), ""},
		{"which may hold two replicas", "a", "gh", Restart{}, thin(""), "gh"},
		{"a thin keyspace", "a", "g", safe, thin("shop"), "g"},
		{"a summary that does not say", "a", "g", safe, placing(3), "g"},
		{"scattered roles", "a", "g", Restart{UsesLogins: true}, thin("", topology.AuthKeyspace), "g"},
		{"which no node reads", "a", "g", safe, thin("", topology.AuthKeyspace), ""},
	} {
		p := summarised("ab cd ef|gh i j", c.report, placing(3))
		c.restart.Nodes = p.nodes(c.node)
		expect(t, c.name, blockersIn(p, c.restart, p.nodes(c.missing)), c.want)
	}
}

func TestASummaryNeedsAReportAndEachRack(t *testing.T) {
	expect(t, "reports without a summary", hasOnlySummaries([]healthReport{{facts: &agentv1.HealthFacts{}}}), false)

	p := summarised("a b c", placing(3))
	expectPhrase(t, "a node without a rack", p.summary.whyOneByOne(append(p.nodes("abc"), Placement{Name: "z"})), "rack of z")
}

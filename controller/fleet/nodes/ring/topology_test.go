package ring

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
)

// placed returns a view of racks, such as "ab c|de": spaces separate the racks of a data centre, and bars the data centres dc0, dc1.
func placed(racks string) *agentv1.RingView {
	v := &agentv1.RingView{}
	for d, datacenter := range strings.Split(racks, "|") {
		for r, rack := range strings.Fields(datacenter) {
			for _, m := range listing(rack).Members {
				m.Datacenter, m.Rack = fmt.Sprint("dc", d), fmt.Sprint("r", r)
				v.Members = append(v.Members, m)
			}
		}
	}
	return v
}

func knownNodes(nodes string) (out []enrolledNode) {
	for _, n := range []byte(nodes) {
		out = append(out, enrolledNode{name: nameOf(n), hostID: idOf(n)})
	}
	return out
}

// topologyd returns the topology of racks, as in placed, in which each member is a node.
func pictured(racks string, keyspaces ...topology.Keyspace) Topology {
	r := newRoster(groupViews(viewsOf("a", placed(racks))), knownNodes(strings.NewReplacer(" ", "", "|", "").Replace(racks)))
	p := Topology{Ring: r.ring, roster: r}
	p.Keyspaces = keyspaces
	return p
}

// nodes returns these nodes with their places in the ring.
func (p Topology) nodes(names string) (out []Placement) {
	for _, n := range []byte(names) {
		at, _ := p.PlaceOf(nameOf(n))
		out = append(out, Placement{nameOf(n), at})
	}
	return out
}

// replicated returns a keyspace with a factor for each data centre.
func replicated(name string, factors ...int) topology.Keyspace {
	k := topology.Keyspace{Name: name, Strategy: topology.NetworkTopology, Factors: map[string]topology.Factor{}}
	for d, replicas := range factors {
		k.Factors[fmt.Sprint("dc", d)] = topology.Factor{Replicas: replicas}
	}
	return k
}

func TestViewsThatDisagreeMakeTheRingUnknown(t *testing.T) {
	joining := changed(placed("a b"), func(m []*agentv1.RingMember) { m[1].State = agentv1.RingState_RING_STATE_JOINING })
	unplaced := changed(placed("a b"), func(m []*agentv1.RingMember) { m[1].Datacenter, m[1].Rack = "", "" })

	for _, c := range []struct {
		name          string
		first, second *agentv1.RingView
		want          string
	}{
		{"the same", placed("a b"), placed("a b"), ""},
		{"a member more", placed("a b"), placed("a b c"), "only some nodes list"},
		{"a member less", placed("a b c"), placed("a b"), "different members"},
		{"one sees it join", placed("a b"), joining, "has joined"},
		{"another rack", placed("a b"), placed("ab"), "some nodes place"},
		{"no place at first", unplaced, placed("a b"), ""},
		{"no place later", placed("a b"), unplaced, ""},
	} {
		r := newRoster(groupViews(append(viewsOf("a", c.first), viewsOf("b", c.second)...)), nil)
		expectPhrase(t, c.name, strings.Join(r.ring.Unknown, ""), c.want)
	}
	expectPhrase(t, "no view", strings.Join(newRoster(nil, nil).ring.Unknown, ""), "no connected agent")
}

func TestANodeIsACoordinatorOnlyIfEachMemberIsAnotherNode(t *testing.T) {
	isCoordinator := func(node byte, views []View, known string) bool {
		return Topology{roster: newRoster(groupViews(views), knownNodes(known))}.IsCoordinator(nameOf(node))
	}
	views := viewsOf("a", placed("a b"))

	expect(t, "an unlisted node", isCoordinator('z', views, "abz"), true)
	expect(t, "a member", isCoordinator('a', views, "abz"), false)
	expect(t, "beside a member without an agent", isCoordinator('z', views, "az"), false)
	expect(t, "without a view", isCoordinator('z', nil, "abz"), false)
}

// keyspaceReport returns a report of one group of keyspaces, which is age old.
func keyspaceReport(age time.Duration, replicas uint32, names ...string) healthReport {
	group := &agentv1.KeyspaceGroup{Names: names, Factors: []*agentv1.ReplicationFactor{{Replicas: replicas}}}
	t := healthReport{seen: reportTime.Add(-age), facts: &agentv1.HealthFacts{Keyspaces: &agentv1.Keyspaces{Groups: []*agentv1.KeyspaceGroup{group}}}}
	copy(t.keyspaces[:], fmt.Sprint(replicas, names))
	return t
}

func TestThePictureHasEachRecentVersionOfAKeyspace(t *testing.T) {
	type reports = []healthReport
	shop, cutOff, many := keyspaceReport(0, 3, "shop"), keyspaceReport(0, 3, "logs"), keyspaceReport(0, 3, "logs")
	cutOff.facts.Keyspaces.Truncated, many.facts.Keyspaces.Groups[0].Unnamed = true, 7
	silent := healthReport{seen: reportTime, facts: &agentv1.HealthFacts{}}
	old := healthReport{seen: reportTime, facts: &agentv1.HealthFacts{Placement: &agentv1.Placement{}}}

	for _, c := range []struct {
		name                        string
		reports                     reports
		keyspaces, disputed, reason string
	}{
		{"one list", reports{silent, shop}, "[shop]", "", ""},
		{"a new keyspace", reports{shop, keyspaceReport(0, 3, "shop", "logs")}, "[shop logs]", "", ""},
		{"nothing new", reports{keyspaceReport(0, 3, "shop", "logs"), shop}, "[shop, logs]", "", ""},
		{"three versions", reports{shop, keyspaceReport(0, 2, "shop"), keyspaceReport(0, 1, "shop"), shop}, "[shop shop shop]", "shop", ""},
		{"unnamed ones", reports{many}, "[logs, 7 more]", "", ""},
		{"a cut list beside a whole one", reports{cutOff, shop}, "[logs shop]", "", "cut off"},
		{"an old list", reports{keyspaceReport(4*time.Hour, 3, "shop")}, "[]", "", "three hours"},
		{"only a summary", reports{old}, "[]", "", "over CQL"},
		{"no login", reports{silent}, "[]", "", "over CQL"},
	} {
		var p Topology
		p.addKeyspaces(testCluster, c.reports, reportTime)

		var names []string
		for _, k := range p.Keyspaces {
			names = append(names, k.Name)
		}
		expect(t, c.name+": keyspaces", fmt.Sprint(names), c.keyspaces)
		expect(t, c.name+": disputed", strings.Join(p.Disputed, " "), c.disputed)
		expectPhrase(t, c.name, strings.Join(p.Unknown, ""), c.reason)
	}
}

func TestARackMayGoAtOnceOnlyIfTheRingCanLoseIt(t *testing.T) {
	three, two := pictured("ab cd ef", replicated("shop", 3)), pictured("ab cd", replicated("shop", 3))
	misplaced := []Placement{{nameOf('a'), topology.Place{Datacenter: "dc0", Rack: "r1"}}}
	coordinator := []Placement{{nameOf('z'), misplaced[0].Place}}

	for _, c := range []struct {
		name     string
		topology Topology
		nodes    []Placement
		want     bool
	}{
		{"three racks", three, three.nodes("abcdef"), true},
		{"two racks", two, two.nodes("abcd"), false},
		{"an agent names another rack", three, misplaced, false},
		{"a coordinator does", three, coordinator, true},
	} {
		expect(t, c.name+": by rack", c.topology.WhyOneByOne(c.nodes) == "", c.want)
		expect(t, c.name+": three racks", c.topology.HasThreeRacks(c.nodes), c.want)
	}

	expect(t, "three replicas of the roles", pictured("ab cd ef", replicated(topology.AuthKeyspace, 3)).RackHoldsLogins(), false)
	expect(t, "one replica", pictured("ab cd ef", replicated(topology.AuthKeyspace, 1)).RackHoldsLogins(), true)
	expect(t, "one replica, and racks of one node", pictured("a b c", replicated(topology.AuthKeyspace, 1)).RackHoldsLogins(), false)
}

func TestKeyspacesAreLackingUnlessAListHasThem(t *testing.T) {
	expect(t, "nothing", Topology{}.LacksKeyspaces(), true)
	expect(t, "a list", pictured("a", replicated("shop", 1)).LacksKeyspaces(), false)
}

func blockersIn(p Topology, restart Restart, missing []Placement) string {
	blockers := p.Blockers(restart, missing)
	maps.DeleteFunc(blockers, func(_ string, blocks bool) bool { return !blocks })
	return letters(slices.Sorted(maps.Keys(blockers)))
}

func TestWhichMissingNodesHoldARestart(t *testing.T) {
	shop := replicated("shop", 3, 3)
	auth := func(factors ...int) topology.Keyspace { return replicated(topology.AuthKeyspace, factors...) }

	for _, c := range []struct {
		name       string
		keyspace   topology.Keyspace
		usesLogins bool
		missing    string
		want       string
	}{
		{"its own rack, and another data centre", shop, false, "bg", ""},
		{"another rack", shop, false, "bc", "c"},
		{"two that cost QUORUM only together", shop, false, "gh", "gh"},
		{"roles that no node reads", auth(2, 1), false, "g", ""},
		{"roles that lose QUORUM", auth(2, 1), true, "g", "g"},
		{"a neighbour, with three replicas of the roles", auth(3, 3), true, "b", ""},
		{"a neighbour, with one", auth(1), true, "b", "b"},
		{"the node itself, with one", auth(1), true, "a", ""},
		{"a coordinator, with one", auth(1), true, "z", ""},
		{"another data centre, with one here", auth(1), true, "g", ""},
	} {
		p := pictured("ab cd ef|g h i", c.keyspace)
		expect(t, c.name, blockersIn(p, Restart{Nodes: p.nodes("a"), UsesLogins: c.usesLogins}, p.nodes(c.missing)), c.want)
	}
}

func TestThePlanNamesEachKeyspaceThatARestartCanFail(t *testing.T) {
	outages := func(p Topology, nodes string) string {
		return strings.Join(p.DataOutages(namesOf(p.nodes(nodes))), "\n")
	}

	both := outages(pictured("ab c|d e", replicated("shop", 2, 2)), "abcde")
	expectPhrase(t, "two data centres", both, "shop can fail at LOCAL_QUORUM in dc0, dc1")
	expect(t, "sentences", strings.Count(both, "queries on"), 1)

	var many []topology.Keyspace
	for _, name := range strings.Split("stuvwxy", "") {
		many = append(many, replicated(name, 1))
	}
	expectPhrase(t, "many keyspaces", outages(pictured("a", many...), "a"), "so can some on x, y")

	unplaced := pictured("a b c", replicated("shop", 3))
	unplaced.roster.isMatched = false
	expectPhrase(t, "a node that may be any member", outages(unplaced, "az"), "unknown")
	expectPhrase(t, "no loss", outages(unplaced, "abc"), "")

	expectPhrase(t, "enough replicas", unplaced.NoOutage(), "none at ONE, LOCAL_QUORUM or QUORUM on shop")
	expectPhrase(t, "too few nodes", pictured("a", replicated("shop", 3)).NoOutage(), "none; the ring has too few nodes for a quorum of shop")
	expectPhrase(t, "no keyspace", pictured("a").NoOutage(), "seen no keyspace")
}

func TestLoginsFailAtTheLevelThatCassandraReadsRolesAt(t *testing.T) {
	for _, c := range []struct {
		name, level, version string
		replicas             int
		want                 bool
	}{
		{"three replicas", "LOCAL_QUORUM", "5.0.8", 3, false},
		{"ALL", "ALL", "5.0.8", 3, true},
		{"two replicas", "LOCAL_QUORUM", "5.0.8", 2, true},
		{"two replicas at the default level", "", "5.0.8", 2, true},
		{"two replicas at LOCAL_ONE", "LOCAL_ONE", "5.0.8", 2, false},
		{"4.0 reads one replica", "LOCAL_QUORUM", "4.0.13", 2, false},
		{"an unknown release may not", "LOCAL_QUORUM", "", 2, true},
	} {
		p := pictured("a b c", replicated(topology.AuthKeyspace, c.replicas), replicated("shop", 1))
		expect(t, c.name, p.LoginOutage(nameOf('a'), RoleReadLevel(c.level, c.version)) != "", c.want)
	}
}

func TestOnlyAWholeListGivesTheNamesOfAllKeyspaces(t *testing.T) {
	names := func(unnamed uint32) int {
		first, second := keyspaceReport(0, 3, "logs"), keyspaceReport(0, 3, "shop")
		first.facts.Keyspaces.Groups[0].Unnamed = unnamed

		var p Topology
		p.addKeyspaces(testCluster, []healthReport{first, second}, reportTime)
		return len(p.Names)
	}
	expect(t, "all are named", names(0), 2)
	expect(t, "some are only counted", names(7), 0)
}

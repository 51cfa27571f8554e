package securing_test

import (
	"encoding/hex"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// keyspacesOf reads "a:3 b:2" as factors by data centre, "3" as that of SimpleStrategy, and any other word as a strategy.
func keyspacesOf(replications map[string]string) *agentv1.Keyspaces {
	if replications == nil {
		return nil
	}

	list := &agentv1.Keyspaces{}
	for _, name := range slices.Sorted(maps.Keys(replications)) {
		group := &agentv1.KeyspaceGroup{Names: []string{name}, Strategy: replications[name]}
		for word := range strings.FieldsSeq(replications[name]) {
			if datacenter, factor, isByRack := strings.Cut(word, ":"); isByRack {
				replicas, _ := strconv.Atoi(factor)
				group.Strategy = topology.NetworkTopology
				group.Factors = append(group.Factors, &agentv1.ReplicationFactor{Datacenter: datacenter, Replicas: uint32(replicas)})
			} else if replicas, err := strconv.Atoi(word); err == nil {
				group.Strategy, group.Factors = topology.Simple, []*agentv1.ReplicationFactor{{Replicas: uint32(replicas)}}
			}
		}
		list.Groups = append(list.Groups, group)
	}
	return list
}

// makeCoordinator takes a node out of all listings, as join_ring: false does.
func (r *ring) makeCoordinator(number int) {
	r.nodes[number-1].ownsNoToken = true
}

func TestThePlanNamesTheKeyspacesAndTheConsistencyOfAnOutage(t *testing.T) {
	withLogins := stock
	withLogins.Authenticator = nodeconfig.Passwords

	for name, c := range map[string]struct {
		origin    nodeconfig.Settings
		places    string
		keyspaces map[string]string
		want      string
	}{
		"three replicas": {stock, "a1 a2 a3", map[string]string{"orders": "3", "shop": "a:3", "system_auth": "1"},
			"none at ONE, LOCAL_QUORUM or QUORUM on orders, shop"},
		"more replicas than any quorum finds": {stock, "a1 a2 a3", map[string]string{"seven": "7", "shop": "a:3"},
			"none at ONE, LOCAL_QUORUM or QUORUM on shop; the ring has too few nodes for a quorum of seven"},
		"no data": {stock, "a1 a2 a3", map[string]string{"system_auth": "1"}, "none: the agents have seen no keyspace of an application"},
		"one replica": {stock, "a1 a2 a3", map[string]string{"cache": "a:1", "shop": "a:3"},
			"queries on cache can fail at any consistency while a node restarts"},
		"two replicas": {stock, "a1 a2 a3", map[string]string{"shop": "a:2"},
			"queries on shop can fail at LOCAL_QUORUM in a and at QUORUM while a node restarts"},
		"fewer nodes than replicas": {stock, "a1 a2 a3 b1 b2", map[string]string{"shop": "a:3 b:3"},
			"b has two nodes, so each restart is an outage for queries that need both, as a quorum does; queries on shop can fail at LOCAL_QUORUM in b"},
		"roles with one replica": {withLogins, "a1 a2 a3", map[string]string{"shop": "a:3", "system_auth": "1"},
			"logins and permission checks can fail while a node restarts"},
		"roles with three replicas": {withLogins, "a1 a2 a3", map[string]string{"shop": "a:3", "system_auth": "a:3"}, "none at ONE"},
		"another strategy": {stock, "a1 a2 a3", map[string]string{"shop": "Other"},
			"unknown, because CSM does not know where Other puts the replicas of shop"},
		"unread keyspaces": {stock, "a1 a2 a3", nil, "unknown, because no agent has read the keyspaces"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := inRacks(t, c.origin, c.places)
			r.keyspaces = c.keyspaces
			r.stop()

			plan := r.plan()
			if got := plan.Impact.Outage; !strings.HasPrefix(got, c.want) {
				t.Errorf("outage: got %q, want %q", got, c.want)
			}
			if got, want := plan.Impact.Disrupts, !strings.HasPrefix(c.want, "none"); got != want {
				t.Errorf("disrupts: got %t, want %t", got, want)
			}
			if len(plan.Blockers) > 0 {
				t.Errorf("blockers: got %+v, want none", plan.Blockers)
			}
		})
	}
}

func TestAPlanThatReplicatesTheRolesFirstNamesNoOutageOfLogins(t *testing.T) {
	withLogins := stock
	withLogins.Authenticator = nodeconfig.Passwords

	for origin, want := range map[nodeconfig.Settings]string{stock: "none", withLogins: "logins"} {
		r := inRacks(t, origin, "a1 a2 a3")
		r.spec.Goal, r.keyspaces["system_auth"] = securing.Secure, "1"
		r.stop()

		if got := r.plan().Impact.Outage; !strings.HasPrefix(got, want) {
			t.Errorf("from %s: got %q, want %q", origin.Authenticator, got, want)
		}
	}
}

func TestRacksAreRefusedUnlessTheRingCanLoseEach(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(*ring)
		want    string
	}{
		"a rack without data":         {func(r *ring) { r.makeCoordinator(5) }, "a has 2 racks with data"},
		"more replicas than racks":    {func(r *ring) { r.keyspaces["shop"] = "a:4" }, "the rack a/1 can hold several replicas of shop"},
		"the file names another rack": {func(r *ring) { r.nodes[4].place.Rack = "2" }, "a has 2 racks with data"},
		"the list of keyspaces is cut": {func(r *ring) {
			r.nodes[1].amend = func() { r.nodes[1].Instance.Health.Keyspaces.Truncated = true }
		}, "the list of keyspaces is cut off"},
		"the nodes disagree": {func(r *ring) {
			r.nodes[1].amend = func() { r.nodes[1].Instance.Ring.Members[4].Rack = "2" }
		}, "some nodes place 10.0.1.5 in a/3, others in a/2"},
		"one agent has seen a new keyspace": {func(r *ring) {
			r.nodes[1].amend = func() { r.nodes[1].Instance.Health.Keyspaces = keyspacesOf(map[string]string{"shop": "3"}) }
		}, "can hold several replicas of shop"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := byRack(t, stock, "a1 a1 a2 a2 a3")
			c.prepare(r)
			r.stop()

			if got := r.plan().Blockers; len(got) != 1 || !strings.Contains(got[0].Message, c.want) {
				t.Errorf("blockers: got %+v, want one with %q", got, c.want)
			}
		})
	}
}

func TestAnOldListOfKeyspacesPromisesNothing(t *testing.T) {
	r := inRacks(t, stock, "a1 a2 a3")
	r.stop()
	r.w.Log.Clock.Advance(4 * time.Hour)

	if got, want := r.plan().Impact.Outage, "unknown, because the agents have not read the keyspaces"; !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEachDatacenterGetsACanaryWhateverTheSnitch(t *testing.T) {
	r := inRacks(t, stock.After(nodeconfig.Require, false), "a1 a2 a3 b1 b2 b3")
	r.spec.Goal, r.spec.Quiet = securing.Secure, time.Minute
	for _, n := range r.nodes {
		n.Instance.Datacenter, n.Instance.Rack = "", ""
	}
	r.stop()

	if got, want := r.course(), "n1 n4 ~ n2 n3 n5 n6"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestARunHoldsBeforeAnOutageThatItsPlanHasNotNamed(t *testing.T) {
	r := inRacks(t, stock, "a1 a2 a3")
	r.keyspaces["cache"] = "a:1"
	r.stop()

	r.keyspaces["shop"] = "a:2" // no agent has read that yet
	if got := r.plan().Impact.Outage; strings.Contains(got, "shop") {
		t.Fatalf("got the outage %q, want one that names only cache", got)
	}
	r.start()
	r.stuckOn(cause.Cause{Code: cause.QueriesFail, Node: "n1", Name: "shop at QUORUM"}, "")

	if err := r.set(securing.Resume, nil, nil); err != nil {
		t.Fatal(err)
	}
	r.until(securing.Done)
	r.restarted("n1 n2 n3")
}

func TestALossThatIsLearnedAfterThePlanMakesItStale(t *testing.T) {
	for replication, want := range map[string]bool{"a:2": true, "a:3": false} {
		r := inRacks(t, stock, "a1 a2 a3")
		r.stop()
		hash, err := hex.DecodeString(r.plan().Hash)
		r.must(err)

		r.keyspaces["orders"] = replication
		r.stop()
		_, err = r.Start(t.Context(), r.spec, hash, "test", "ada")
		if got := fault.HasReason(err, "plan-stale"); got != want || !got && err != nil {
			t.Errorf("a new keyspace with %s: got %v, want stale=%t", replication, err, want)
		}
	}
}

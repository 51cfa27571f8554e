package securing_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/authreads"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// inDatacenters returns a ring with one node in each of the named data centres, which reads roles at level.
func inDatacenters(t *testing.T, origin nodeconfig.Settings, level string, datacenters ...string) *ring {
	origin.AuthReads = level
	r := toSecure(t, len(datacenters), origin)
	for i, n := range r.nodes {
		n.Instance.Datacenter = datacenters[i]
	}
	r.relist()
	return r
}

func (r *ring) secureAll() {
	r.t.Helper()
	r.start()
	r.answer()
	r.answer()
	r.until(securing.Done)
}

func (r *ring) readRolesAt(want ...string) {
	r.t.Helper()
	var got []string
	for _, n := range r.nodes {
		got = append(got, n.running.AuthReads)
	}
	if !slices.Equal(got, want) {
		r.t.Errorf("levels: got %q, want %q", got, want)
	}
}

func (r *ring) reportsThatLoginsNeedBoth() bool {
	r.t.Helper()
	c, err := state.Read(r.t.Context(), r.Store, func(ctx context.Context, q state.Querier) (protection.Cluster, error) {
		return protection.ReadCluster(ctx, q, r.spec.Cluster, r.Clock.Now())
	})
	r.must(err)
	return slices.ContainsFunc(c.Conditions(), func(c health.Condition) bool { return c.Type == "logins-need-both-nodes" })
}

func announcesLoginOutage(p securing.MigrationPlan, remedy string) bool {
	return slices.ContainsFunc(p.Outages, func(text string) bool {
		return strings.Contains(text, "logins need both") && strings.Contains(text, remedy)
	})
}

const one, quorum = authreads.OneReplica, authreads.Default

func TestOnlySmallDatacentersReadOneReplica(t *testing.T) {
	r := inDatacenters(t, stock, quorum, "dc1", "dc1", "dc1", "dc2", "dc2", "dc3")
	if p := r.plan(); p.Secure.Restarts != 18 || announcesLoginOutage(p, "") {
		t.Errorf("got %d restarts and %q, want 18 and no outage of logins", p.Secure.Restarts, p.Outages)
	}

	r.secureAll()
	r.readRolesAt(quorum, quorum, quorum, one, one, one)
	if r.reportsThatLoginsNeedBoth() {
		t.Error("got logins-need-both-nodes, want no such condition")
	}

	for datacenter, want := range map[string]string{"dc2": "", "dc3": one} {
		n := r.join(stock)
		n.Instance.Datacenter, n.down = datacenter, true
		r.turn()

		target, _, err := r.w.Fleet.Target(t.Context(), n.Node)
		r.must(err)
		if got := target.Protection.Model.AuthReads; got != want {
			t.Errorf("a new node of %s: got %q, want %q", datacenter, got, want)
		}
	}
}

// bindsLocalLogins returns the nodes whose agents are told to keep that protection.
func (r *ring) bindsLocalLogins() (ids []string) {
	r.t.Helper()
	for _, n := range r.nodes {
		target, _, err := r.w.Fleet.Target(r.t.Context(), n.Node)
		r.must(err)
		if slices.Contains(target.Protection.Required, nodeconfig.LocalLogins) {
			ids = append(ids, resource.Last(n.Node))
		}
	}
	return ids
}

func TestLocalLoginsBindADatacenterOnlyWhileItIsSmall(t *testing.T) {
	r := inDatacenters(t, stock, quorum, "dc1", "dc1", "dc1", "dc2", "dc2")
	r.secureAll()
	if got, want := r.bindsLocalLogins(), []string{"n4", "n5"}; !slices.Equal(got, want) {
		t.Errorf("bound nodes: got %q, want %q", got, want)
	}
	if got := r.plan().Secure.Restarts; got != 0 {
		t.Errorf("restarts of a further run: got %d, want none for the nodes of dc1", got)
	}

	r.join(stock).Instance.Datacenter = "dc2"
	r.relist()
	if got := r.bindsLocalLogins(); len(got) > 0 {
		t.Errorf("bound nodes after a third has joined dc2: got %q, want none", got)
	}
}

func TestADatacenterThatHasOutgrownTwoNodesReadsAQuorumAgain(t *testing.T) {
	r := inDatacenters(t, stock, quorum, "dc1", "dc1", "dc2", "dc2")
	r.secureAll()
	third := *nodeconfig.FromProto(r.nodes[2].facts.Running)
	third.AuthReads = quorum
	r.join(third).Instance.Datacenter = "dc2"
	r.relist()

	r.restarts = nil
	r.start()
	r.until(securing.Done)

	r.restarted("n4 n3")
	r.readRolesAt(one, one, quorum, quorum, quorum)
	if got := r.plan().Secure.Restarts; got != 0 {
		t.Errorf("restarts of a further run: got %d, want none", got)
	}
}

func TestAnOperatorsLevelInALargeDatacenterChangesOnlyOnRequest(t *testing.T) {
	r := inDatacenters(t, stock, one, "dc1", "dc1", "dc1")
	r.secureAll()
	r.readRolesAt(one, one, one)

	r.spec.Add = []string{securing.StageQuorumLogins}
	r.start()
	r.until(securing.Done)
	r.readRolesAt(quorum, quorum, quorum)
}

func TestALevelThatTheRingHasAlreadyBecomesAProtection(t *testing.T) {
	r := inDatacenters(t, stock, one, "dc1", "dc1")
	r.secureAll()
	if got := r.bindsLocalLogins(); len(got) != 2 {
		t.Errorf("bound nodes: got %q, want both", got)
	}
}

func TestACloudsSnitchHidesNoSmallDatacenter(t *testing.T) {
	r := inDatacenters(t, stock, quorum, "", "", "", "")
	for i, members := range []uint32{3, 3, 3, 1} {
		r.nodes[i].facts.Doors = &agentv1.DoorFacts{DatacenterMembers: members}
	}
	r.turn()

	r.secureAll()
	r.readRolesAt(quorum, quorum, quorum, one)
}

func TestTwoNodesWithoutLocalLoginsAreAnOutageUntilTheyAreAdded(t *testing.T) {
	r := inDatacenters(t, stock, quorum, "dc1", "dc1")
	r.spec.Skip = []string{securing.StageLocalLogins}
	if p := r.plan(); !announcesLoginOutage(p, "--add local-logins") {
		t.Errorf("outages: got %q, want that of logins", p.Outages)
	}

	r.secureAll()
	if !r.reportsThatLoginsNeedBoth() {
		t.Error("got no condition, want logins-need-both-nodes")
	}

	r.spec = securing.Spec{Cluster: r.spec.Cluster, Goal: securing.Restart}
	if p := r.plan(); !announcesLoginOutage(p, "during each restart") {
		t.Errorf("outages of a rolling restart: got %q, want that of logins", p.Outages)
	}

	r.spec.Goal, r.spec.Skip = securing.Secure, []string{"replication", "superuser"}
	if got := r.plan().Secure.Restarts; got != 0 {
		t.Errorf("restarts without --add: got %d, want 0", got)
	}

	r.spec.Add, r.restarts = []string{securing.StageLocalLogins}, nil
	r.start()
	r.until(securing.Done)
	r.restarted("n1 n2")
	r.readRolesAt(one, one)
	if r.reportsThatLoginsNeedBoth() {
		t.Error("got logins-need-both-nodes, want it gone")
	}

	r.must(r.set(securing.Back, nil, nil))
	r.until(securing.RolledBack)
	r.readRolesAt(quorum, quorum)
}

func TestExistingLoginsReadOneReplicaBeforeTheSecondIsAdded(t *testing.T) {
	origin := stock
	origin.Authenticator = nodeconfig.Passwords
	r := inDatacenters(t, origin, quorum, "dc1", "dc1")

	r.start()
	r.until("needs your passwords")
	r.readRolesAt(one, one)
}

func TestThePlanSaysWhyItCannotChangeTheLevel(t *testing.T) {
	for level, want := range map[string]string{"": "the agent of n1 has not reported", "QUORUM": "sets auth_read_consistency_level to QUORUM"} {
		r := inDatacenters(t, stock, level, "dc1", "dc1")

		p := r.plan()
		if got := stageState(p, securing.StageLocalLogins); got != "absent" {
			t.Errorf("level %q: got the stage %s, want it absent", level, got)
		}
		if !announcesLoginOutage(p, want) {
			t.Errorf("level %q: got %q, want an outage with %q", level, p.Outages, want)
		}
	}
}

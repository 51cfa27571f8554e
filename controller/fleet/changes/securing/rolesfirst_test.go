package securing_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

var stockWithLogins = nodeconfig.Settings{Authenticator: nodeconfig.Passwords, Internode: stock.Internode, Client: stock.Client, Access: stock.Access}

// withLogins returns a ring to secure, whose roles have one replica and whose agents can relay.
func withLogins(t *testing.T, origin nodeconfig.Settings, places string) *ring {
	t.Parallel()
	r := inRacks(t, origin, places)
	r.spec.Goal, r.keyspaces["system_auth"] = securing.Secure, "1"
	for _, n := range r.nodes {
		n.facts.CanRelay = true
	}
	r.stop()
	return r
}

// takeAgentsLogin keeps the agents from reading the keyspaces until giveBack.
func (r *ring) takeAgentsLogin() (giveBack func()) {
	hasLogin := false
	for _, n := range r.nodes {
		n.amend = func() {
			if !hasLogin {
				n.Instance.Health.Keyspaces = nil
			}
		}
	}
	r.stop()
	return func() { hasLogin = true }
}

// replicate sends the passwords, and does what the run asks for.
func (r *ring) replicate() {
	r.t.Helper()
	if r.answer().Replicate {
		r.keyspaces["system_auth"] = r.keyspaces["shop"]
	}
}

func (r *ring) wantRelays(want string) {
	r.t.Helper()
	var names []string
	for _, n := range r.nodes {
		target, _, err := r.w.Fleet.Target(r.t.Context(), n.Node)
		r.must(err)
		if target.Migration.GetRelay() {
			names = append(names, n.name)
		}
	}

	if got := strings.Join(names, " "); got != want {
		r.t.Errorf("relays: got %q, want %q", got, want)
	}
}

func wantText(t *testing.T, what string, got any, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		t.Errorf("%s: got %v, want it to have %q", what, got, want)
	}
}

func TestARingWithLoginsGetsItsRolesBeforeItsFirstRestart(t *testing.T) {
	r := withLogins(t, stockWithLogins, "a1 a2 a3")
	plan := r.plan()
	wantText(t, "outage", plan.Impact.Outage, "none at ONE")
	wantText(t, "restarts", plan.Impact.Restarts, "CSM first replicates and repairs system_auth")
	wantText(t, "first stage", plan.Secure.Stages[0].Name, securing.StageReplication)
	r.wantRelays("")

	r.start()
	r.stuckAt("needs your passwords", "")
	r.wantRelays("n1 n2 n3")
	r.allRun(stockWithLogins)
	wantText(t, "phase of n1", r.status().Nodes[0].Phase, "pending")

	r.replicate()
	for range 3 {
		if r.waitsFor("outage-unplanned") {
			t.Errorf("got %+v, want no wait that rests on the old replication", r.status().Awaits)
		}
		r.turn()
	}

	r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n2"})
	r.wantRelays("n2 n3")
	r.answer()
	r.wantRelays("")
	r.until(securing.Done)
}

func TestAgentsGetTimeToUseTheirNewLogin(t *testing.T) {
	origin := withoutCertificates()
	origin.Authenticator = nodeconfig.Passwords
	r := withLogins(t, origin, "a1 a2 a3")
	n1 := r.nodes[0]
	n1.amend = func() { n1.Instance.Clients.Reason, n1.Instance.Clients.Unseen = "cql-no-login", "it has no login" }
	r.stop()

	r.start()
	r.replicate()
	for range 12 {
		if r.turn(); r.waitsFor("clients-unknown") {
			t.Fatalf("got %+v, want no wait for a person in the first minute", r.status().Awaits)
		}
	}

	r.w.Log.Clock.Advance(3 * time.Minute)
	r.stuckOn(cause.Cause{Code: cause.ClientsUnlisted, Node: "n1"}, "")
}

func TestARingWithoutLoginsNeedsNoRelay(t *testing.T) {
	r := withLogins(t, stock, "a1 a2 a3")
	r.start()
	r.wantRelays("")
	r.stuckAt("needs your passwords", "n1 n2 n3")
}

func TestARollbackEndsTheRelays(t *testing.T) {
	r := withLogins(t, stockWithLogins, "a1 a2 a3")
	r.start()
	r.replicate()
	r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n2"})

	r.must(r.set(securing.Back, nil, nil))
	r.wantRelays("")
	r.until(securing.RolledBack)
	r.allRun(stockWithLogins)
}

func TestTheFirstRestartWaitsForANodeThatTheRepairNeeds(t *testing.T) {
	r := withLogins(t, stockWithLogins, "a1 a2 a3 b1 b2 b3")
	r.stop(6)
	r.start()
	r.stuckAt("the repair of system_auth needs each node", "")
}

func TestPodsGetTheirRolesBeforeTheFirstPatch(t *testing.T) {
	r := withLogins(t, stockWithLogins, "a1 a2 a3")
	r.makePods(r.nodes...)
	r.start()
	r.replicate()
	r.untilCause(cause.Cause{Code: cause.AwaitsPatch})
	r.wantRelays("n1 n2 n3")
}

func TestThePlanNamesTheOutageOfLoginsThatItCannotAvoid(t *testing.T) {
	for name, c := range map[string]struct {
		places  string
		prepare func(*ring)
		want    string
	}{
		"cql.off":        {"a1 a2 a3", func(r *ring) { r.nodes[1].facts.CanRelay = false }, "To replicate it first, remove cql.off from agent.yaml on n2"},
		"no replication": {"a1 a2 a3", func(r *ring) { r.spec.Skip = []string{securing.StageReplication} }, "too few replicas"},
		"a pair of nodes": {"a1 a2", func(r *ring) {
			for _, n := range r.nodes {
				n.file.AuthReads, n.running.AuthReads = "LOCAL_QUORUM", "LOCAL_QUORUM"
			}
		}, "during the first restart"},
	} {
		t.Run(name, func(t *testing.T) {
			r := withLogins(t, stockWithLogins, c.places)
			c.prepare(r)
			r.turn()

			plan := r.plan()
			wantText(t, "outage", plan.Impact.Outage, "logins")
			wantText(t, "warnings", plan.Secure.Warnings, c.want)

			r.start()
			r.replicate()
			r.answer()
			r.until(securing.Done)
		})
	}
}

func TestRacksAreAcceptedBeforeTheAgentsHaveALogin(t *testing.T) {
	for name, c := range map[string]struct {
		origin     nodeconfig.Settings
		shop, want string
	}{
		"without TLS":           {stockWithLogins, "a:3", "1 1 2 2"},
		"with TLS":              {stockWithLogins.After(nodeconfig.Encrypt, false), "a:3", "1 1 2 2"},
		"replicas ignore racks": {stockWithLogins, "3", "1 1 1 1 1 1"},
	} {
		t.Run(name, func(t *testing.T) {
			r := withLogins(t, c.origin, "a1 a1 a2 a2 a3 a3")
			r.spec.ByRack, r.keyspaces["shop"] = true, c.shop
			giveLogin := r.takeAgentsLogin()

			plan := r.plan()
			wantText(t, "outage", plan.Impact.Outage, "unknown until the agents have their login")
			wantText(t, "restarts", plan.Impact.Restarts, "one node at a time if the keyspaces")
			wantText(t, "time", plan.Impact.Time, "one node at a time")

			r.start()
			r.replicate()
			r.stuckOn(cause.Cause{Code: cause.OutageUnknown}, "")

			giveLogin()
			r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n6"})
			r.turn()
			if got := r.batches(); got != c.want {
				t.Errorf("batches: got %q, want %q", got, c.want)
			}
		})
	}
}

func TestThePlanOfASmallDatacenterPromisesNoWait(t *testing.T) {
	r := withLogins(t, stockWithLogins, "a1 a2 a3 b1 b2")
	r.takeAgentsLogin()

	wantText(t, "outage", r.plan().Impact.Outage, "a restart can fail queries and logins that have fewer than three replicas")
}

func TestARefusalOfRacksNamesItsCause(t *testing.T) {
	for name, c := range map[string]struct {
		places  string
		prepare func(*ring)
		want    string
	}{
		"two racks":    {"a1 a1 a2", func(*ring) {}, "a has 2 racks with data"},
		"cql.off":      {"a1 a2 a3", func(r *ring) { r.nodes[2].facts.CanRelay = false }, "remove cql.off from agent.yaml on n3"},
		"another goal": {"a1 a2 a3", func(r *ring) { r.spec.Goal = securing.Restart }, "the agents need a login"},
	} {
		t.Run(name, func(t *testing.T) {
			r := withLogins(t, stockWithLogins, c.places)
			r.spec.ByRack = true
			c.prepare(r)
			r.takeAgentsLogin()

			wantText(t, "blockers", r.plan().Blockers, c.want)
		})
	}
}

func TestEachOutageThatThePlanCouldNotKnowNeedsItsOwnConsent(t *testing.T) {
	r := withLogins(t, stockWithLogins, "a1 a2 a3")
	r.spec.Skip, r.keyspaces["cache"] = []string{securing.StageReplication}, "a:1"
	giveLogin := r.takeAgentsLogin()

	r.start()
	r.replicate()
	giveLogin()
	r.stuckAt("queries on cache", "")

	r.must(r.set(securing.Resume, nil, nil))
	r.stuckOn(cause.Cause{Code: cause.LoginsFail, Node: "n1"}, "")

	r.must(r.set(securing.Resume, nil, nil))
	r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n2"})
}

func TestARunHoldsBeforeAnOutageOfLoginsThatItsPlanHasNotNamed(t *testing.T) {
	r := inRacks(t, stockWithLogins, "a1 a2 a3")
	r.stop()

	r.keyspaces["system_auth"] = "1" // no agent has read that yet
	r.start()
	r.stuckOn(cause.Cause{Code: cause.LoginsFail, Node: "n1"}, "")

	r.keyspaces["system_auth"] = "a:3"
	r.until(securing.Done)
}

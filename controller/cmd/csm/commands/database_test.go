//go:build components

package commands_test

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const shopRoles = `roles:
  - name: shop_reader
    grants: [{keyspace: shop, permissions: [SELECT]}]
  - {name: alice, login: true, member_of: [shop_reader]}
  - {name: carl, login: true, member_of: [shop_reader]}
`

// withDatabase returns an administrator whose controller manages the roles of the ring prod, and has given it shopRoles.
func withDatabase(t *testing.T) (user, *cassandra) {
	u := newUser(t)
	ring := u.startCassandra()
	u.env["CSM_CLUSTER"] = "prod"
	u.prints(0, "db connect", "CREATE ROLE IF NOT EXISTS 'csm' WITH LOGIN = true", "GRANT CREATE ON ALL ROLES TO 'csm';")
	u.w.StartLoop("update database roles")
	go func() { // the loop waits between the steps that end a role
		for tick := time.Tick(50 * time.Millisecond); t.Context().Err() == nil; <-tick {
			u.w.Log.Clock.Advance(50 * time.Millisecond)
		}
	}()
	u.prints(10, "db plan -f "+u.file("roles.yaml", shopRoles), "CREATE ROLE 'shop_reader'", "GRANT 'shop_reader' TO 'alice'")
	u.prints(0, "db apply -f ~/roles.yaml --yes")
	return u, ring
}

func TestRolesAreAppliedRepairedAndDropped(t *testing.T) {
	t.Parallel()
	u, ring := withDatabase(t)
	u.prints(0, "db plan", "no changes")
	u.prints(0, "db check", "password")
	u.prints(0, "db status", "password")
	u.prints(0, "db roles", "alice", "shop_reader", "active")

	ring.answer("REVOKE 'shop_reader' FROM 'alice'", 0)
	u.prints(10, "db check", "roles changed outside CSM: 1")
	u.prints(0, "db roles alice", "GRANT 'shop_reader' TO 'alice'")
	u.prints(0, "db apply --yes")
	u.prints(0, "db check")

	u.prints(0, "db apply --yes -f "+u.file("roles.yaml", strings.Replace(shopRoles, "  - {name: carl", "#", 1)))
	u.prints(0, "db roles --state ended", "carl")
	u.confirms("db disconnect --reason moved")
	u.prints(4, "db status", "csm db connect")
	if ring.has("carl") || !ring.has("alice") {
		t.Error("the ring must lose carl and keep alice")
	}
}

func TestTheWarningAboutARingEndsSoonAfterItsRestart(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	node := u.startCassandra().agent
	u.env["CSM_CLUSTER"] = "prod"
	u.prints(0, "db connect")

	const warning, closedPort = "cannot reach Cassandra", 1
	port := node.Instance.NativePort
	node.Instance.NativePort = closedPort
	node.Report()
	u.w.StartLoop("update database roles")
	u.awaits("db status", warning)

	node.Instance.NativePort = port
	node.Report()

	const step, want = 100 * time.Millisecond, 20 * time.Second
	for waited := time.Duration(0); strings.Contains(u.run("db", "status").out, warning); waited += step {
		if waited > want {
			t.Fatalf("got the warning after %s, want it gone before the next regular survey", want)
		}
		u.w.Log.Clock.Advance(step)
	}
}

func TestANewLoginDuringACheckMakesNoNodeLookSilent(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	ring := u.startCassandra()
	u.env["CSM_CLUSTER"] = "prod"
	u.prints(0, "db connect")

	asked := make(chan struct{})
	ring.beforeSettings.Store(new(func() {
		close(asked)
		<-t.Context().Done()
	}))
	checked := make(chan result, 1)
	go func() { checked <- u.run("db", "check") }()

	select {
	case <-asked:
	case got := <-checked:
		t.Fatalf("the first check: got %+v, want it to ask for the node's settings", got)
	}
	u.prints(0, "db connect --new-password")
	u.prints(0, "db check")

	if got := <-checked; got.code != 0 {
		t.Errorf("the first check: got %+v, want exit code 0", got)
	}
}

func TestAnExistingRoleIsAdoptedAndConfirmationsNameWhoLosesAccess(t *testing.T) {
	t.Parallel()
	u, ring := withDatabase(t)
	ring.mu.Lock()
	ring.roles["dashboard"] = &cassandraRole{login: true, memberOf: []string{"carl"}}
	ring.mu.Unlock()
	u.prints(0, "app create orders")
	u.prints(0, "bundle create orders --role shop_reader --out ~/orders.zip")
	exported := u.file("all.yaml", u.prints(0, "db export", "name: dashboard", `"cassandra" is left out`))
	u.prints(0, "db plan -f "+exported, "no changes")
	u.prints(0, "db apply --yes -f "+exported)
	u.prints(0, "db roles dashboard", "active")

	const loss = `the login "dashboard" loses SELECT ON KEYSPACE "shop"`
	u.prints(0, "db apply --dry-run -f "+u.file("none.yaml", "roles: []"), loss, "of the bundle orders-prod loses SELECT")
	u.prints(0, "db review start q4")
	u.prints(0, "db review revoke q4 carl --dry-run", loss)
	u.prints(0, "app delete orders --dry-run", "the bundle orders-prod")

	u.prints(0, "db apply --yes -f ~/roles.yaml", "stops managing")
	u.awaits("audit search -o json", "database-role.hand-back")
	if u.prints(4, "db roles dashboard"); !ring.has("dashboard") {
		t.Error("the role that was handed back is dropped")
	}
}

func TestAReviewKeepsOneLoginAndEndsAnother(t *testing.T) {
	t.Parallel()
	u, ring := withDatabase(t)
	u.prints(0, "db review start q4 --due 7d --title Autumn")
	u.prints(0, "db review get q4", "alice", "SUPERUSER", "SELECT ON KEYSPACE")
	u.prints(0, "db review keep q4 alice --reason needed", "alice", "keep")
	u.prints(0, "db review revoke q4 carl --reason left --yes", "carl", "revoke")
	u.awaits("db roles --state ended", "carl")
	u.prints(0, "db review close q4 --yes")
	u.prints(0, "db review list", "q4", "closed")
	u.prints(0, "db review export q4", ",needed,", ",undecided,", ",ended\n")
	if ring.has("carl") || !ring.has("alice") {
		t.Error("the ring must lose carl and keep alice")
	}
}

func TestTemporaryAccessNeedsAnApprovalAndEndsEarly(t *testing.T) {
	t.Parallel()
	ada, ring := withDatabase(t)
	sam := ada.holding("sam", "security-officer", "tenants/default")
	const request = "db access request --role shop_reader --ttl 2h --reason incident --out ~/access.zip"
	id := ada.pending(ada.run(ada.words(request)...))
	sam.prints(0, "approval approve "+id+" --yes")
	ada.prints(0, request, "access.zip")
	ada.prints(0, "db access list", id, "shop_reader", "active")
	role := ada.find(`"loginRole": "(.*)"`, ada.prints(0, "db access get "+id+" -o json"))
	if !ring.has(role) || unzip(t, ada.path("access.zip"))["cert"] == "" {
		t.Errorf("the ring lacks the role %s, or the bundle is empty", role)
	}
	ada.prints(0, "db access revoke "+id+" --yes")
	ada.awaits("db access get "+id, "no access from")
	if ring.has(role) {
		t.Errorf("the ring still has the role %s", role)
	}
}

func TestABundleIsCreatedRenewedDownloadedAndRevoked(t *testing.T) {
	t.Parallel()
	u, ring := withDatabase(t)
	u.w.StartLoop("end bundles")
	u.prints(0, "user create bob --no-password")
	u.prints(0, "app create orders --owner user:bob")
	u.prints(0, "app get orders", "user:bob")
	u.prints(0, "bundle create orders --role shop_reader --out ~/first.zip", "first.zip")
	u.prints(0, "inventory expiries --kind bundle", "bundle orders-prod", "person")
	first := unzip(t, u.path("first.zip"))
	u.wantText(first["key"], "PRIVATE KEY")
	role := u.find(`"role": "(.*)"`, u.prints(0, "bundle get orders-prod -o json"))
	if !ring.has(role) {
		t.Errorf("the ring lacks the role %s", role)
	}
	link := u.prints(0, "bundle renew orders-prod --link", u.w.Server.URL)
	if u.prints(0, "bundle link orders-prod --ttl 8h", u.w.Server.URL) == link {
		t.Error("the link was not replaced")
	}
	u.prints(0, "bundle download orders-prod --out ~/second.zip", "second.zip")
	if second := unzip(t, u.path("second.zip")); second["cert"] == first["cert"] {
		t.Error("the new version has the old certificate")
	}
	u.prints(3, "bundle download orders-prod --out ~/third.zip")
	u.prints(0, "bundle list", "orders-prod")
	u.prints(0, "bundle revoke orders-prod --reason leaked --yes --wait", "revoked")
	if ring.has(role) {
		t.Errorf("the ring still has the role %s", role)
	}
}

func TestAnUnknownLoginIsConfirmedOnce(t *testing.T) {
	t.Parallel()
	u, _ := withDatabase(t)
	unknown := map[string]database.Choice{"reporting": {IsUnconfirmed: true}}
	u.must(u.w.Database.SetChoices(t.Context(), "tenants/default/clusters/prod", nil, unknown, "test"))

	u.prints(4, "db accept reporting mistyped", "mistyped")
	u.prints(0, "db accept reporting")
	u.prints(4, "db accept reporting", "no login that waits")
}

func TestAPersonalLoginEndsWhenItsHolderIsNoAdministrator(t *testing.T) {
	t.Parallel()
	u, _ := withDatabase(t)
	u.holding("ann", "administrator", "tenants/default")
	u.holding("bob", "operator", "tenants/default")

	const cluster = "tenants/default/clusters/prod"
	for _, name := range []string{"ann", "bob"} {
		login := &clusterv1.DatabaseRoleChange{Role: name + "_x", Source: database.FromShell, Holder: rest.CertificateSubject(name),
			Spec: []byte(`{"role": "` + name + `_x", "login": true}`)}
		u.w.Log.Must(t, &clusterv1.SetDatabaseRoles{Cluster: cluster, Changes: []*clusterv1.DatabaseRoleChange{login}})
	}

	u.w.StartLoop("end the personal logins of former administrators")
	u.awaits("db roles bob_x", "no administrator any more")
	u.omits("db roles ann_x", "no administrator any more")
}

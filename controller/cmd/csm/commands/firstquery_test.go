//go:build components

package commands_test

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
)

func TestAnApplicationGetsAndLosesAGrantWithoutAFile(t *testing.T) {
	t.Parallel()
	u, ring := withDatabase(t)
	u.prints(0, "db grant --app orders --keyspace shop --dry-run")
	u.prints(3, "db grant --app orders --keyspace missing", "does not exist")
	u.prints(4, "app get orders")
	u.prints(0, "db grant --app orders --keyspace shop", "MODIFY, SELECT on shop", "csm bundle create orders")
	u.prints(0, "db grant --app orders --keyspace shop --permission select", "MODIFY, SELECT on shop")
	u.prints(0, "gateway create main --host cql.example")
	u.prints(0, "bundle create orders --out ~/orders.zip", "lack the name cql.example", "csm rollout plan")

	u.prints(0, "db revoke --app orders --keyspace shop --permission modify --dry-run", "of the bundle orders-prod loses MODIFY")
	u.prints(4, "db revoke --app orders --permission MODIFY --yes", "no such grant")
	u.prints(0, "db revoke --app orders --yes", "ended")
	if ring.has("orders") {
		t.Error("the ring still has the role")
	}
	u.prints(0, "db grant --app orders --keyspace shop", "csm db apply -c prod")
}

func TestARefusedGrantAdvisesConnectingOnlyIfThatHelps(t *testing.T) {
	t.Parallel()
	u, ring := withDatabase(t)
	u.prints(3, "db grant --app orders --keyspace shop --permission CREATE", "GRANT CREATE", "correct this and try again")

	ring.mu.Lock()
	delete(ring.roles["csm"].permissions, "data/shop")
	ring.mu.Unlock()
	u.prints(3, "db grant --app orders --keyspace shop", "csm db connect -c prod --keyspace 'shop'")

	answer, err := u.w.Client(&u.w.Ada).Post(u.w.Server.URL+"/v1/tenants/default/clusters/prod/databaseRoles", "application/json",
		strings.NewReader(`{"role": "orders", "grants": [{"keyspace": "shop", "permissions": ["SELECT"]}]}`))
	u.must(err)
	defer answer.Body.Close()

	var got struct{ Reason, Case string }
	u.must(json.NewDecoder(answer.Body).Decode(&got))
	if got.Reason != "role-impossible" || got.Case != "keyspace-closed" {
		t.Errorf("got %+v, want the reason role-impossible in the case keyspace-closed", got)
	}
}

func TestPrintedStatementsTakeOverNoSuperuser(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.startCassandra()
	u.prints(3, "db connect -c prod --role cassandra", "--superuser")
	u.prints(3, "db connect -c prod --role admin --new-password", "--superuser")
	if out := u.prints(0, "db connect -c prod --role admin", "warning"); strings.Contains(out, "ALTER ROLE") {
		t.Errorf("an existing role would lose its password: %s", out)
	}
}

func TestPrintedStatementsReconnectTheDefaultRole(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.startCassandra()
	u.prints(0, "db connect -c prod", "ALTER ROLE 'csm' WITH HASHED PASSWORD", "warning")
}

func TestPrintedStatementsReconnectOnlyARoleThatCSMHasUsed(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.startCassandra().answer("CREATE ROLE 'mgr' WITH LOGIN = true", 0)
	u.env["CSM_CLUSTER"] = "prod"
	logIn := func() {
		u.run("db", "check") // its findings do not matter here
		u.find(`"login":\s*"(password)"`, u.prints(0, "api GET /v1/tenants/default/clusters/prod/database"))
	}
	u.omits("db connect --role mgr", "ALTER ROLE")
	logIn()

	for _, flags := range []string{"", " --new-password"} {
		u.confirms("db disconnect --reason moved")
		u.prints(0, "db connect --role mgr"+flags, "ALTER ROLE 'mgr' WITH HASHED PASSWORD")
	}

	logIn()
	u.omits("db connect --role admin", "ALTER ROLE")
	u.prints(3, "db connect --role admin --new-password", "never logged in")
	u.confirms("db disconnect --reason mistake")
	u.omits("db connect --role admin", "ALTER ROLE")
}

func TestAShellLeavesNeitherAccessNorFiles(t *testing.T) {
	t.Parallel()
	ada, _ := withDatabase(t)
	sam := ada.holding("sam", "security-officer", "tenants/default")
	const ask = " --role shop_reader --reason incident"
	approve := func() string {
		id := ada.pending(ada.run(ada.words("db access request" + ask)...))
		sam.prints(0, "approval approve "+id+" --yes")
		return id
	}
	id := approve()
	ada.prints(2, "db shell --cqlsh ~/missing"+ask, "pip install")
	config := ada.find(`--cqlshrc (\S+) --debug`, ada.prints(0, "db shell --cqlsh echo"+ask+" -- --debug"))
	if _, err := os.Stat(config); err == nil {
		t.Errorf("%s is left", config)
	}
	ada.awaits("db access get "+id, "no access from")

	download := ada.find(`csm (bundle download .*)`, ada.prints(0, "approval fetch "+approve()))
	ada.prints(0, download+" --out ~/access.zip", "wrote")
}

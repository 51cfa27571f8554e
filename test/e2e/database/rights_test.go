//go:build linux && components

package database_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
	"golang.org/x/crypto/bcrypt"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/rolering"
)

const (
	generatedPassword = "generated"
	taxFunction       = "functions/shop/tax[org.apache.cassandra.db.marshal.Int32Type]"
	storageMBean      = "mbean/org.apache.cassandra.db:type=StorageService"
)

var rightsSchema = []string{
	`CREATE KEYSPACE IF NOT EXISTS payroll WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}`,
	`CREATE TABLE IF NOT EXISTS payroll.salaries (id int PRIMARY KEY)`,
	`CREATE TABLE IF NOT EXISTS shop.items (id int PRIMARY KEY, day int)`,
	`CREATE MATERIALIZED VIEW IF NOT EXISTS shop.by_day AS SELECT * FROM shop.items WHERE day IS NOT NULL AND id IS NOT NULL PRIMARY KEY (day, id)`,
	`CREATE FUNCTION IF NOT EXISTS shop.tax (n int) RETURNS NULL ON NULL INPUT RETURNS int LANGUAGE java AS 'return n;'`,
	`CREATE ROLE IF NOT EXISTS target`,
	`CREATE ROLE IF NOT EXISTS sink`,
}

var grantable = []string{"data", "data/shop", "data/shop/*", "data/shop/orders", "data/shop/items", "data/shop/by_day", "data/payroll",
	"data/payroll/salaries", "data/system_auth/roles", "data/system_views", "functions", "functions/shop", taxFunction, "roles", "roles/target",
	"mbean", storageMBean}

// An attempt is a statement that needs some permissions. Cassandra checks them first, so any other error means that it had them.
type attempt struct {
	statement string
	// needs holds pairs of a permission and a resource.
	needs []string
	// destroys means that only one login may succeed.
	destroys bool
}

var attempts = []attempt{
	{`SELECT * FROM shop.orders`, []string{"SELECT", "shop.orders"}, false},
	{`SELECT * FROM shop.by_day`, []string{"SELECT", "shop.by_day"}, false},
	{`SELECT * FROM payroll.salaries`, []string{"SELECT", "payroll.salaries"}, false},
	{`SELECT role FROM system_auth.roles`, []string{"SELECT", "system_auth.roles"}, false},
	{`SELECT port FROM system_views.clients`, []string{"SELECT", "system_views.clients"}, false},
	{`SELECT * FROM system.compaction_history`, []string{"SELECT", "system.compaction_history"}, false},
	{`SELECT key FROM system.local`, []string{"SELECT", "system.local"}, false},
	{`SELECT * FROM system_traces.sessions`, []string{"SELECT", "system_traces.sessions"}, false},
	{`INSERT INTO shop.orders (id) VALUES (1)`, []string{"MODIFY", "shop.orders"}, false},
	{`TRUNCATE shop.items`, []string{"MODIFY", "shop.items"}, false},
	{`DELETE FROM system_auth.roles WHERE role = 'absent'`, []string{"MODIFY", "system_auth.roles"}, false},
	{`ALTER TABLE payroll.salaries DROP absent`, []string{"ALTER", "payroll.salaries"}, false},
	{`ALTER KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'absent': 1}`, []string{"ALTER", "shop"}, false},
	{`CREATE TABLE shop.orders (id int PRIMARY KEY)`, []string{"CREATE", "shop"}, false},
	{`CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}`, []string{"CREATE", "data/"}, false},
	{`GRANT MODIFY ON shop.orders TO sink`, []string{"AUTHORIZE", "shop.orders", "MODIFY", "shop.orders"}, false},
	{`SELECT shop.tax(1) FROM system.local`, []string{"EXECUTE", taxFunction}, false},
	{`GRANT ALTER ON ALL FUNCTIONS IN KEYSPACE shop TO sink`, []string{"AUTHORIZE", "functions/shop", "ALTER", "functions/shop"}, false},
	{`CREATE ROLE IF NOT EXISTS target`, []string{"CREATE", "roles/"}, false},
	{`ALTER ROLE target WITH LOGIN = false`, []string{"ALTER", "roles/target"}, false},
	{`GRANT target TO sink`, []string{"AUTHORIZE", "roles/target"}, false},
	{`GRANT SELECT ON ` + roles.ResourceCQL(storageMBean) + ` TO sink`, []string{"AUTHORIZE", storageMBean, "SELECT", storageMBean}, false},
	{`DROP TABLE payroll.salaries`, []string{"DROP", "payroll.salaries"}, true},
	{`DROP FUNCTION shop.tax`, []string{"DROP", taxFunction}, true},
	{`DROP ROLE target`, []string{"DROP", "roles/target"}, true},
}

func TestCassandraAgreesOnWhoMayDoWhat(t *testing.T) {
	h := start(t, ring.Version, rolering.Options{Datacenters: []string{"dc1"},
		YAML: "materialized_views_enabled: true\nuser_defined_functions_enabled: true\npermissions_validity: 0ms\nroles_validity: 0ms\n"})
	hash, err := bcrypt.GenerateFromPassword([]byte(generatedPassword), bcrypt.MinCost)
	h.must(err)

	for seed := range uint64(4) {
		h.run(fmt.Sprint("generated roles ", seed), func(h harness) {
			h.cql(rightsSchema...)
			statements, logins := generateRoles(rand.New(rand.NewPCG(seed, 0)), fmt.Sprintf("r%d_", seed), string(hash))
			h.cql(statements...)

			sessions := map[string]*gocql.Session{}
			for _, login := range logins {
				sessions[login] = h.logIn(login)
			}
			h.cql("ALTER ROLE " + logins[0] + " WITH LOGIN = false") // its session goes on
			h.compare(sessions)
		})
	}

	h.run("a grant of CSM gives that and nothing else", func(h harness) {
		h.cql(rightsSchema...)
		h.apply("roles: [{name: app, login: true, grants: [{keyspace: shop, table: orders, permissions: [SELECT]}]}]")
		h.cql("ALTER ROLE app WITH HASHED PASSWORD = '" + string(hash) + "'")

		session := h.logIn("app")
		var allowed []string
		for _, a := range attempts {
			if h.isAllowed(session, a.statement) {
				allowed = append(allowed, a.statement)
			}
		}
		want := []string{`SELECT * FROM shop.orders`, `SELECT key FROM system.local`, `SELECT * FROM system_traces.sessions`}
		if !slices.Equal(allowed, want) {
			h.t.Errorf("got %q, want %q", allowed, want)
		}
	})
}

// generateRoles makes each role a member only of earlier ones, because Cassandra refuses a cycle.
func generateRoles(random *rand.Rand, prefix, hash string) (statements, logins []string) {
	const count = 20
	for i := range count {
		name, isLogin := fmt.Sprint(prefix, i), i >= count/3
		create := fmt.Sprintf("CREATE ROLE %s WITH SUPERUSER = %t", name, i == 0)
		if isLogin {
			create, logins = create+" AND LOGIN = true AND HASHED PASSWORD = '"+hash+"'", append(logins, name)
		}
		statements = append(statements, create)

		if i > 0 && random.IntN(3) > 0 {
			statements = append(statements, fmt.Sprintf("GRANT %s%d TO %s", prefix, random.IntN(i), name))
		}
		for _, at := range random.Perm(len(grantable))[:random.IntN(5)] {
			resource := grantable[at]
			permissions := slices.DeleteFunc(roles.Applicable(resource, false), func(string) bool { return random.IntN(2) == 0 })
			if strings.HasPrefix(resource, "data/system_") { // Cassandra grants few others there
				permissions = []string{"SELECT"}
			}
			if len(permissions) > 0 {
				statements = append(statements, "GRANT "+strings.Join(permissions, ", ")+" ON "+roles.ResourceCQL(resource)+" TO "+name)
			}
		}
	}
	return statements, logins
}

func (h harness) logIn(role string) *gocql.Session {
	h.t.Helper()
	c := rolering.Client(h.Ring.Nodes[0])
	c.Authenticator = gocql.PasswordAuthenticator{Username: role, Password: generatedPassword}
	session, err := c.CreateSession()
	h.must(err)
	h.t.Cleanup(func() { go session.Close() }) // it may never return
	return session
}

func (h harness) isAllowed(session *gocql.Session, statement string) bool {
	h.t.Helper()
	err := session.Query(statement).ExecContext(h.t.Context())
	refusal, isAnswer := errors.AsType[gocql.RequestError](err)
	if err != nil && (!isAnswer || refusal.Code() == gocql.ErrCodeSyntax) {
		h.t.Fatalf("%s: %v", statement, err)
	}
	return err == nil || refusal.Code() != gocql.ErrCodeUnauthorized
}

// holdersOf returns the logins that have a whole right as they are.
func (h harness) holdersOf(permission, resource string) map[string]bool {
	h.t.Helper()
	out, err := h.CSM(h.t.Context(), "db", "who", resource, "--permission", permission, "-o", "json")
	var answer api.AccessAnswer
	if json.Unmarshal([]byte(out), &answer) != nil { // an exit code alone only says that a port is unknown
		h.t.Fatalf("who has %s on %s: %v", permission, resource, err)
	}

	holders := map[string]bool{}
	for _, e := range answer.Entries {
		holders[e.Login] = slices.ContainsFunc(e.Rights, func(r api.AccessRight) bool { return !r.IsPart && r.By != "takeover" })
	}
	return holders
}

// compare takes all answers before the first attempt, which may change rights.
func (h harness) compare(sessions map[string]*gocql.Session) {
	_, _ = h.CSM(h.t.Context(), "db", "check") // it reads the ring again, and reports the new superusers by its exit code
	predicted := make([]map[string]bool, len(attempts))
	for i, a := range attempts {
		predicted[i] = h.holdersOf(a.needs[0], a.needs[1])
		if len(a.needs) > 2 {
			second := h.holdersOf(a.needs[2], a.needs[3])
			for login := range predicted[i] {
				predicted[i][login] = predicted[i][login] && second[login]
			}
		}
	}

	counts := map[bool]int{}
	for i, a := range attempts {
		for _, want := range []bool{false, true} {
			for login, session := range sessions {
				if predicted[i][login] != want {
					continue
				}
				if got := h.isAllowed(session, a.statement); got != want {
					h.t.Errorf("%s as %s: Cassandra allows it: %t, CSM: %t", a.statement, login, got, want)
				}
				if counts[want]++; want && a.destroys {
					break
				}
			}
		}
	}

	if h.t.Logf("%d allowed, %d refused", counts[true], counts[false]); counts[true] == 0 || counts[false] == 0 {
		h.t.Error("want both kinds of attempts")
	}
}

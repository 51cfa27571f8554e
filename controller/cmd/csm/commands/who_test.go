//go:build components

package commands_test

import (
	"os"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/cassandra/safety/safetytest"
)

func (c *cassandra) addRole(name string, r *cassandraRole) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.roles[name] = r
}

func TestWhoCanReadAKeyspace(t *testing.T) {
	t.Parallel()
	u, ring := withDatabase(t)
	ring.addRole("=dora", &cassandraRole{login: true, passwordHash: "hash", memberOf: []string{"shop_reader"}})
	u.prints(0, "db check")
	u.prints(8, "db who shop", "unknown: CSM could not read the ports of prod")

	safetytest.MakeSound(ring.agent.Instance, u.w.Log.Clock.Now())
	ring.agent.Report()
	u.prints(0, "db who shop", "=dora", `SELECT ON KEYSPACE "shop", through shop_reader`, "the nodes and their agents")
	if out := u.run("db", "who", "shop").out; strings.Contains(out, "carl") {
		t.Errorf("got %s, want no login that lacks a password", out)
	}
	u.prints(4, "db who --user erik", "csm user list")
	u.prints(4, "db who --app ordres")
	u.prints(0, "user create erik --no-password")
	u.prints(0, "db who --user erik", "none")

	report := u.file("who.csv", "")
	u.prints(0, "db who shop --out "+report)
	if text, err := os.ReadFile(report); err != nil || !strings.Contains(string(text), "prod,cql,'=dora,unknown,") {
		t.Errorf("got %s and %v, want the login as text", text, err)
	}

	u.prints(4, "db who Shop", "capitals count")
	u.prints(2, "db who shop --permission READ", "SELECT")
	u.prints(2, "db who shop --out ~/who.xlsx", ".pdf")
}

func TestANewSuperuserIsAnErrorUntilItIsAccepted(t *testing.T) {
	t.Parallel()
	u, ring := withDatabase(t)
	u.prints(0, "db check")

	ring.addRole("dba2", &cassandraRole{login: true, superuser: true, passwordHash: "hash"})
	u.prints(0, "db check", `can read and change everything: "dba2"`)
	u.awaits("cluster get prod -o wide", "dba2")

	if out := u.run("db", "accept", "dba2").out; strings.Contains(out, "dba2") {
		t.Errorf("got %s, want no word of dba2", out)
	}
}

func TestALoginThatAReviewCannotEndIsReportedUntilItIsDropped(t *testing.T) {
	t.Parallel()
	u, ring := withDatabase(t)
	ring.addRole("bob", &cassandraRole{login: true, passwordHash: "hash"})

	u.prints(0, "db review start q4")
	u.prints(0, "db review revoke q4 bob --yes", "manual")
	u.prints(0, "db status", `still work: "bob"`, "DROP ROLE")

	ring.answer("DROP ROLE IF EXISTS 'bob'", 0)
	if out := u.run("db", "check").out; strings.Contains(out, "bob") {
		t.Errorf("got %s, want no word of bob", out)
	}
}

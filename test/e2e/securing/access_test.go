//go:build linux && components

package securing_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
	"golang.org/x/crypto/bcrypt"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

const (
	leftPassword = "left-behind"
	readOrders   = `SELECT * FROM shop.orders`
	readSalaries = `SELECT * FROM payroll.salaries`
)

func createKeyspace(name string) string {
	return `CREATE KEYSPACE IF NOT EXISTS ` + name + ` WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1}`
}

// insertRole returns the statement by which a client writes a login while the ring has none.
func (s system) insertRole(name string, superuser bool) string {
	hash, err := bcrypt.GenerateFromPassword([]byte(leftPassword), bcrypt.MinCost)
	s.must(err)
	return fmt.Sprintf(`INSERT INTO system_auth.roles (role, can_login, is_superuser, salted_hash) VALUES ('%s', true, %t, '%s')`,
		name, superuser, hash)
}

func (s system) may(client *gocql.ClusterConfig, statements ...string) {
	s.t.Helper()
	s.eventually(func() error { return plainring.Exec(client, statements...) })
}

// mayNot waits until Cassandra refuses a statement for a missing permission.
func (s system) mayNot(client *gocql.ClusterConfig, statement string) {
	s.t.Helper()
	s.eventually(func() error {
		err := plainring.Exec(client, statement)
		if refusal, ok := errors.AsType[gocql.RequestError](err); ok && refusal.Code() == gocql.ErrCodeUnauthorized {
			return nil
		}
		return errors.Join(fmt.Errorf("%s: want a refusal", statement), err)
	})
}

func (s system) refuses(role, password string) {
	s.t.Helper()
	s.eventually(plainring.Stranger{Name: role, Driver: s.Login(s.clientTLS(), role, password)}.CheckRefused)
}

type personalLogin struct{ Name, Role, Password string }

func (s system) personalLogin(duration string) (l personalLogin) {
	s.t.Helper()
	out, err := s.CSM(s.ctx, "api", "POST", "/v1/tenants/default/clusters/shop/database:createPersonalLogin", "-d", `{"duration": "`+duration+`"}`)
	s.must(errors.Join(err, json.Unmarshal([]byte(out), &l)))
	return l
}

func TestOnlyChosenLoginsGetInAndEachToItsKeyspaces(t *testing.T) {
	s := start(t, plainring.Options{Nodes: 1})
	s.awaitDefaultRole()
	s.must(plainring.Exec(s.Driver(nil), createShop, createTable, s.insertRole("contractor", true), s.insertRole("prepared", false)))
	s.awaitOutput("cluster secure shop --dry-run", `"contractor" (superuser)`, `"prepared"`)
	s.secureFails(`no keyspace "Shop"`, "--app", "orders", "--grant", "orders=Shop")
	if got := len(s.Restarts()); got != 0 {
		t.Errorf("restarts before a mistyped keyspace is refused: got %d, want none", got)
	}

	command := s.Secure(s.ctx, "--quiet-period", "1h", "--app", "orders", "--app", "prepared", "--app", "blog", "--grant", "blog=CREATE",
		"--add", "restore-port")
	orders, blog := s.awaitFile("orders").driver, s.awaitFile("blog").driver

	// The roles are written, and the ring is still open.
	s.must(plainring.Exec(orders, createKeyspace("late"), `CREATE TABLE late.t (id int PRIMARY KEY)`, s.insertRole("latecomer", true),
		s.insertRole("orders", true), s.insertRole("csm_agents", true),
		`UPDATE system_auth.roles SET member_of = {'admin'} WHERE role = 'csm'`,
		`UPDATE system_auth.role_permissions SET permissions = {'SELECT'} WHERE role = 'blog' AND resource = 'data/shop'`))
	s.must(s.Control(s.ctx, "resume", "--quiet-period", "0s", "--allow-client", "all"))
	_, err := command.Wait()
	s.must(err)

	passwords, err := s.SavedPasswords()
	s.must(errors.Join(err, os.Remove(s.PasswordFile())))
	for _, role := range []string{"contractor", "latecomer", "orders", "csm_agents"} {
		s.refuses(role, leftPassword)
	}
	s.may(s.Login(s.clientTLS(), "orders", passwords["orders"]), writeOrder)
	s.may(s.Login(s.clientTLS(), "prepared", leftPassword), writeOrder)
	s.may(orders, writeOrder, `SELECT * FROM late.t`, createKeyspace("shop"))
	s.mayNot(orders, `SELECT * FROM system_auth.roles`)
	s.mayNot(blog, readOrders)
	s.run("db", "check")

	t.Run("every stage is a protection", func(t *testing.T) { system{s.System, t, s.ctx}.losesAndRepairsExtras() })

	t.Run("an administrator has her own login", func(t *testing.T) {
		s := system{s.System, t, s.ctx}
		l := s.personalLogin("1h")
		s.may(s.Login(s.clientTLS(), l.Role, l.Password), createKeyspace("payroll"), `CREATE TABLE IF NOT EXISTS payroll.salaries (id int PRIMARY KEY)`,
			`CREATE ROLE IF NOT EXISTS made_by_hand`)
		s.awaitOutput("api POST /v1/"+l.Name+":end", "made_by_hand")
		s.refuses(l.Role, l.Password)
		s.awaitOutput("audit search --action database-role.end-personal -o json", "made_by_hand")

		brief := s.personalLogin("5s")
		s.refuses(brief.Role, brief.Password)
	})

	t.Run("grants need no password", func(t *testing.T) {
		s := system{s.System, t, s.ctx}
		s.may(orders, createKeyspace("payroll"))
		s.mayNot(orders, readSalaries)

		s.succeeds("db grant --app orders --keyspace payroll --permission SELECT")
		s.may(orders, readSalaries, writeOrder)
		s.succeeds("db revoke --app orders --keyspace shop --yes")
		s.mayNot(orders, readOrders)
		s.mayNot(orders, `DROP KEYSPACE shop`)

		// The role is declared now, and the ring goes on changing.
		s.may(s.Login(s.clientTLS(), "orders", passwords["orders"]), createKeyspace("own"), `CREATE TABLE IF NOT EXISTS own.t (id int PRIMARY KEY)`,
			`DROP KEYSPACE IF EXISTS late`)
		s.run("db", "check")
		s.succeeds("db revoke --app orders --keyspace own --yes")
		s.mayNot(orders, `SELECT * FROM own.t`)
		s.run("db", "check")

		s.succeeds("db revoke --role prepared --yes")
		s.refuses("prepared", leftPassword)
		s.succeeds("bundle revoke shop-prepared --yes --wait --reason ended")
	})

	t.Run("what a bundle creates survives its renewal", func(t *testing.T) {
		s := system{s.System, t, s.ctx}
		s.may(blog, createKeyspace("posts"), `CREATE TABLE IF NOT EXISTS posts.t (id int PRIMARY KEY)`)
		s.succeeds("bundle renew shop-blog --out shop-blog.zip --replace")
		s.succeeds("bundle revoke shop-blog --version 1 --yes --wait --reason replaced")
		s.may(s.awaitFile("blog").driver, `SELECT * FROM posts.t`)
	})

	t.Run("a later application gets what is named", func(t *testing.T) {
		s := system{s.System, t, s.ctx}
		s.succeeds("cluster secure shop --yes --app idle --app reports --grant reports=payroll")
		s.may(s.awaitFile("reports").driver, readSalaries)
		s.mayNot(s.awaitFile("reports").driver, readOrders)
		s.mayNot(s.awaitFile("idle").driver, createKeyspace("idle"))
	})

	t.Run("a lost file is replaced", func(t *testing.T) {
		s := system{s.System, t, s.ctx}
		s.succeeds("db change-passwords --yes --role idle") // the last command has written a file without the superuser
		s.must(os.Remove(s.PasswordFile()))
		s.succeeds("db change-passwords --yes")
		replaced, err := s.SavedPasswords()
		s.must(err)
		s.may(s.Login(s.clientTLS(), "admin", replaced["admin"]), `SELECT * FROM system_auth.roles`)
		s.refuses("admin", passwords["admin"])
		s.may(s.Login(s.clientTLS(), "orders", passwords["orders"]), readSalaries)
	})

	t.Run("CSM's superuser gets a new password, and can be given up", func(t *testing.T) { system{s.System, t, s.ctx}.renewsAndDropsOwnSuperuser() })
}

func (s system) losesAndRepairsExtras() {
	s.awaitOutput("protection prove shop", "local-logins", "restore-port")

	lines := regexp.MustCompile(`(?m)^(auth_read_consistency_level|ssl_storage_port):.*\n`)
	want := lines.FindAllString(s.yaml(), -1)
	s.must(os.WriteFile(s.Ring.Nodes[0].Config, []byte(lines.ReplaceAllString(s.yaml(), "")), 0o640))
	s.awaitDoctor("auth_read_consistency_level must be LOCAL_ONE, ssl_storage_port must be")

	s.succeeds("protection repair shop")
	if got := lines.FindAllString(s.yaml(), -1); !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		s.t.Errorf("the repaired lines: got %q, want %q", got, want)
	}
	s.awaitOutput("protection prove shop")
}

func (s system) renewsAndDropsOwnSuperuser() {
	saved, err := s.SavedPasswords()
	s.must(err)
	admin := s.Login(s.clientTLS(), "admin", saved["admin"])

	statements, err := s.Command(s.ctx, "db", "connect", "--new-password").Output()
	s.must(err)
	if want := "ALTER ROLE 'csm_superuser'"; !strings.Contains(string(statements), want) {
		s.t.Fatalf("got %s, want %q", statements, want)
	}
	s.may(admin, strings.Split(strings.TrimSuffix(string(statements), ";\n"), ";\n")...)
	s.awaitOutput("db check -o json", `"hasSuperuser": true`)

	s.may(admin, `DROP ROLE IF EXISTS csm_superuser`)
	s.awaitOutput("db check", "csm db accept csm_superuser")
	if out := s.succeeds("db accept csm_superuser"); strings.Contains(out, "no superuser of its own") {
		s.t.Errorf("got %s, want no advice on the superuser", out)
	}
}

func TestOneMoreRunNarrowsAClusterOfTheReleaseUnderLoad(t *testing.T) {
	tier.Full(t)
	old, err := released.Latest.Programs(t.Context(), repository)
	if err != nil {
		t.Fatal(err)
	}
	s := start(t, plainring.Options{Nodes: 3, Bin: old})
	s.must(plainring.Exec(s.Driver(nil), `CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}`,
		`CREATE TABLE shop.counts (worker int PRIMARY KEY, n int)`, createTable, s.insertRole("contractor", true), s.insertRole("dormant", false)))
	_, err = s.Secure(s.ctx, "--app", "shop", "--quiet-period", "0s", "--skip", "nodes-only").Wait() // as on a ring that had TLS
	s.must(err)
	passwords, err := s.SavedPasswords()
	s.must(err)

	app := s.Login(s.clientTLS(), "shop", passwords["shop"])
	load, err := plainring.StartLoad(s.ctx, app)
	s.must(err)
	restarts := len(s.Restarts())

	s.upgrade()
	s.awaitDoctor("applications may use every keyspace")
	s.awaitOutput("cluster get shop", "At risk")
	s.succeeds("cluster secure shop --yes")
	s.awaitDoctor(`can read and change everything: "contractor"`)
	s.awaitDoctor(`known to have chosen: "dormant"`)
	s.may(s.Login(s.clientTLS(), "dormant", leftPassword), readOrders)

	l := s.personalLogin("1h")
	s.may(s.Login(s.clientTLS(), l.Role, l.Password), createKeyspace("payroll"), `CREATE TABLE IF NOT EXISTS payroll.salaries (id int PRIMARY KEY)`,
		`DROP ROLE IF EXISTS contractor`)
	s.mayNot(app, readSalaries)
	s.succeeds("db accept dormant")
	s.awaitOutput("cluster get shop", "Secured")

	if got, want := len(s.Restarts())-restarts, 3*len(s.Ring.Nodes); got != want {
		t.Errorf("restarts of Cassandra: got %d, want the %d of nodes-only", got, want)
	}
	tally := load.Stop()
	if t.Logf("%d queries", tally.Sent); tally.Failed > 0 || tally.Sent == 0 {
		t.Errorf("failed queries: got %d of %d, want none: %q", tally.Failed, tally.Sent, tally.Errors)
	}
}

// awaitDoctor ignores the exit code, which is 10 while the doctor finds anything.
func (s system) awaitDoctor(text string) {
	s.t.Helper()
	s.eventually(func() error {
		if out, _ := s.Command(s.ctx, "doctor", "-o", "wide").CombinedOutput(); !strings.Contains(strings.Join(strings.Fields(string(out)), " "), text) {
			return fmt.Errorf("csm doctor: got %s, want %q", out, text)
		}
		return nil
	})
}

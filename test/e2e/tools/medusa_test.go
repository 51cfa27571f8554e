//go:build linux && components

package tools_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// newMedusaSite has one node, whose agent finds Medusa and may edit its file. Its cassandra.yaml leaves out the CQL port.
func newMedusaSite(t *testing.T, hasLogins bool) *site {
	dir := t.TempDir()
	s := startSite(t, plainring.Options{Dir: dir, Nodes: 1, Passwords: hasLogins,
		Local: "manage_yaml: true\n    hooks: {restart: restart-cassandra, timeout: 5m}\n    medusa_config: " + filepath.Join(dir, "medusa.ini")})
	s.run("sed -i /^native_transport_port:/d " + s.Ring.Nodes[0].Config)
	return s
}

func TestTheAgentKeepsMedusaWorking(t *testing.T) {
	tier.Full(t)
	s := newMedusaSite(t, false)
	original := s.run("cat medusa.ini")
	s.backsUp("before")

	s.eventually("the plan finds Medusa", "csm cluster secure shop --dry-run 2>&1 | grep 'The agents give it'")
	_, err := s.Secure(t.Context(), "--quiet-period", "0s", "--app", "jobs", "--add", "jmx-login").Wait()
	s.must(err)
	s.run("test ! -e shop-medusa.zip; mkdir etc; unzip -q shop-jobs.zip -d etc/jobs")
	s.launcher = "sh etc/jobs/run.sh"
	s.backsUp("secured")

	if got := s.run("cat medusa.ini.before-csm"); got != original {
		t.Errorf("the copy of medusa.ini: got %q, want %q", got, original)
	}

	first := s.medusaLogin()
	bundle := regexp.MustCompile(`medusa-[\w-]+`).FindString(s.run("csm bundle list -o name"))
	s.run("csm bundle revoke --yes --wait --reason test " + bundle)
	s.eventually("the agent replaces the files", `test "$(cat `+s.medusaFile("username")+`)" != `+first)
	s.backsUp("renewed")

	s.must(s.Control(t.Context(), "rollback"))
	_, err = s.Until(t.Context(), func(m plainring.Status) bool { return m.State != "running" })
	s.must(err)
	s.eventually("medusa.ini is as before", "cmp medusa.ini medusa.ini.before-csm")
	s.launcher = ""
	s.backsUp("back")
}

func TestTheAgentServesALaterMedusaThroughARotation(t *testing.T) {
	tier.Full(t)
	s := newMedusaSite(t, false)
	s.run("mv medusa.ini later.ini")
	s.eventually("the plan has no Medusa", "csm cluster secure shop --dry-run >plan 2>&1 || true; ! grep Medusa.is.installed plan")

	_, err := s.Secure(t.Context(), "--quiet-period", "0s", "--app", "jobs", "--add", "jmx-login").Wait()
	s.must(err)
	s.run("mkdir etc; unzip -q shop-jobs.zip -d etc/jobs; mv later.ini medusa.ini")
	s.launcher = "sh etc/jobs/run.sh"

	s.eventually("the doctor names the missing role", `csm doctor -o wide 2>&1 | tr -s ' \n' ' ' | grep 'role "medusa" does not exist'`)
	s.run("csm cluster secure shop --yes; test ! -e shop-medusa.zip")
	s.eventually("the agent edits medusa.ini", "grep certfile medusa.ini")
	s.backsUp("later")

	first := s.medusaLogin()
	s.run("csm ca create next --region eu")
	s.run("csm rotation start --to next --reason test --plan " + s.hashOf(s.run("csm rotation plan --to next")))
	s.await("reissue", "[bundle-trust]")
	s.run("csm app refresh etc/jobs --once --exec true")
	s.await("reissued", "") // the agent renews Medusa's bundle
	s.backsUp("reissued")
	if s.medusaLogin() == first {
		t.Errorf("after the rotation: got the login %s, want another", first)
	}
}

func TestMedusaKeepsItsLoginOnARingThatHadLogins(t *testing.T) {
	tier.Full(t)
	s := newMedusaSite(t, true)
	s.must(plainring.Exec(s.Login(nil, "cassandra", "cassandra"), `CREATE ROLE backup WITH LOGIN = true AND PASSWORD = 'own'`))
	s.run(`sed -i 's/^use_sudo.*/&\ncql_username = backup\ncql_password = own/' medusa.ini`)

	s.eventually("the plan finds Medusa", "csm cluster secure shop --dry-run 2>&1 | grep 'The agents give it'")
	_, err := s.Secure(t.Context(), "--quiet-period", "0s", "--app", "jobs").Wait()
	s.must(err)
	s.run("mkdir etc; unzip -q shop-jobs.zip -d etc/jobs; test $(grep -c cql_k8s_secrets_path medusa.ini) = 0")
	s.launcher = "sh etc/jobs/run.sh"
	s.backsUp("secured")
}

func (s *site) medusaFile(name string) string {
	return filepath.Join(s.Ring.Nodes[0].Stores, "medusa", "current", name)
}

func (s *site) medusaLogin() string {
	name, err := os.ReadFile(s.medusaFile("username"))
	s.must(err)
	return string(name)
}

// backsUp writes a row, and checks that Medusa's backup has the table's data. Medusa also exits with 0 after an empty one.
func (s *site) backsUp(name string) {
	s.t.Helper()
	s.run(s.cqlsh(fmt.Sprintf(`INSERT INTO shop.orders (id) VALUES ($$%s$$)`, name)))
	s.run("medusa --config-file medusa.ini backup --mode full --backup-name " + name)

	found, err := filepath.Glob(filepath.Join(s.Dir, "medusa", "*", name, "data", "shop", "orders-*", "*-Data.db"))
	s.must(err)
	if len(found) == 0 {
		s.t.Fatalf("the backup %s: got no data of shop.orders, want some", name)
	}
	s.t.Logf("the backup %s has %d SSTables of shop.orders", name, len(found))
}

func (s *site) eventually(what, script string) {
	s.t.Helper()
	s.must(controllers.Eventually(s.t.Context(), 2*time.Minute, func() error {
		out, code := s.shell.Try(s.t, script)
		if code == 0 {
			return nil
		}

		time.Sleep(time.Second) // the node needs the processors
		log, _ := s.shell.Try(s.t, "grep -i medusa "+s.Agents[0].Log())
		return errors.New(strings.Join([]string{"waited in vain until " + what, out, log}, "\n"))
	}))
}

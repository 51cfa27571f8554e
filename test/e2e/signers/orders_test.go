//go:build linux && components

package signers_test

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// startWithDesk secures one node, whose CQL port the command signs for.
func startWithDesk(t *testing.T, voters int) (*system, deskCA) {
	ca := newDeskCA(t)
	s := startWith(t, plainring.Options{Nodes: 1, Controllers: voters, Config: ca.config()})
	s.prints(0, "ca set-signer corp --signer command:desk --root "+ca.path("root.pem"))
	s.prints(0, "cluster set-cql-ca shop --ca corp --reason test --yes")
	s.prints(0, secureCommand, "wait until corp has signed")

	own, err := s.ClientTLS(s.ctx)
	must(t, err)
	s.client = ca.client()
	s.client.Certificates = own.Certificates

	s.awaitLeaf(ca.certificate("last.pem"))
	ca.want("submit", 1)
	return s, ca
}

// awaitLeaf waits until the node is proved to serve a certificate.
func (s *system) awaitLeaf(want *x509.Certificate) {
	s.t.Helper()
	must(s.t, controllers.Eventually(s.ctx, patience, func() error {
		if got := s.served(0).Chain[0]; !got.Equal(want) {
			time.Sleep(time.Second)
			return fmt.Errorf("got the serial number %x of %s, want %x", got.SerialNumber, got.Issuer, want.SerialNumber)
		}
		return nil
	}))
	s.await("node get shop/n1 -o json", `"provenSha256": "`+certificate.Describe(want).SHA256, 1)
}

func (s *system) answerByHand(ca deskCA) {
	s.t.Helper()
	s.prints(0, "ca orders corp --out-dir requests", "written to requests: 1")
	ca.signByHand(filepath.Join(s.Dir, "requests", "shop_n1.csr"))
	s.prints(0, "ca answer corp "+ca.path("last.pem"), "shop/n1: accepted")
}

// replaceLeader kills the leader, and starts it again once another controller leads.
func (s *system) replaceLeader(previous *controllers.Controller) {
	s.t.Helper()
	previous.Kill()
	must(s.t, controllers.Eventually(s.ctx, time.Minute, func() error {
		next, err := s.Plane.Leader(s.ctx)
		if next == previous {
			return fmt.Errorf("%s still leads", previous.Name)
		}
		return err
	}))

	must(s.t, previous.Start())
	must(s.t, s.Plane.Ready(s.ctx))
}

func (s *system) leader() *controllers.Controller {
	leader, err := s.Plane.Leader(s.ctx)
	must(s.t, err)
	return leader
}

// skipNextReload restarts the agent with a reload command whose next run does nothing, so that the agent rolls back.
func (s *system) skipNextReload() {
	a := s.Agents[0]
	a.Plain = false
	must(s.t, a.Write(s.Plane.Fleet("shop"), "manage"))

	script := fmt.Sprintf("#!/bin/sh\nrm %s 2>/dev/null || exec %s reloadssl\n", a.Trap, a.Node.Nodetool)
	must(s.t, os.WriteFile(a.Reload, []byte(script), 0o755))
	must(s.t, os.WriteFile(a.Trap, nil, 0o600))
	must(s.t, a.Restart(s.ctx))
}

func TestAnOrderIsSentOnceThroughFailures(t *testing.T) {
	tier.Full(t)
	s, ca := startWithDesk(t, 3)

	t.Log("== a new leader polls the order, and the agent installs its answer after a restart and a rollback")
	ca.setMode(deskPending)
	s.prints(0, "node renew shop/n1 --reason test")
	s.await("ca orders corp -o json", `"pending"`, 1)
	s.replaceLeader(s.leader())
	s.skipNextReload()

	ca.setMode(deskUp)
	s.await("node moves shop/n1 -o json", `"rolled-back"`, 1)
	s.awaitLeaf(ca.certificate("last.pem"))
	ca.want("submit", 2)
	ca.want("signed", 2)

	t.Log("== the leader dies after the CA has signed, and before it answers")
	ca.setMode(deskSlow)
	leader := s.leader()
	s.prints(0, "node renew shop/n1 --reason test")
	ca.await("signed", 3)
	s.replaceLeader(leader)

	s.await("ca orders corp", "the CA may have signed", 1)
	s.prints(0, "ca answer corp "+ca.path("last.pem"), "shop/n1: accepted")
	s.awaitLeaf(ca.certificate("last.pem"))
	ca.want("submit", 3)

	t.Log("== the agent's file of keys is damaged")
	files, err := filepath.Glob(filepath.Join(s.Agents[0].State, "*", "company-ca.json"))
	if err != nil || len(files) != 1 {
		t.Fatalf("got the files %v and %v, want one", files, err)
	}
	const moves, proven = "node moves shop/n1 -o jsonl", `"outcome":"proven"`
	before := strings.Count(s.prints(0, moves), proven)
	must(t, os.Truncate(files[0], 100))
	must(t, s.Agents[0].Restart(s.ctx))

	s.await(moves, proven, before+1)
	if !strings.Contains(string(read(t, s.Agents[0].Log())), "the keys of open orders are lost") {
		t.Error("got no word of the damaged file in the agent's log")
	}
	ca.want("submit", 3)
	must(t, plainring.Connects(s.Driver(s.client)))
}

func TestARestoreHoldsOpenOrders(t *testing.T) {
	tier.Full(t)
	s, ca := startWithDesk(t, 1)

	t.Log("== an operator returns the certificate that the CA signed after the backup")
	s.loseAnAnswer(ca)
	s.prints(0, "ca answer corp "+ca.path("last.pem"), "shop/n1: accepted")
	s.resume()
	s.awaitLeaf(ca.certificate("last.pem"))
	s.awaitSettled()
	ca.want("submit", 2)

	t.Log("== without that answer, the order is sent again after the resume")
	s.loseAnAnswer(ca)
	ca.want("submit", 3)
	s.resume()
	ca.await("signed", 4)
	s.awaitLeaf(ca.certificate("last.pem"))
	s.awaitSettled()
	ca.want("submit", 4)
}

// loseAnAnswer restores a backup that shows an order as open, although the node serves its answer.
func (s *system) loseAnAnswer(ca deskCA) {
	s.t.Helper()
	signed := ca.count("signed")
	ca.setMode(deskDown)
	s.prints(0, "node renew shop/n1 --reason test")
	s.await("doctor -o json", "signer-late", 1)
	backup := s.createBackup()

	ca.setMode(deskUp)
	ca.await("signed", signed+1)
	s.awaitLeaf(ca.certificate("last.pem"))
	s.awaitSettled()

	s.restore(backup)
	s.await("doctor", "orders that the restore holds: 1", 1)
	s.prints(0, "backup review --wait-agents", "for the CQL port, of corp")
}

// awaitSettled waits until the node has no move left.
func (s *system) awaitSettled() {
	s.t.Helper()
	must(s.t, controllers.Eventually(s.ctx, patience, func() error {
		var node struct {
			Stores []struct{ Installed, Generation uint64 }
		}
		err := s.Plane.API.Do(s.ctx, http.MethodGet, "/v1/tenants/default/clusters/shop/nodes/n1", nil, &node)
		for _, store := range node.Stores {
			if store.Installed < store.Generation {
				time.Sleep(time.Second)
				return fmt.Errorf("got the generation %d, want %d", store.Installed, store.Generation)
			}
		}
		return err
	}))
}

func (s *system) createBackup() (file string) {
	must(s.t, os.MkdirAll(filepath.Join(s.Dir, "backups"), 0o700))
	out, err := s.CSM(s.ctx, "backup", "create", "--wait", "-o", "json")
	must(s.t, err)

	var backup struct{ Location string }
	must(s.t, json.Unmarshal([]byte(out), &backup))
	return backup.Location
}

func (s *system) restore(file string) {
	c := s.Plane.Controllers[0]
	c.Kill()
	must(s.t, os.RemoveAll(c.Data()))
	if out, err := c.Command(s.ctx, "backup", "restore", file, "--recovery-share", s.Plane.Recovery()); err != nil {
		s.t.Fatalf("restore %s: %v\n%s", file, err, out)
	}

	must(s.t, c.Start())
	must(s.t, s.Plane.Ready(s.ctx))
}

func (s *system) resume() {
	s.t.Helper()
	plan := regexp.MustCompile(`plan [0-9a-f]{16}`).FindString(s.prints(0, "backup resume --dry-run"))
	s.prints(0, "backup resume --reason test --"+plan, "has resumed")
}

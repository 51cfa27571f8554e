//go:build linux && components

package ledger_test

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/seaweedfs"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func (s *site) backUp() (location string) {
	var b struct {
		Name, Location string
		VerifyTime     time.Time
	}
	must(s.t, s.API.Do(s.t.Context(), http.MethodPost, "/v1/system/backups", struct{}{}, &b))
	must(s.t, controllers.Eventually(s.t.Context(), patience, func() error {
		if err := s.API.Do(s.t.Context(), http.MethodGet, "/v1/"+b.Name, nil, &b); err != nil || !b.VerifyTime.IsZero() {
			return err
		}
		return errors.New("the backup is not yet verified")
	}))
	return b.Location
}

// restore replaces the only controller by a new one.
func (s *site) restore(backup string) {
	c := s.Controllers[0]
	c.Kill()
	must(s.t, os.RemoveAll(c.Data()))
	_, err := c.Command(s.t.Context(), "backup", "restore", backup, "--recovery-share", s.Recovery())
	must(s.t, err)
	must(s.t, c.Start())
	must(s.t, s.Wait(s.t.Context(), 1))
	must(s.t, s.API.Do(s.t.Context(), http.MethodPost, "/v1/system/restore:resume", nil, nil))
}

func TestANewSystemIsRestoredFromABucket(t *testing.T) {
	tier.Full(t)
	store := seaweedfs.Start(t)
	node, access, bucket := startNode(t), store.Proxy(t).Config, store.NewBucket(t, true)
	s := newSite(t, connectionTo(node)+fmt.Sprintf("s3: {endpoint: %q, path_style: true, ca: %q, credentials_file: %q}\n"+
		"backup: {to: \"s3://%[4]s\", lock: {mode: governance, period: 1d}}\n"+
		"archive: {to: \"s3://%[4]s\", lock: {mode: governance, period: 2d}}\n",
		access.Endpoint, access.CA, access.CredentialsFile, bucket), "eu-west")
	s.issueMany(5)
	s.fillAuditBlock()
	s.awaitConnected()
	s.follow("Migrate", "succeeded")
	s.await("empty")
	s.prints("csm audit retention segments -o wide", 0, "audit", "cassandra")
	s.restore(s.backUp())
	s.awaitConnected()
	s.findAll()
	s.prints("csm system ledger verify --wait", 0)
	s.prints("csm audit export > audit.jsonl && csm audit verify audit.jsonl && grep -c app1.ledger.example audit.jsonl", 0)
}

func TestANewSystemIsRestoredAndThenLosesItsTable(t *testing.T) {
	tier.Full(t)
	node := startNode(t)
	s := newSite(t, node.YAML("csm"), "eu-west")
	s.issueMany(20)
	s.await("empty") // nobody has asked for the migration
	backup := s.backUp()
	s.changeKey()
	s.issueMany(5)
	s.await("empty")
	s.prints("csm certificate revoke --yes --why keyCompromise "+s.issued[22].Name, 0)
	s.prints("csm system ledger verify --wait", 0) // returns when the revocation is on Cassandra

	s.restore(backup)
	s.issued = s.issued[:20]
	s.changeKey()
	s.issueMany(5)
	s.await("empty")
	s.findAll()
	s.prints("csm system ledger verify --wait", 0)
	s.prints("csm audit search --action certificate.revoke-serial -o json", 0, "keyCompromise")

	must(t, node.Exec(t.Context(), "TRUNCATE csm.certificates"))
	s.await("has lost rows")
	s.prints("csm certificate export "+s.issued[0].Name+" --out lost.pem", 5, "missing or damaged")
	s.prints("csm system ledger verify --wait", 1, "25 certificates")
	s.prints("csm system ledger migrate --to embedded --yes --wait", 1, "--abandon-missing")
	s.prints("csm system ledger migrate --to embedded --abandon-missing --yes", 2, "reason")
	const abandon = "csm system ledger migrate --to embedded --abandon-missing --reason lost"
	hash := regexp.MustCompile(`--plan (\w+)`).FindStringSubmatch(s.Run(t, abandon+" --dry-run"))[1]
	s.prints(abandon+" --wait --plan "+hash, 0)
	s.prints("csm certificate search app1.ledger", 0, "(withheld)")
	s.prints("csm inventory list app1.ledger", 0, "incomplete")
	s.prints("csm tenant export default", 8, "25 valid certificates")
	s.prints("csm audit search --action ledger.abandon-bodies", 0, "ledger.abandon-bodies")
}

func TestABackupFromTheMiddleOfAMigrationIsRestoredAfterItsEnd(t *testing.T) {
	tier.Full(t)
	s := newSite(t, connectionTo(startNode(t)), "eu-west")
	s.issueMany(600)
	s.awaitConnected()
	s.Run(t, "csm system ledger migrate --yes --to cassandra")
	backup := s.backUp()
	s.await("empty")
	s.restore(backup)
	s.awaitConnected()
	s.findAll()
	s.prints("csm system ledger migrate --yes --to cassandra --wait", 0)
	s.findAll()
}

func TestAMigrationResumesAfterItsControllerIsKilled(t *testing.T) {
	tier.Full(t)
	node := startNode(t)
	s := newSite(t, connectionTo(node), "eu-west")
	s.issueMany(600)
	s.awaitConnected()
	for _, kind := range []string{"cassandra", "embedded"} {
		s.Run(t, "csm system ledger migrate --yes --to "+kind)
		var l struct{ Phase, Job string }
		read := func() error {
			l.Job = ""
			return s.API.Do(t.Context(), http.MethodGet, "/v1/system/ledger", nil, &l)
		}
		for must(t, read()); l.Phase != "migrating-to-"+kind && l.Job != ""; {
			time.Sleep(20 * time.Millisecond) // stays below the rate limit
			must(t, read())
		}
		t.Logf("killed in the phase %s", l.Phase)
		s.Controllers[0].Kill()
		must(t, s.Controllers[0].Start())
		must(t, controllers.Eventually(t.Context(), patience, func() error {
			if err := read(); err != nil || l.Phase == kind && l.Job == "" {
				return err
			}
			return errors.New("the ledger is " + l.Phase)
		}))
		s.findAll()
	}
}

func TestALostRingIsGivenUp(t *testing.T) {
	tier.Full(t)
	node := startNode(t)
	s := newSite(t, connectionTo(node), "eu-west")
	s.issueMany(5)
	s.fillAuditBlock()
	s.awaitConnected()
	s.follow("Migrate", "succeeded")
	must(t, node.Node.Stop(t.Context()))
	s.await("ledger-unreachable")
	s.prints("csm inventory list app1.ledger", 0, "incomplete")
	const abandon = "csm system ledger migrate --to embedded --abandon-missing --reason lost"
	hash := regexp.MustCompile(`--plan (\w+)`).FindStringSubmatch(s.Run(t, abandon+" --dry-run"))[1]
	s.prints(abandon+" --wait --plan "+hash, 0, "succeeded")
	s.prints("csm inventory list app1.ledger", 0, "incomplete")
}

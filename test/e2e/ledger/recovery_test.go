//go:build linux

package ledger_test

import (
	"errors"
	"net/http"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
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

func TestANewSystemIsRestoredAndThenLosesItsTable(t *testing.T) {
	fullTier(t)
	node := startNode(t)
	s := newSite(t, node.YAML("csm"), "eu-west")
	s.issueMany(20)
	s.await("empty") // nobody has asked for the migration
	backup := s.backUp()
	s.issueMany(5)
	s.await("empty")

	c := s.Controllers[0]
	c.Kill()
	must(t, os.RemoveAll(c.Data()))
	_, err := c.Command(t.Context(), "snapshot", "restore", backup, "--recovery-share", s.Recovery())
	must(t, err)
	must(t, c.Start())
	must(t, s.Wait(t.Context(), 1))
	s.issued = s.issued[:20]
	s.issueMany(5)
	s.await("empty")
	s.findAll()
	s.prints("csm ledger verify --wait", 0)

	must(t, node.Exec(t.Context(), "TRUNCATE csm.certificates"))
	s.await("has lost rows")
	s.prints("csm certificate export "+s.issued[0].Name+" --out lost.pem", 5, "missing or damaged")
	s.prints("csm ledger verify --wait", 1, "25 certificates")
	s.prints("csm ledger migrate --to embedded --yes --wait", 1, "--abandon-missing")
	s.prints("csm ledger migrate --to embedded --abandon-missing --yes", 2, "reason")
	const abandon = "csm ledger migrate --to embedded --abandon-missing --reason lost"
	hash := regexp.MustCompile(`--plan (\w+)`).FindStringSubmatch(s.Run(t, abandon+" --dry-run"))[1]
	s.prints(abandon+" --wait --plan "+hash, 0)
	s.prints("csm certificate search app1.ledger", 0, "(withheld)")
	s.prints("csm audit search --action ledger.abandon-bodies", 0, "ledger.abandon-bodies")
}

func TestAMigrationResumesAfterItsControllerIsKilled(t *testing.T) {
	fullTier(t)
	node := startNode(t)
	s := newSite(t, connectionTo(node), "eu-west")
	s.issueMany(600)
	s.awaitConnected()
	for _, kind := range []string{"cassandra", "embedded"} {
		s.Run(t, "csm ledger migrate --yes --to "+kind)
		var l struct{ Phase, Job string }
		read := func() error {
			l.Job = ""
			return s.API.Do(t.Context(), http.MethodGet, "/v1/system/ledger", nil, &l)
		}
		for must(t, read()); l.Phase != "migrating-to-"+kind && l.Job != ""; {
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

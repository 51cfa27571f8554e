//go:build linux && components

package hosts_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/test/harness/hosts"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestHalfSecuredClustersKeepTheirPlans(t *testing.T) {
	tier.Full(t)
	for _, r := range coveringRows() {
		t.Run(r.String(), func(t *testing.T) { halfSecured{start(t, r.kind(), r.expected()), r}.tell() })
	}
}

func (r row) kind() hosts.Kind {
	k := hosts.Kind{Release: ring.Release{Version: ring.Version}, Datacenters: []string{"dc1", "dc1", "dc1"}, Addressing: hosts.Numeric,
		OwnRacks: true, Logins: r[logins] != "open", TopologyFile: r[snitch] == "file", ClosedCQL: r[network] == "closed-cql"}

	if r[clientTLS] != "plaintext" {
		k.ClientTLS = hosts.Signer(r[clientTLS])
	}
	if r[links] != "none" {
		k.Links = r[links]
	}
	if r[links] == "dc" {
		k.Datacenters[2] = "dc2"
	}
	if r[network] == "nat" {
		k.Addressing = hosts.Translated
	}
	return k
}

func (r row) expected() (want expected) {
	if r[goal] == "passwords" {
		want.off = append(want.off, "client-certificates")
	}
	return want
}

// halfSecured is the story of one row. Its application queries three replicas at QUORUM.
type halfSecured struct {
	*story
	row row
}

func (s halfSecured) tell() {
	s.createSchema()
	for _, h := range s.cluster.Hosts {
		s.join(h, "--mode manage --allow edit,restart")
	}

	plan := s.readPlan()
	if s.cluster.HasTLS() {
		s.expectAdoption(plan)
		s.adopt()
		plan = s.readPlan()
	}
	if len(plan.Blockers) > 0 {
		s.t.Fatalf("got the blocker %+v, want a plan", plan.Blockers[0])
	}
	if failed := s.load.Failures(); failed > 0 {
		s.t.Errorf("failed queries before the securing: got %d, want none", failed)
	}

	s.secure()
	s.must(s.checkWork("secured"))
	s.must(s.eventually(func() error { return errors.Join(s.checkNodes(), s.checkProtections()) }))

	s.must(s.eventually(s.checkSecured))
	s.checkRepeat()
	s.checkApplication(plan)
}

func (s halfSecured) createSchema() {
	replication := `{'class': 'NetworkTopologyStrategy', 'dc1': 3}`
	hasTwoDatacenters := slices.Contains(s.cluster.Datacenters, "dc2")
	if hasTwoDatacenters {
		replication = `{'class': 'NetworkTopologyStrategy', 'dc1': 2, 'dc2': 1}`
	}
	statements := []string{`CREATE KEYSPACE IF NOT EXISTS shop WITH replication = ` + replication}

	if s.cluster.Logins {
		s.admin, s.passwords = "cassandra", map[string]string{"cassandra": "cassandra", "shop": "theirs"}
		statements = append(statements, `CREATE ROLE IF NOT EXISTS shop WITH LOGIN = true AND PASSWORD = 'theirs'`, `GRANT ALL ON ALL KEYSPACES TO shop`)
	}
	s.consistency = gocql.Quorum
	s.trustCompany()

	if s.row[logins] == "replicated" {
		s.replicateRoles(replication)
	} else if s.cluster.Logins && hasTwoDatacenters { // with one replica in all, a role could log in to only one of them
		s.replicateRoles(`{'class': 'NetworkTopologyStrategy', 'dc1': 1, 'dc2': 1}`)
	}
	s.must(s.eventually(func() error { return plainring.Exec(s.as(s.admin), statements...) }))

	s.deploy()
	s.run("cluster create shop --ca root")
}

func (s halfSecured) replicateRoles(replication string) {
	s.must(s.eventually(func() error {
		return plainring.Exec(s.as(s.admin), `ALTER KEYSPACE system_auth WITH replication = `+replication)
	}))

	for _, h := range s.cluster.Hosts {
		s.must(s.eventually(func() error { // it fails until all nodes have the new schema
			_, err := h.Nodetool(s.ctx, "repair --full system_auth")
			return err
		}))
	}
}

// trustCompany gives the application what it needs for the certificates with which the hosts begin.
func (s halfSecured) trustCompany() {
	if s.cluster.ClientTLS == "" {
		return
	}

	company, err := os.ReadFile(s.cluster.CompanyCA())
	s.must(err)
	s.tls = &tls.Config{RootCAs: x509.NewCertPool()}
	s.tls.RootCAs.AppendCertsFromPEM(company)
}

func (s halfSecured) flags() string {
	flags := "--quiet-period 0s"
	if !s.cluster.Logins {
		flags += " --app shop"
	}
	if s.row[goal] == "passwords" {
		flags += " --skip client-certificates"
	}
	return flags
}

// readPlan waits until the agents' first reports have left no blocker but the adoption.
func (s halfSecured) readPlan() (plan api.MigrationPlan) {
	command := "cluster secure shop --dry-run " + s.flags()
	s.must(s.eventually(func() error {
		plan = api.MigrationPlan{}
		if err := s.read(command, &plan); err != nil {
			return err
		}

		for _, b := range plan.Blockers {
			if b.Code != "not-adopted" {
				return fmt.Errorf("got the blocker %s: %s; %s", b.Code, b.Message, b.Remedy)
			}
		}
		return nil
	}))

	out, _ := s.CSM(s.ctx, strings.Fields(command)...) // a blocked plan fails
	s.Say(out)
	return plan
}

func (s halfSecured) expectAdoption(plan api.MigrationPlan) {
	if len(plan.Blockers) == 0 {
		s.t.Fatal("got a plan for the certificates of another CA, want a refusal")
	}
	if got, want := plan.Blockers[0].Remedy, "csm cluster adopt shop"; !strings.Contains(got, want) {
		s.t.Fatalf("got the remedy %q, want one with %q", got, want)
	}
}

func (s halfSecured) adopt() {
	if s.tls != nil {
		s.trust("root")
	}

	const command = "cluster adopt shop --bake 0s"
	words := strings.Fields(command + " --reason test --timeout 15m --plan " + s.planOf(command+" --dry-run"))
	needsWord := strings.Contains(s.run(command+" --dry-run"), giveWord)

	ended := make(chan error, 1)
	go func() {
		_, err := s.CSM(s.ctx, words...)
		ended <- err
	}()

	// The second node waits until the application has reconnected to the first, or until the operator says so.
	for len(ended) == 0 {
		time.Sleep(5 * time.Second)
		s.deploy()

		if status, _ := s.CSM(s.ctx, "rotation", "explain"); needsWord && strings.Contains(status, "[canary]") { // it may not have begun
			s.run(giveWord + " --reason test --yes")
			needsWord = false
		}
	}
	s.must(<-ended)
}

// giveWord is the plan's step for clients that the agents cannot list.
const giveWord = "rotation resume --except unseen"

// secure does for the application what each wait asks for, and nothing earlier.
func (s halfSecured) secure() {
	command := s.Secure(s.ctx, strings.Fields(s.flags())...)
	done := map[string]bool{}

	for command.Context.Err() == nil {
		time.Sleep(3 * time.Second)

		var m api.Migration
		if s.read("migration status -c shop", &m) != nil { // it has not begun
			continue
		}
		for _, wait := range m.Awaits {
			if wait.NeedsPerson && !done[wait.Code] {
				s.Say("waits: " + wait.Message + "; " + wait.Remedy)
				done[wait.Code] = true
				s.follow(wait)
			}
		}
	}

	out, err := command.Wait()
	s.Say(out)
	s.must(err)

	s.readPasswords()
	s.isSecured, s.admin = true, "admin"
}

func (s halfSecured) follow(wait api.Reason) {
	switch wait.Code {
	case "passwords-needed": // the command sends them
	case "client-avoids-canary":
		s.readPasswords()
		s.deploy()
	case "client-unproved": // a data centre of one node has no canary
		s.readPasswords()
		s.deploy()
		s.allow(wait)
	case "plaintext-client", "tls-client":
		s.moveToTLS(wait)
	default:
		s.t.Fatalf("got the wait %s, want only those that the application can end", wait.Code)
	}
}

func (s halfSecured) moveToTLS(wait api.Reason) {
	if s.row[goal] == "passwords" {
		s.tls = &tls.Config{RootCAs: x509.NewCertPool()}
		s.trust("root")
		return
	}

	if got, want := wait.Remedy, "--skip client-certificates"; !strings.Contains(got, want) {
		s.t.Errorf("got the remedy %q, want one that offers %s", got, want)
	}
	s.useOnly("root")
	if wait.Code == "tls-client" {
		s.allow(wait)
	}
}

func (s halfSecured) allow(wait api.Reason) {
	s.run("migration resume --reason moved --yes --allow-client " + wait.Except)
}

func (s halfSecured) checkSecured() error {
	out, err := s.CSM(s.ctx, "cluster", "get", "shop")
	if !strings.Contains(out, "Secured") {
		return errors.Join(err, fmt.Errorf("got %s, want the verdict Secured", out))
	}
	return nil
}

// checkRepeat expects the command without flags to keep what the operator has chosen.
func (s halfSecured) checkRepeat() {
	var plan api.MigrationPlan
	s.must(s.read("cluster secure shop --dry-run", &plan))
	if len(plan.Passes) > 0 {
		s.t.Errorf("a repeat: got the pass %q, want none", plan.Passes[0].Title)
	}
}

// checkApplication allows failures only if the plan has named an outage of logins, or of this keyspace at QUORUM.
func (s halfSecured) checkApplication(plan api.MigrationPlan) {
	isNamed := slices.ContainsFunc(plan.Outages, func(text string) bool {
		losesData := strings.Contains(text, "at QUORUM") || strings.Contains(text, "at any consistency")
		return strings.HasPrefix(text, "logins") || losesData && strings.Contains(text, " shop ")
	})

	tally := s.load.Stop()
	s.Say(fmt.Sprintf("%d queries, of which %d failed and the driver retried %d; the plan's outages: %q",
		tally.Sent, tally.Failed, tally.Retried, plan.Outages))
	if tally.Failed > 0 && !isNamed {
		s.t.Errorf("failed queries: got %d of %d, want none: %q", tally.Failed, tally.Sent, tally.Errors)
	}
}

//go:build linux && components

package ledger_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/ledgerring"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/rolering"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

const managedLimit = 200

// managedSite keeps its ledger on a ring that it manages, and that logs clients in by their certificates.
type managedSite struct {
	*site
	system *rolering.System
}

func newManagedSite(t *testing.T) managedSite {
	dist, err := ledgerring.Distribution(t.Context())
	must(t, err)
	system, err := rolering.Start(t.Context(), rolering.Options{Dir: t.TempDir(), Bin: programs.Dir(t), Distribution: dist,
		Datacenters: []string{"dc1"}, Certificates: true})
	t.Cleanup(func() {
		if t.Failed() && system.Plane != nil {
			t.Log(system.Plane.Tails(10))
		}
		system.Stop()
	})
	must(t, err)
	s := managedSite{&site{Plane: system.Plane, t: t,
		Shell: manual.Shell{Dir: t.TempDir(), Bin: system.Bin, Env: []string{"HOME=" + system.Dir, "CSM_CLUSTER=prod"}}}, system}
	s.csr = s.Run(t, "openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -keyout app.key -subj /CN=app 2>/dev/null")
	c := s.Controllers[0]
	config, err := os.ReadFile(c.Config)
	must(t, err)
	must(t, os.WriteFile(c.Config, fmt.Appendf(config, "ledger: {hosts: [%s], datacenter: dc1, replication: {dc1: 1}, "+
		"timeout: 1m, outbox_limit: %d, tls: {cluster: prod}}\n", system.Ring.Nodes[0].Address, managedLimit), 0o600))
	s.restartController()
	return s
}

func (s managedSite) restartController() {
	s.Controllers[0].Kill()
	must(s.t, s.Controllers[0].Start())
	must(s.t, s.Wait(s.t.Context(), 1))
}

func (s managedSite) log() string {
	text, err := os.ReadFile(s.Controllers[0].Log)
	must(s.t, err)
	return string(text)
}

// planned runs a command with the hash that plan prints, as soon as the gates allow it.
func (s managedSite) planned(plan, command string) {
	must(s.t, controllers.Eventually(s.t.Context(), patience, func() error {
		out, _ := s.Try(s.t, plan+" -o json")
		hash := regexp.MustCompile(`"hash": "([^"]+)"`).FindStringSubmatch(out)
		if hash == nil {
			return errors.New(out)
		}
		if out, code := s.Try(s.t, command+" --reason test --except unseen --plan "+hash[1]); code != 0 {
			return errors.New(out)
		}
		return nil
	}))
}

func TestTheLedgerOnARingThatCSMManages(t *testing.T) {
	tier.Full(t)
	s := newManagedSite(t)
	s.await("ledger-login-refused")
	cql, err := s.system.CSM(t.Context(), "system", "ledger", "schema")
	must(t, err)
	must(t, s.system.Superuser(t.Context(), strings.Split(strings.TrimSpace(cql), "\n")...))
	s.awaitConnected()
	s.auditSurvives("cassandra")
	s.rotates()
	s.startsCold()
	s.auditSurvives("embedded")
}

// auditSurvives migrates, and compares what the audit commands say about the oldest events before and after.
func (s managedSite) auditSurvives(kind string) {
	for len(s.issued) < 260 { // a block of the Merkle tree
		s.issueMany(1)
	}
	answers := func() string {
		must(s.t, os.RemoveAll(filepath.Join(s.Shell.Dir, "audit.jsonl")))
		return s.Run(s.t, "csm audit export --out audit.jsonl >/dev/null 2>&1; csm audit verify audit.jsonl >/dev/null 2>&1\n"+
			"sed -n 2,257p audit.jsonl; csm audit search --action cluster.create -o jsonl\n"+
			"csm audit custody "+s.issued[0].Name+" -o json | grep -E '\"(seq|action)\"'; csm audit prove 3 >/dev/null 2>&1")
	}
	before := answers()
	s.prints("csm system ledger migrate --yes --wait --to "+kind, 0)
	places := map[string]string{"cassandra": "cassandra", "embedded": "controllers"}
	s.prints("csm audit retention segments --kind audit -o json", 0, `"place": "`+places[kind])
	if after := answers(); after != before {
		s.t.Errorf("the audit log differs in the kind %s:\n%s\nwas:\n%s", kind, after, before)
	}
}

// rotates replaces the ring's CA while certificates are written to it and read back.
func (s managedSite) rotates() {
	mark := len(s.log())
	s.Run(s.t, "csm ca create next --region eu")
	s.planned("csm rotation plan --to next", "csm rotation start --to next --bake 0s") // each new certificate changes the plan
	s.underLoad(func() {
		must(s.t, controllers.Eventually(s.t.Context(), patience, func() error {
			if !strings.Contains(s.log()[mark:], "connected to the ledger's keyspace") {
				return errors.New("the connection has its first certificate")
			}
			return nil
		}))
	})
	s.await("empty")
	must(s.t, controllers.Eventually(s.t.Context(), patience, func() error {
		if out, _ := s.Try(s.t, "csm rotation status -o json"); !strings.Contains(out, `"phase": "reissued"`) {
			return errors.New(out)
		}
		return nil
	}))
	for line := range strings.Lines(s.log()[mark:]) {
		if strings.Contains(line, "ledger") && strings.Contains(line, "failed") {
			s.t.Errorf("during the rotation: %s", line)
		}
	}
	s.prints("csm certificate search csm-ledger -o json", 0, "authorities/next")
}

// startsCold starts the controller first, with a full outbox. The node then needs a new keystore before it can start.
func (s managedSite) startsCold() {
	node := s.system.Ring.Nodes[0]
	must(s.t, node.Stop(s.t.Context()))
	s.issueMany(managedLimit)
	s.restartController()
	s.await("ledger-unreachable", "application certificates are refused")
	previous, err := os.ReadFile(node.Keystore)
	must(s.t, err)
	s.Run(s.t, "csm node renew n1")
	must(s.t, controllers.Eventually(s.t.Context(), patience, func() error {
		if now, err := os.ReadFile(node.Keystore); err != nil || string(now) == string(previous) {
			return errors.Join(err, errors.New("the node has its previous keystore"))
		}
		return nil
	}))
	must(s.t, s.system.Ring.Start(s.t.Context()))
	s.await("empty")
	s.awaitConnected()
	s.prints("csm system ledger verify --wait", 0)
}

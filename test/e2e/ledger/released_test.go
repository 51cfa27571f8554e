//go:build linux && components

package ledger_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestTodayReadsTheTablesThatAReleaseWrote(t *testing.T) {
	tier.Full(t) // starts another Cassandra
	old, err := released.Latest.Programs(t.Context(), "../../..")
	must(t, err)
	s := newSiteOf(t, old, connectionTo(startNode(t)), "eu-west")
	s.issueMany(5)
	s.fillAuditBlock()
	s.awaitConnected()
	s.prints("csm system ledger migrate --to cassandra --yes --wait", 0, "succeeded")
	s.await("empty")
	s.prints("csm audit retention segments -o wide", 0, "audit", "cassandra")

	c := s.Controllers[0]
	must(t, c.Stop(t.Context()))
	s.Shell.Bin = programs.Dir(t)
	c.Use(s.Shell.Bin)
	must(t, c.Start())
	must(t, s.Ready(t.Context()))
	s.awaitConnected()
	s.issueMany(5)
	s.await("empty")
	s.findAll()
	s.prints("csm system ledger verify --wait", 0)
	s.prints("csm audit export > audit.jsonl && csm audit verify audit.jsonl && grep -c app1.ledger.example audit.jsonl", 0)
}

package securing_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

func TestAClosedPathIsAWarningOfThePlan(t *testing.T) {
	r := newRing(t, 3, plaintext)
	before := r.plan()
	for _, n := range r.nodes[:2] {
		n.Instance.Findings = []*agentv1.Finding{{Code: "peer-unreachable", Severity: "warning",
			Message: "the agent cannot reach 10.0.1.3:7000: timed out"}}
	}
	r.turn()

	p := r.plan()
	if len(p.ClosedPaths) != 1 || !strings.HasPrefix(p.ClosedPaths[0], "on n1 and 1 more, the agent cannot reach 10.0.1.3:7000: timed out") {
		t.Errorf("got %q, want one line with the address and the cause", p.ClosedPaths)
	}
	if len(p.Blockers) > 0 || p.Hash != before.Hash {
		t.Errorf("got blockers %v and hash %s, want none and %s", p.Blockers, p.Hash, before.Hash)
	}
}

func TestSecureTriesTheCQLPortsOnlyIfItWritesRoles(t *testing.T) {
	r := newRing(t, 3, plaintext)
	r.spec.Goal = securing.Secure
	r.TryPorts = func(context.Context, string) ([]string, error) {
		return []string{"cannot reach 10.0.1.3:9042: no route to host"}, nil
	}
	isNamed := func(w string) bool {
		return strings.HasPrefix(w, "the controller cannot reach 10.0.1.3:9042: no route to host")
	}

	if got := r.plan().Secure.Warnings; !slices.ContainsFunc(got, isNamed) {
		t.Errorf("got %q, want the closed CQL port", got)
	}

	r.spec.Skip = []string{securing.StageCertificates} // each stage on roles needs it
	if got := r.plan().ClosedPaths; len(got) > 0 {
		t.Errorf("without roles: got %q, want none", got)
	}
}

func TestAHandshakeWithoutAnAnswerDoesNotBlameTheCipherSuites(t *testing.T) {
	for failure, want := range map[string]string{
		"cannot reach 10.0.1.3:7000: timed out": "firewall",
		"dial tcp 10.0.1.3:7000: i/o timeout":   "firewall",
		"alert: handshake failure":              "cipher_suites",
	} {
		r := newRing(t, 3, plaintext.After(nodeconfig.Accept, false))
		n := r.nodes[0]
		n.handshakeError = failure
		n.amend = func() { n.facts.Links.HandshakeUnanswered = strings.HasPrefix(failure, "cannot reach") }
		r.start()
		r.stuckAt(failure, "")

		if got := r.status().Awaits[0].Remedy; !strings.Contains(got, want) {
			t.Errorf("%s: got the remedy %q, want one about %s", failure, got, want)
		}
	}
}

//go:build linux && components

package signers_test

import (
	"crypto/tls"
	"strings"
	"testing"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestCSMsRootRotatesWhileTheCompanysCAIsDown(t *testing.T) {
	tier.Full(t)
	s, ca := startWithDesk(t, 1)
	served := ca.certificate("last.pem")
	ca.setMode(deskDown)

	// Ansible's roles run these on every pass.
	s.prints(0, secureCommand+" --dry-run")
	s.prints(0, "protection export shop --out-dir settings")

	// An emergency rotation retires the previous CA by itself.
	for _, c := range []struct{ to, flags string }{{"routine", ""}, {"urgent", " --emergency"}} {
		t.Log("== to", c.to)
		previous := s.client.Certificates[0]
		s.prints(0, "ca create "+c.to+" --region eu")
		s.prints(0, "certificate revoke "+certificate.Describe(previous.Leaf).SHA256+" --why superseded --reason test --yes")

		to := " --to " + c.to + c.flags
		s.prints(0, "rotation start --bake 0s --reason test --wait --timeout 8m"+to+" --plan "+s.hashOf("rotation plan"+to))
		if c.flags == "" {
			s.prints(0, "rotation retire --reason test --wait --timeout 8m --plan "+s.hashOf("rotation retire --dry-run --wait"))
		}

		next, err := s.ClientTLSFrom(s.ctx, c.to)
		must(t, err)
		s.client = &tls.Config{RootCAs: s.client.RootCAs, Certificates: next.Certificates}
		s.awaitLeaf(served)
		if got := s.probeCQL(0, &previous).Verdict; got != agentv1.Verdict_VERDICT_REFUSED {
			t.Errorf("a client of the previous CA: got %s, want a refusal", got)
		}
	}

	must(t, plainring.Connects(s.Driver(s.client)))
	if got := s.prints(0, "ca orders corp -o json"); strings.Count(got, "/orders/") != 1 {
		t.Errorf("got the orders %s, want only the first", got)
	}
}

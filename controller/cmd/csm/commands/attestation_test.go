//go:build components

package commands_test

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
)

func TestAnAttestationCountsUntilItExpiresOrItsProfileIsDeleted(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	set := "compliance profile set ours --yes -f " + u.file("ours.yaml", "title: Ours\ncontrols: [{id: a, title: A, manual: Ask HR.}]")
	const attest, status = "compliance attest ours a --ttl 1h --evidence SEC-412", "compliance status ours a"
	u.prints(0, set)
	u.prints(4, attest, "not been assessed")
	u.prints(0, "compliance assess")
	u.holding("otto", "operator", "tenants/default").prints(3, attest)
	u.prints(2, attest+" --ttl 400d", "366 days")
	u.prints(2, attest+" --withdraw")
	u.prints(3, "compliance attest pci-dss 8.2.8 --ttl 1h --evidence x", "no manual part")
	u.prints(0, "compliance attest pci-dss 8.4.2 --ttl 1h --evidence x", "not-met")
	u.prints(0, attest, " met", "SEC-412")
	u.prints(0, "audit search --action control.attest -o json", "SEC-412")
	u.w.Pass(time.Hour)
	u.prints(0, status, "the attestation expired")
	u.prints(0, "compliance attest ours a --withdraw", "not attested")
	u.prints(4, "compliance attest ours a --withdraw")
	u.prints(0, attest)
	u.prints(0, "compliance profile delete ours --yes")
	u.prints(0, set)
	u.prints(0, status, "not attested")
}

func TestTheFindingOfARetiredPortIsClosedByAPerson(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	const rule, port = "endpoint-suites", "tenants/default/endpoints/192.0.2.1:443"
	f := compliance.RiskFinding{Name: compliance.FindingName("default", rule, port),
		Violation: compliance.Violation{Rule: rule, Resource: port, Level: "low"}}
	u.must(compliance.Record(t.Context(), u.w.Log, "default", compliance.Assessment{}, compliance.Assessment{Time: u.w.Clock.Now()},
		[]compliance.FindingChanges{{Rule: rule, Put: []compliance.RiskFinding{f}}}))
	u.prints(3, "compliance finding close "+f.Name+" --reason retired", "still assessed")
	u.prints(0, "compliance assess")
	u.prints(0, "compliance finding get "+f.Name, "A port accepts weak cipher suites", "csm compliance finding close")
	u.prints(0, "compliance finding close "+f.Name+" --reason retired", "closed")
	u.prints(4, "compliance finding get "+f.Name)
}

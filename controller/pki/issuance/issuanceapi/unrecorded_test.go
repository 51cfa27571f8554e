package issuanceapi

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestAnIssuerListsALimitedNumberOfUnknownSerials(t *testing.T) {
	t.Parallel()
	var rows statetest.Seeder
	l := statetest.New(t, ledger.Module(authority.Issuers{}), rows.Module())
	rows.Insert(t, l, "certificates", statetest.Row{"issuer": "a", "serial": []byte{1}})
	for _, serial := range []byte{1, 2} {
		rows.Insert(t, l, "revocations", statetest.Row{"issuer": "a", "serial": []byte{serial}})
	}
	of := func(issuer, certificate string) SerialOutcome {
		return SerialOutcome{Certificate: certificate, entry: &clusterv1.SerialRevocation{Issuer: issuer}}
	}
	fits := []SerialOutcome{of("a", ""), of("a", "recorded"), of("b", ""), {}}
	if err := checkUnrecorded(t.Context(), l.Store, fits, 2); err != nil {
		t.Errorf("at the limit: %v", err)
	}
	if err := checkUnrecorded(t.Context(), l.Store, append(fits, of("a", "")), 2); !fault.Is(err, fault.Refused) {
		t.Errorf("past the limit: %v", err)
	}
}

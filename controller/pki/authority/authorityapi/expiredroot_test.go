package authorityapi

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
)

func TestAnExpiredRootIsNotAskedForANewIssuer(t *testing.T) {
	const name = "tenants/default/authorities/old"
	now := time.Unix(2e9, 0)
	got := expiryConditions([]revocation.End{
		{Authority: name, Issuer: name + "/issuers/root", Kind: authority.Root, NotAfter: now.AddDate(0, 0, -1)},
		{Authority: name, Issuer: name + "/issuers/eu-1", Kind: authority.Issuing, NotAfter: now.AddDate(-1, 0, 0)},
	}, nil, now)
	if len(got) != 1 || !strings.Contains(got[0].Remedy, "csm ca create NEW") {
		t.Errorf("want only the replacement of the root: %v", got)
	}
}

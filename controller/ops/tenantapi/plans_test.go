package tenantapi

import (
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
)

func TestThePlanOfAShredSaysWhichKeysSurviveIt(t *testing.T) {
	ca := authority.Authority{Name: "tenants/acme/authorities/main", Issuers: []authority.Issuer{
		{Name: "external"},
		{Name: "root", Places: []keyring.KeyPlace{{Holder: "hsm"}}},
		{Name: "eu-1", Places: []keyring.KeyPlace{{}}},
		{Name: "us-1", Places: []keyring.KeyPlace{{Holder: "vault"}}},
		{Name: "ap-1", Places: []keyring.KeyPlace{{Holder: "vault", Sealed: true}}},
	}}
	var p plan.Plan
	describeKeys(ca, " and go on signing", &p)
	want := []string{
		"the keys of main (eu-1) are destroyed: no more certificates or revocation lists",
		"the keys of main (root) stay in the HSM and go on signing: delete them with the vendor's tools",
		"the keys of main (us-1) stay in Vault and go on signing: delete them in the transit engine",
		"the keys of main (ap-1) stay encrypted by the HSM or by Vault and go on signing",
	}
	if !slices.Equal(p.Effects, want) {
		t.Errorf("%q", p.Effects)
	}
}

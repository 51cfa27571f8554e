package keyringcli

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/cli/view"
)

func TestThePlanOfShreddingNamesTheKeysThatStay(t *testing.T) {
	in := func(name, place string) view.Authority {
		return view.Authority{Name: "tenants/acme/authorities/" + name, Issuers: []view.Issuer{
			{Name: "external"}, {Name: "eu-1", Keys: []view.IssuerKey{{Place: place}, {Place: "sealed-by-" + place}}}}}
	}
	destroyed, left := shredEffects([]view.Authority{in("held", "hsm"), in("soft", "state"), in("transit", "vault")})
	if len(destroyed) != 1 || !strings.Contains(destroyed[0], "soft (eu-1) are destroyed") {
		t.Errorf("destroyed: %q", destroyed)
	}
	if len(left) != 2 || !strings.Contains(left[0], "held (eu-1) stay in the HSM") || !strings.Contains(left[1], "transit (eu-1) stay in Vault") {
		t.Errorf("left: %q", left)
	}
}

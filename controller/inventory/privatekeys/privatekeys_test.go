package privatekeys

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func TestTheSecurityModelNamesEachPurpose(t *testing.T) {
	model, err := os.ReadFile("../../../docs/internals/security-model.md")
	if err != nil {
		t.Fatal(err)
	}

	for purpose := range reasons {
		if !strings.Contains(string(model), "`"+string(purpose)+"`") {
			t.Errorf("the security model lacks the purpose %s", purpose)
		}
	}
}

func TestTheWeakestSealDecidesThePlaceOfAKEK(t *testing.T) {
	for seals, want := range map[string]Place{"": Unknown, "file": File, "pkcs11 file": File, "command custodians": Sealed} {
		if got := placeOfKEK(strings.Fields(seals)); got != want {
			t.Errorf("seals %q: got %s, want %s", seals, got, want)
		}
	}
}

func TestATenantSeesNoOtherTenantAndNoController(t *testing.T) {
	own := PrivateKey{Owner: "tenants/a/authorities/prod/issuers/root", Purpose: RootCA, Place: HSM}
	got := ForTenant([]PrivateKey{
		{Owner: "system/authorities/system/issuers/root", Purpose: SystemCA, Place: Sealed, Detail: "retired"},
		{Owner: "system/authorities/system/issuers/root-2", Purpose: SystemCA, Place: HSM},
		own,
		{Owner: "tenants/b/authorities/prod/issuers/root", Purpose: RootCA, Place: Sealed},
		{Owner: "system/controllers/csm1", Purpose: Controller, Place: File},
		{Owner: "system/controllers/csm2", Purpose: Controller, Place: File},
	}, "a")

	want := []PrivateKey{{Owner: "system", Purpose: SystemCA, Place: HSM}, own, {Owner: "system", Purpose: Controller, Place: File}}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

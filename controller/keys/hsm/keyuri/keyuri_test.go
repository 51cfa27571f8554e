package keyuri_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/keyuri"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestAURIIsRead(t *testing.T) {
	for text, want := range map[string]keyuri.URI{
		"pkcs11:object=ca":                          {Object: "ca"},
		"PKCS11:id=%00%ff%3B;type=private;":         {ID: "\x00\xff;"},
		"pkcs11:token=a+b%20c;object=%C3%A9=1;id=x": {Token: "a+b c", Object: "é=1", ID: "x"},
		"pkcs11:model=SoftHSM%20v2;manufacturer=SoftHSM%20project;serial=12ab;token=t;object=ca": {
			Model: "SoftHSM v2", Manufacturer: "SoftHSM project", Serial: "12ab", Token: "t", Object: "ca"},
	} {
		if got, err := keyuri.Parse(text); err != nil || got != want {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}
}

func TestAURIThatCouldMeanAnotherKeyIsRefused(t *testing.T) {
	for _, text := range []string{"", "ca.key", "pkcs11:", "pkcs11:token=t", "pkcs11:object", "pkcs11:object=", "pkcs11:id=%1",
		"pkcs11:object=a;object=b", "pkcs11:object=a;type=cert", "pkcs11:object=a;slot-id=1", "pkcs11:object=a?module-path=/x.so",
		"pkcs11:object=a?pin-value=246810", "pkcs11:object=a;pin-value=246810", "pkcs11:object=a&pin-value=246810",
		"pkcs11:object=" + strings.Repeat("a", keyuri.MaxLength)} {
		if _, err := keyuri.Parse(text); !fault.HasReason(err, "bad-key-uri") || strings.Contains(err.Error(), "246810") {
			t.Errorf("%.60s: %v", text, err)
		}
	}
}

package template_test

import (
	"crypto/x509/pkix"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/template"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestATemplateThatBreaksARingOrCannotBeIssuedIsRefusedWithItsLine(t *testing.T) {
	for text, want := range map[string]string{
		"base: node\nusages: [clientAuth]":                                       "x:2: usages: certificates of node need serverAuth: a node is server and client",
		"base: node\nusages: [serverAuth]":                                       "need clientAuth",
		"base: node\nnames: {leave_out: [dns, ips]}":                             "x:2: names.leave_out[0]: peers compare the names",
		"base: node\nvalidity: {default: 2h}":                                    "x:2: validity.default: 2h0m0s is below 24h0m0s",
		"base: node\nkey: {algorithms: [RSA-4096]}":                              "agents make P-384 keys",
		"base: application\nusages: [serverAuth]":                                "certificates of application need clientAuth",
		"base: application\nusages: [codeSigning]":                               `"codeSigning" is not a usage`,
		"base: application\nvalidity: {max: 400d}":                               "is above the 398 days",
		"base: application\nvalidity: {default: 9d, max: 8d}":                    "the default is above the maximum",
		"base: application\nvalidity: {default: soon}":                           `"soon" is not a time span`,
		"base: application\nkey: {algorithms: [RSA-2048]}":                       `"RSA-2048" is not a key algorithm`,
		"base: application\nnames: {dns: ['{node}.example']}":                    "there is no variable {node} here; use {tenant} and {authority}",
		"base: node\nnames: {dns: ['{node}{cluster}.example']}":                  "a label could be longer than 63 bytes",
		"base: node\nnames: {dns: ['*.example']}":                                "is not a DNS name",
		"base: node\nnames: {uris: ['spiffe://x/y']}":                            "has one SPIFFE ID",
		"base: application\nsubject: {country: [Germany]}":                       "is not a country code",
		"base: application\nextensions: {policies: [1.2.x]}":                     `"1.2.x" is not an object identifier`,
		"base: application\nextensions: {policies: [1.2.3, 1.2.3]}":              "stands here twice",
		"base: application\nextensions: {text: [{oid: 2.5.29.19, value: a}]}":    "has a meaning to TLS libraries",
		"base: application\nreplaces: {clusters: [prod]}":                        "belong to no cluster",
		"base: application\nsignatures: hybrid":                                  `x:2: signatures: a template cannot ask for "hybrid"`,
		"base: server\nsubject: {country: [Ü]}":                                  "is not a country code",
		"base: server\nsubject: {organization: [Example, Inc.]}":                 "x:2: subject.organization[1]: the comma makes Inc. an organization",
		"base: server\nsubject: {common_name: " + strings.Repeat("a", 65) + "}":  "at most 64 characters",
		"base: server\nvalidity: {max: 0s}":                                      "x:2: validity.max: 0s is below",
		"base: server\nnames: {dns: [xn--a.example]}":                            "not a valid internationalised label",
		"base: server\nnames: {uris: ['https://a.example/?ä']}":                  "only ASCII",
		"base: server\nextensions: {policies: [2.25.1701411834604692317316873]}": "is too large",
		"base: server\nextensions: {policies: [2.2147483647.1]}":                 "is too large",
		"base: server\nsubject: {common_name: a\u00a0b}":                         "holds a no-break space",
		"base: probe":               "stands on a built-in one",
		"bse: node":                 `x:1: bse: unknown key; did you mean "base"?`,
		"base: node\nnames: {node}": "x:2: names.node: unknown key",
	} {
		_, err := template.Compile("x", 1, text, issuance.Bases, nil)
		if !fault.HasReason(err, "bad-template") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\n  %v\n  want %s", text, err, want)
		}
	}
	if _, err := template.Compile("node", 1, "base: node", issuance.Bases, nil); err == nil {
		t.Error("a built-in template was changed")
	}
}

func TestATemplateAloneKeepsWhatItsBaseSays(t *testing.T) {
	for _, base := range []string{"node", "application", "server"} {
		x, err := template.Compile("x", 1, "base: "+base, issuance.Bases, nil)
		if err != nil {
			t.Fatal(err)
		}
		on, _ := issuance.Bases(base)
		n, err := certificate.ParseNames([]string{"a.example"}, []string{"10.0.0.1"}, []string{"https://a/"})
		if err != nil {
			t.Fatal(err)
		}
		got, err := x.NamesOf(n, template.Variables{})
		if err != nil || !got.Equal(n) || x.Validity != on.Validity || x.Max != on.Max || len(x.Usages) != len(on.Usages) ||
			len(x.Grants()) != 0 {
			t.Errorf("%s: %+v %v", base, x, err)
		}
	}
}

func TestTheSubjectIsWhatWasTyped(t *testing.T) {
	long := strings.Repeat("я", 64)
	for subject, want := range map[string]string{
		"{common_name: 00123456, organizational_unit: [0042, 1.10]}": "CN=00123456,OU=1.10,OU=0042,O=default",
		"{organizational_unit: [Zeta Division, Alpha], country: NO}": "CN=app,OU=Alpha,OU=Zeta Division,O=default,C=NO",
		"\n  organization: Example, Inc.":                            `CN=app,O=Example\, Inc.`,
		"{common_name: " + long + ", organization: " + long + "}":    "CN=" + long + ",O=" + long,
	} {
		x, err := template.Compile("x", 1, "base: server\nsubject: "+subject, issuance.Bases, nil)
		if err != nil {
			t.Fatal(err)
		}
		got := x.SubjectOf(pkix.Name{CommonName: "app", Organization: []string{"default"}}, template.Variables{})
		if got.ToRDNSequence().String() != want {
			t.Errorf("%s: %s", subject, got)
		}
	}
}

func TestOrdinarySpellingsAreTaken(t *testing.T) {
	const text = "base: Application\nusages: [client_auth, ServerAuth]\nkey: {algorithms: secp384r1}\nvalidity: {default: 2 weeks, max: 1y}"
	x, err := template.Compile("x", 1, text, issuance.Bases, nil)
	if err != nil {
		t.Fatal(err)
	}
	if x.Base != "application" || len(x.Usages) != 2 || x.Algorithms[0] != "P-384" || x.Validity != 336*time.Hour ||
		x.Max != 8760*time.Hour {
		t.Errorf("%+v", x)
	}
}

package export

import (
	"bytes"
	"compress/gzip"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"math/big"
	"os"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/ops/report/content"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

const subject = "=<b>数据库</b> [x](y)"

var now = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// testdata loads every schema from the folder of that name, never from the network.
type testdata struct{}

func (testdata) Load(url string) (any, error) {
	file, err := os.ReadFile("testdata/" + path.Base(url) + ".gz")
	if err != nil {
		return nil, err
	}
	return jsonschema.UnmarshalJSON(must(gzip.NewReader(bytes.NewReader(file))))
}

// validator returns a check of documents against a published schema.
func validator(schema string) func(document string) error {
	c := jsonschema.NewCompiler()
	c.UseLoader(testdata{})
	c.AssertFormat()
	compiled := must(c.Compile("file:///" + schema))
	return func(document string) error {
		return compiled.Validate(must(jsonschema.UnmarshalJSON(strings.NewReader(document))))
	}
}

func TestCBOMIsValidCycloneDX(t *testing.T) {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	template := &x509.Certificate{SerialNumber: big.NewInt(7), Subject: pkix.Name{CommonName: subject}, NotAfter: now}
	x := must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))))
	items := []inventory.Item{
		{SHA256: strings.Repeat("a", 64), Certificate: x, Status: inventory.Unmanaged, Owners: []string{"user:ada"}, Uses: []inventory.Use{
			{Source: inventory.Network, Location: "192.0.2.1:9042"}}},
		{SHA256: strings.Repeat("b", 64), Certificate: x, Status: inventory.Issued, Revoked: true},
	}
	validate := validator("bom-1.7.schema.json")
	var out strings.Builder
	for _, items := range [][]inventory.Item{nil, items} {
		out.Reset()
		err := WriteCBOM(&out, "default", now, func(visit func(content.Certificate) error) error {
			for _, item := range items {
				if err := visit(content.Describe(item, now.Add(time.Hour))); err != nil {
					return err
				}
			}
			return nil
		}, func(visit func(inventory.Port) error) error {
			return visit(inventory.Port{Address: "192.0.2.1:9042", Result: probe.Result{Protocols: []string{"TLS 1.3", "TLS 1.2"},
				Suites: []string{"TLS_AES_128_GCM_SHA256", "TLS_RSA_WITH_RC4_128_SHA"}}})
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := validate(out.String()); err != nil {
			t.Fatalf("%d certificates: %v", len(items), err)
		}
	}
	for _, want := range []string{"数据库", `"deactivated"`, `"revoked"`, `"bom-ref":"algorithm/P-256"`, `"bom-ref":"protocol/TLS 1.2"`,
		`[{"name":"TLS_RSA_WITH_RC4_128_SHA"}],"type":"tls","version":"1.2"`, "possibly more"} {
		if strings.Count(out.String(), want) == 0 {
			t.Errorf("%s is missing from %s", want, &out)
		}
	}
	if validate(strings.Replace(out.String(), `"public-key"`, `"public"`, 1)) == nil {
		t.Error("the schema accepts a wrong type of key, so it checks nothing")
	}
}

func TestAssessmentAndItsPlanAreValidOSCAL(t *testing.T) {
	controls := []compliance.ControlResult{{ID: "4.2.1", Title: "Strong keys", Result: compliance.NotMet, Rules: []string{"key"}},
		{ID: "SC-8(1)", Title: subject, Result: compliance.Met}, {ID: "3 a", Result: compliance.Unknown, Manual: "ask\nthe owner"}}
	assessed := compliance.Assessment{Time: now,
		Profiles: []compliance.ProfileResult{{ID: "27001", Title: subject, Controls: controls},
			{ID: "nist-800-53", Controls: controls[1:2]}, {ID: "empty"}},
		Rules: []compliance.RuleResult{{ID: "key", Title: "Keys", Evidence: []compliance.RuleEvidence{{Label: subject}}}}}
	validate := validator("oscal_complete_schema.json")
	var out strings.Builder
	for _, a := range []compliance.Assessment{{}, assessed} {
		out.Reset()
		if err := WriteOSCAL(&out, "default", now, a); err != nil {
			t.Fatal(err)
		}
		var parsed map[string]struct {
			BackMatter struct {
				Resources []struct{ Base64 struct{ Value []byte } }
			} `json:"back-matter"`
		}
		if err := json.Unmarshal([]byte(out.String()), &parsed); err != nil {
			t.Fatal(err)
		}
		for _, document := range []string{out.String(), string(parsed["assessment-results"].BackMatter.Resources[0].Base64.Value)} {
			if err := validate(document); err != nil {
				t.Fatalf("%v\n%s", err, document)
			}
		}
	}
	text := out.String()
	if strings.Count(text, `"not-satisfied"`) != 1 || strings.Count(text, `"satisfied"`) != 2 || !strings.Contains(text, `"sc-8.1"`) {
		t.Errorf("an unknown control must have no finding, and NIST's controls keep their IDs: %s", text)
	}
	if got := markup(subject); got != `=\<b\>数据库\</b\> \[x\](y)` {
		t.Errorf("markup: %s", got)
	}
	if validate(strings.Replace(text, "_27001_4.2.1", "4.2.1", 1)) == nil {
		t.Error("the schema accepts a token that begins with a digit, so it checks nothing")
	}
}

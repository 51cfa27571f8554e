package assess

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/facts"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

const (
	day = 24 * time.Hour
	n1  = "tenants/default/clusters/prod/nodes/n1"
)

// assessOne assesses a subject by the rules that a new tenant enforces. It returns its findings, and the rules whose
// result is unknown.
func assessOne(t *testing.T, s *Subject) (findings []compliance.RiskFinding, unknown []string) {
	for _, tr := range newTrackers("default", catalog.BuiltIn(), []string{compliance.Baseline}, nil) {
		if tr.enforced && tr.rule.Subject == s.Kind {
			tr.assess(t.Context(), s)
			if findings = append(findings, tr.changes().Put...); tr.tally.Unknown > 0 {
				unknown = append(unknown, tr.rule.ID)
			}
		}
	}
	return findings, unknown
}

// verdict names the rules that a subject does not meet, and then with ? those that are unknown.
func verdict(t *testing.T, s *Subject) string {
	findings, unknown := assessOne(t, s)
	var out []string
	for _, f := range findings {
		out = append(out, strings.TrimPrefix(f.Rule, s.Kind+"-"))
	}
	for _, id := range unknown {
		out = append(out, strings.TrimPrefix(id, s.Kind+"-")+"?")
	}
	return strings.Join(out, " ")
}

type itemChange func(*inventory.Item)

// certificateSubject starts from a sound certificate that CSM issued to an application, and has not seen anywhere.
func certificateSubject(changes ...itemChange) *Subject {
	item := inventory.Item{Tenant: "default", SHA256: strings.Repeat("ab", 32), Status: inventory.Issued,
		Certificate: &x509.Certificate{Subject: pkix.Name{CommonName: "payroll"}, DNSNames: []string{"payroll.example"},
			RawSubject: []byte("leaf"), RawIssuer: []byte("CA"), SignatureAlgorithm: x509.ECDSAWithSHA384,
			PublicKey: &ecdsa.PublicKey{Curve: elliptic.P384()}}}
	for _, change := range append([]itemChange{valid(30*day, 60*day)}, changes...) {
		change(&item)
	}
	s := &Subject{Kind: catalog.Certificate, Facts: catalog.Facts{}, Targets: map[string]string{}}
	item.KeySince = item.Certificate.NotBefore
	describeItem(s, item, statetest.Start)
	return s
}

func valid(age, left time.Duration) itemChange {
	return func(i *inventory.Item) {
		i.Certificate.NotBefore, i.Certificate.NotAfter = statetest.Start.Add(-age), statetest.Start.Add(left)
	}
}

func withPublicKey(key any) itemChange {
	return func(i *inventory.Item) { i.Certificate.PublicKey = key }
}

func withRSA(bits uint) itemChange {
	return withPublicKey(&rsa.PublicKey{N: new(big.Int).Lsh(big.NewInt(1), bits-1), E: 65537})
}

func usedAt(source inventory.Source, resource, location string, hasKey bool) itemChange {
	return func(i *inventory.Item) {
		i.Uses = append(i.Uses, inventory.Use{Source: source, Resource: resource, Location: location, HasKey: hasKey})
	}
}

var (
	inFile       = usedAt(inventory.File, n1, "/etc/a.p12", true)
	inTruststore = usedAt(inventory.File, n1, "/etc/trust.p12", false)
	onPort       = usedAt(inventory.Network, "scan", "192.0.2.1:443", true)
)

func inStore(i *inventory.Item) {
	i.Status, i.Node = inventory.Managed, n1
	usedAt(inventory.Store, n1, "node", true)(i)
}
func unmanaged(i *inventory.Item)  { i.Status = inventory.Unmanaged }
func revoked(i *inventory.Item)    { i.Revoked = true }
func isCA(i *inventory.Item)       { i.Certificate.IsCA = true }
func selfSigned(i *inventory.Item) { i.Certificate.RawIssuer = i.Certificate.RawSubject }
func withSHA1(i *inventory.Item)   { i.Certificate.SignatureAlgorithm = x509.ECDSAWithSHA1 }

func TestWhatTheBaselineFindsInACertificate(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		changes []itemChange
		want    string
	}{
		"sound":                       {[]itemChange{inStore}, ""},
		"expired in a store":          {[]itemChange{valid(90*day, 0), inStore}, "not-expired"},
		"expired on a port":           {[]itemChange{valid(90*day, -day), onPort, unmanaged}, "not-expired not-revoked?"},
		"expired, without its key":    {[]itemChange{valid(90*day, -day), inTruststore}, ""},
		"22 days of a year left":      {[]itemChange{valid(343*day, 22*day), inFile}, ""},
		"21 days of a year left":      {[]itemChange{valid(344*day, 21*day), inFile}, "renewed-in-time"},
		"a quarter of a day left":     {[]itemChange{valid(18*time.Hour, 6*time.Hour), inFile}, ""},
		"a sixth of a day left":       {[]itemChange{valid(20*time.Hour, 4*time.Hour), inFile}, "renewed-in-time"},
		"revoked and in use":          {[]itemChange{revoked, inFile}, "not-revoked"},
		"revoked, without its key":    {[]itemChange{revoked, inTruststore}, ""},
		"RSA-2047":                    {[]itemChange{withRSA(2047)}, "key-strength"},
		"RSA-2048":                    {[]itemChange{withRSA(2048)}, ""},
		"P-224":                       {[]itemChange{withPublicKey(&ecdsa.PublicKey{Curve: elliptic.P224()})}, ""},
		"Ed25519":                     {[]itemChange{withPublicKey(make(ed25519.PublicKey, ed25519.PublicKeySize))}, ""},
		"a kind of key that is new":   {[]itemChange{withPublicKey(nil)}, "key-strength?"},
		"SHA-1 on a leaf":             {[]itemChange{withSHA1, selfSigned}, "signature"},
		"SHA-1 on an issuing CA":      {[]itemChange{withSHA1, isCA}, "signature"},
		"SHA-1 on a root":             {[]itemChange{withSHA1, isCA, selfSigned}, ""},
		"two years with a leap day":   {[]itemChange{valid(10*time.Minute, 731*day)}, ""},
		"a day longer":                {[]itemChange{valid(0, 732*day)}, "lifetime"},
		"a CA for twenty years":       {[]itemChange{valid(0, 7300*day), isCA}, ""},
		"self-signed on a port":       {[]itemChange{selfSigned, onPort, unmanaged}, "from-ca not-revoked?"},
		"self-signed, and not served": {[]itemChange{selfSigned, inFile, unmanaged}, "not-revoked?"},
	} {
		if got := verdict(t, certificateSubject(c.changes...)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTheRiskAndTheRemedyOfAWeakKey(t *testing.T) {
	t.Parallel()
	managed := func(i *inventory.Item) { i.Status = inventory.Managed }
	for name, c := range map[string]struct {
		changes []itemChange
		want    string
	}{
		"an application's":         {nil, "50 revoke"},
		"already revoked":          {[]itemChange{revoked}, "50"},
		"a CA's is never revoked":  {[]itemChange{isCA}, "50"},
		"an agent's":               {[]itemChange{managed}, "50"},
		"in a node's store":        {[]itemChange{inStore}, "60 renew"},
		"a node's, only in a file": {[]itemChange{managed, inFile}, "60"},
		"without its key":          {[]itemChange{inTruststore}, "50 revoke"},
		"twice on one host":        {[]itemChange{inFile, usedAt(inventory.File, n1, "/etc/b.p12", true)}, "60 revoke"},
		"on two hosts":             {[]itemChange{inFile, usedAt(inventory.File, n1+"2", "/etc/a.p12", true)}, "65 revoke"},
		"served":                   {[]itemChange{onPort}, "65 revoke"},
		"another CA's, everywhere": {[]itemChange{unmanaged, onPort, inFile}, "75"},
	} {
		findings, _ := assessOne(t, certificateSubject(append(c.changes, withRSA(1024))...))
		if len(findings) != 1 {
			t.Fatalf("%s: %+v", name, findings)
		}
		f, sum := findings[0], 0
		got := fmt.Sprint(f.Risk)
		if f.Remedy != nil {
			got += " " + f.Remedy.Action
		}
		for _, r := range f.Reasons {
			sum += r.Points
		}
		if got != c.want || sum != f.Risk {
			t.Errorf("%s: got %q from %+v, want %q", name, got, f.Reasons, c.want)
		}
	}
}

func TestSealedNamesAreTestedButNotShown(t *testing.T) {
	t.Parallel()
	p, err := catalog.Parse("ours", "", `title: Ours
rules:
  - {id: names, title: Names, subject: certificate, require: '!("payroll.example" in certificate.dns) || certificate.subject == ""'}
  - {id: error, title: Error, subject: certificate, require: 'certificate.subject.matches("(" + certificate.subject)'}`)
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []compliance.Result{compliance.NotMet, compliance.Unknown} {
		for _, sealed := range []bool{false, true} {
			tr := newTrackers("default", []*catalog.Profile{p}, nil, nil)[i]
			tr.assess(t.Context(), certificateSubject(func(i *inventory.Item) { i.Sealed = sealed }))
			stored := fmt.Sprint(tr.result(), tr.changes())
			if tr.result().Result != want || strings.Contains(stored, "payroll") == sealed {
				t.Errorf("sealed is %t: %s", sealed, stored)
			}
		}
	}
}

func TestWhatTheBaselineFindsInAPort(t *testing.T) {
	t.Parallel()
	modern, old := []string{"TLS 1.3", "TLS 1.2"}, []string{"TLS 1.2", "TLS 1.1"}
	for name, c := range map[string]struct {
		result probe.Result
		want   string
	}{
		"sound":                {probe.Result{Service: "cql", Encryption: "tls", Protocols: modern, Exhaustive: true}, ""},
		"optional TLS":         {probe.Result{Service: "cql", Encryption: "optional", Protocols: modern, Exhaustive: true}, "encrypted"},
		"plaintext JMX":        {probe.Result{Service: "jmx", Encryption: "plaintext"}, "encrypted"},
		"plaintext of another": {probe.Result{Encryption: "plaintext"}, ""},
		"no answer":            {probe.Result{Service: "internode", Encryption: "unknown"}, "encrypted? protocols? suites?"},
		"one handshake":        {probe.Result{Encryption: "tls", Protocols: modern}, "protocols? suites?"},
		"SSL 3.0":              {probe.Result{Encryption: "tls", Protocols: []string{"SSLv3"}, Exhaustive: true}, "protocols"},
		"TLS 1.1":              {probe.Result{Encryption: "tls", Protocols: old}, "protocols suites?"},
		"a weak suite":         {probe.Result{Encryption: "tls", Protocols: modern, WeakSuites: []string{"RC4"}}, "suites protocols?"},
		"exhaustive, both weak": {probe.Result{Encryption: "tls", Protocols: old, WeakSuites: []string{"RC4"}, Exhaustive: true},
			"protocols suites"},
	} {
		if got := verdict(t, &Subject{Kind: catalog.Endpoint, Facts: facts.OfEndpoint("192.0.2.1:9042", c.result)}); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAControlHasTheWorstResultOfItsRules(t *testing.T) {
	t.Parallel()
	var a compliance.Assessment
	for id, tally := range map[string]compliance.Tally{
		"met": {Met: 1}, "not-met": {Met: 9, NotMet: 1}, "unknown": {Met: 9, Unknown: 1}, "none": {},
	} {
		a.Rules = append(a.Rules, compliance.RuleResult{ID: id, Tally: tally, Result: tally.Result()})
	}
	for _, c := range []struct {
		rules, manual string
		want          compliance.Result
	}{
		{"met met", "", compliance.Met},
		{"met unknown", "", compliance.Unknown},
		{"unknown not-met met", "", compliance.NotMet},
		{"none", "", compliance.Unknown},
		{"none met", "", compliance.Unknown},
		{"none not-met", "", compliance.NotMet},
		{"met", "training records", compliance.Unknown},
		{"not-met", "training records", compliance.NotMet},
		{"", "training records", compliance.Unknown},
	} {
		p := &catalog.Profile{Controls: []catalog.Control{{Rules: []string{"met"}}, {Rules: strings.Fields(c.rules), Manual: c.manual}}}
		if got := profileResult(p, true, &a); got.Controls[1].Result != c.want || got.Result != c.want {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

func TestNoBuiltInStandardIsEverMetAsAWhole(t *testing.T) {
	t.Parallel()
	var a compliance.Assessment
	for _, tr := range newTrackers("default", catalog.BuiltIn(), nil, nil) {
		tr.tally.Met++
		a.Rules = append(a.Rules, tr.result())
	}
	for _, p := range catalog.BuiltIn() {
		if got := profileResult(p, true, &a).Result; (got == compliance.Met) != (p.ID() == compliance.Baseline) {
			t.Errorf("%s is %s", p.ID(), got)
		}
	}
}

func TestOnlyEnforcedProfilesRaiseFindings(t *testing.T) {
	t.Parallel()
	for enforced, want := range map[string]int{"": 0, "baseline": 0, "baseline pci-dss": 1} {
		all := newTrackers("default", catalog.BuiltIn(), strings.Fields(enforced), nil)
		tr := all[slices.IndexFunc(all, func(tr *tracker) bool { return tr.rule.ID == "access-mfa" })]
		tr.assess(t.Context(), &Subject{Kind: catalog.Access, Facts: catalog.Facts{"require_mfa": false}})
		if r := tr.result(); len(tr.changes().Put) != want || r.Result != compliance.NotMet || r.Unlisted != 0 {
			t.Errorf("with %q: %+v, %+v", enforced, r, tr.changes())
		}
	}
}

package content

import (
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ops/report/sections"
	"github.com/cassandra-security-manager/csm/controller/ops/report/trend"
	"github.com/cassandra-security-manager/csm/controller/ops/servicelevel"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/serverkeys"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// fixture reads the tenant default on 1 March 2026. The tenant acme has data too, which no report may show.
type fixture struct {
	Reader
	t    *testing.T
	log  *statetest.Log
	rows statetest.Seeder
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t}
	f.log = statetest.New(t, ledger.Module(authority.Issuers{}), registry.Module(), scan.Module(), access.Module(), compliance.Module(),
		servicelevel.Module(), trend.Module(), keyring.Module(), authority.Module(), login.Module(login.Hooks{}), push.Module(),
		gateway.Module(), bundle.Module(nil), serverkeys.Module(), f.rows.Module())
	f.Reader = Reader{Store: f.log.Store, Tenant: "default", Now: f.log.Clock.Now()}
	f.addCertificate("old", -2*day, "found_certificates", statetest.Row{})
	f.addCertificate("db 1", 3*day, "certificates", statetest.Row{})
	f.addCertificate("db 2", 29*day, "found_certificates", statetest.Row{})
	f.addCertificate("web", 100*day, "certificates", statetest.Row{})
	f.addCertificate("long", 10*365*day, "found_certificates", statetest.Row{})
	f.addCertificate("replaced", day, "certificates", statetest.Row{"node": "tenants/default/clusters/prod/nodes/n1"})
	f.addCertificate("secret", day, "certificates", statetest.Row{"tenant": "acme"})
	return f
}

func (f *fixture) addCertificate(name string, left time.Duration, table string, row statetest.Row) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotAfter: f.Now.Add(left)}
	der, err := x509.CreateCertificate(nil, template, template, key.Public(), key)
	if err != nil {
		f.t.Fatal(err)
	}
	sum := sha256.Sum256(der)
	row["sha256"], row["serial"], row["not_after"] = sum[:], sum[:], template.NotAfter.UnixMilli()
	if row["tenant"] == nil {
		row["tenant"] = "default"
	}
	if table == "certificates" {
		row["state"], row["der"] = "active", der
		row["issuer"] = "tenants/" + row["tenant"].(string) + "/authorities/a/issuers/1"
	} else {
		f.rows.Insert(f.t, f.log, "found_bodies", statetest.Row{"sha256": sum[:], "der": der})
	}
	f.rows.Insert(f.t, f.log, table, row)
}

// report is a document that was built without an error.
type report struct{ *document.Document }

func (f *fixture) must(d *document.Document, err error) report {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
	return report{d}
}

// figures returns the values of the figures at the top.
func (r report) figures() string {
	var out []string
	for _, figure := range r.Sections[0].Figures {
		out = append(out, figure.Label+" "+figure.Value)
	}
	return strings.Join(out, "; ")
}

// rows returns the first cells of each row of the table that CSV holds, or of the section with a title.
func (r report) rows(title string, cells int) string {
	var out []string
	for _, s := range r.Sections {
		if s.Table != nil && (title == "" && s.Table.Main || title != "" && s.Title == title) {
			for _, row := range s.Table.Rows {
				out = append(out, strings.TrimSpace(fmt.Sprintln(row[:cells]...)))
			}
		}
	}
	return strings.ReplaceAll(strings.Join(out, ", "), "CN=", "")
}

func TestTheExpiryReportListsWhatIsDueOrExpiredAndInUse(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	const figures = "Expired and in use %d; Expire within 7 days %d; Expire in this period %d; Unmanaged %d"
	for _, c := range []struct {
		days                  int
		filter, rows, figures string
	}{
		{1, "", "old", fmt.Sprintf(figures, 1, 0, 0, 1)},
		{30, "", "old, db 1, db 2", fmt.Sprintf(figures, 1, 1, 2, 2)},
		{101, "management=issued", "db 1, web", fmt.Sprintf(figures, 0, 1, 2, 0)},
		{3651, "", "old, db 1, db 2, web, long", fmt.Sprintf(figures, 1, 1, 4, 3)},
	} {
		r, charted := f.must(f.Expiry(t.Context(), c.days, c.filter)), 0.0
		for _, series := range r.Sections[0].Chart.Series {
			for _, n := range series.Values {
				charted += n
			}
		}
		if r.rows("", 1) != c.rows || r.figures() != c.figures || int(charted) != strings.Count(c.rows, ",")+1 {
			t.Errorf("%+v: got %q, %q and %v in the chart", c, r.rows("", 1), r.figures(), charted)
		}
	}
}

func TestMeasuringSeveralTenantsKeepsThemApart(t *testing.T) {
	t.Parallel()
	all, err := newFixture(t).Measure(t.Context(), "default", "acme", "empty")
	if err != nil {
		t.Fatal(err)
	}
	for tenant, want := range map[string][4]int{"default": {5, 3, 1, 2}, "acme": {1, 0, 0, 1}, "empty": {}} {
		if f := all[tenant]; [4]int{f.Certificates, f.Unmanaged, f.Expired, f.Expiring} != want {
			t.Errorf("%s: got %+v, want %v", tenant, f, want)
		}
	}
}

func TestThePostQuantumReportPutsTheLongestLivedFirst(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	r := f.must(f.PostQuantum(t.Context(), ""))
	if r.rows("", 1) != "long, web, db 2, db 1, old" ||
		r.figures() != "Classical certificates 5; Of these, valid after 2030 1; Hybrid 0; Post-quantum 0" {
		t.Errorf("%q, %q", r.rows("", 1), r.figures())
	}
	for name, want := range map[string]string{"X25519": classical, "X25519MLKEM768": hybrid, "SecP384r1MLKEM1024": hybrid,
		"MLKEM1024": postQuantum, "unknown": "unknown"} {
		if got := exchangeClass(name); got != want {
			t.Errorf("%s is %s, want %s", name, got, want)
		}
	}
}

func TestServiceLevelsShowOnlyTheTenantsClustersAndNeverRoundAnOutageAway(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for cluster, ms := range map[string][2]int{"": {1e9, 1}, "tenants/default/clusters/large": {3000, 0},
		"tenants/default/clusters/small": {1000, 500}, "tenants/acme/clusters/secret": {1000, 1000}} {
		f.rows.Insert(t, f.log, "service_levels",
			statetest.Row{"month": "2026-02", "cluster": cluster, "measured_ms": ms[0], "unavailable_ms": ms[1]})
	}
	for month, want := range map[string][2]string{
		"2026-02": {"Controllers available 99.999 %; Certificates available 87.5 %",
			"2026-02 CSM controllers 99.999, 2026-02 large 100, 2026-02 small 50"},
		"2026-01": {"Controllers available no data; Certificates available no data", ""},
	} {
		if r := f.must(f.ServiceLevels(t.Context(), month)); !strings.HasPrefix(r.figures(), want[0]) || r.rows("", 3) != want[1] {
			t.Errorf("%s: %q, %q", month, r.figures(), r.rows("", 3))
		}
	}
}

// assess records two profiles with one rule each, and a finding of each rule.
func (f *fixture) assess() {
	a := compliance.Assessment{Time: f.Now}
	var changes []compliance.FindingChanges
	for _, id := range []string{"a", "b"} {
		a.Rules = append(a.Rules, compliance.RuleResult{ID: "rule-" + id, Result: compliance.NotMet,
			Evidence: []compliance.RuleEvidence{{Label: "subject-" + id, Result: compliance.NotMet}}})
		a.Profiles = append(a.Profiles, compliance.ProfileResult{ID: id, Controls: []compliance.ControlResult{
			{ID: "1", Result: compliance.NotMet, Rules: []string{"rule-" + id}}, {ID: "2", Result: compliance.Unknown, Manual: "ask"}}})
		changes = append(changes, compliance.FindingChanges{Rule: "rule-" + id, Put: []compliance.RiskFinding{{
			Name:      compliance.FindingName("default", id, ""),
			Violation: compliance.Violation{Rule: "rule-" + id, Risk: 80, Level: "critical"}}}})
	}
	if err := compliance.Record(f.t.Context(), f.log, "default", compliance.Assessment{}, a, changes); err != nil {
		f.t.Fatal(err)
	}
}

func TestAComplianceReportHoldsOnlyItsProfileAndTheExceptionsInForce(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.assess()
	f.log.Must(t, &clusterv1.AcceptFinding{Name: compliance.FindingName("default", "a", ""), UntilMs: f.Now.Add(day).UnixMilli()})
	const one, two = "Controls 2; Met 0; Not met 1; Unknown 1", "Controls 4; Met 0; Not met 2; Unknown 2"
	for _, c := range []struct {
		profile                       string
		after                         time.Duration
		figures, evidence, exceptions string
		open                          int
	}{
		{"", 0, two, "rule-a subject-a, rule-b subject-b", "rule-a", 1},
		{"a", 0, one, "rule-a subject-a", "rule-a", 1},
		{"b", 0, one, "rule-b subject-b", "", 1},
		{"a", day, one, "rule-a subject-a", "", 2},
	} {
		f.Now = statetest.Start.Add(c.after)
		r := f.must(f.Compliance(t.Context(), c.profile))
		if r.figures() != c.figures || r.rows("Evidence", 2) != c.evidence || r.rows("Exceptions", 1) != c.exceptions {
			t.Errorf("%+v: got %q, %q, %q", c, r.figures(), r.rows("Evidence", 2), r.rows("Exceptions", 1))
		}
		if text := fmt.Sprint(r.Sections); !strings.Contains(text, compliance.Disclaimer) || !strings.Contains(text, "no audit proofs") {
			t.Errorf("%+v: the report hides its limits: %s", c, text)
		}
		posture := f.must(f.Posture(t.Context(), 30)).figures()
		if !strings.HasSuffix(posture, fmt.Sprintf("Open findings %d; Critical findings %[1]d", c.open)) {
			t.Errorf("%+v: the posture is %q", c, posture)
		}
	}
	if _, err := f.Compliance(t.Context(), "c"); err == nil {
		t.Error("an unknown profile has a report")
	}
}

func TestATenantThatWasNeverAssessedDoesNotLookCompliant(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for _, r := range []report{f.must(f.Compliance(t.Context(), "pci-dss")), f.must(f.Posture(t.Context(), 30))} {
		if text := fmt.Sprint(r.Sections); !strings.Contains(text, "has not been assessed") || strings.Contains(text, "Highest risks") {
			t.Errorf("%s: %s", r.Title, text)
		}
	}
}

func TestAVerdictNamesTheWorstResult(t *testing.T) {
	t.Parallel()
	for tally, want := range map[compliance.Tally]string{
		{}:                              "nothing to assess",
		{Met: 3}:                        "3 of 3 met",
		{Met: 3, Unknown: 1}:            "1 of 4 unknown",
		{Met: 3, Unknown: 2, NotMet: 1}: "1 of 6 not met",
	} {
		if got := sections.Verdict(compliance.RuleResult{Tally: tally}); got != want {
			t.Errorf("%+v: got %q, want %q", tally, got, want)
		}
	}
}

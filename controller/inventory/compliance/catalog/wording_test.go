package catalog

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/verdict"
)

func TestEvidenceUsesOrdinaryWords(t *testing.T) {
	for _, c := range []struct {
		name  string
		value any
		want  string
	}{
		{"system.audit_retention", time.Duration(0), "audit events are never deleted"},
		{"access.session_idle", 15 * time.Minute, "idle sessions end after: 15 minutes"},
		{"certificate.remaining", -10 * day, "expired 10 days ago"},
		{"certificate.subject", "CN=\x1b[2J", `subject: "CN=\x1b[2J"`},
		{"certificate.dns", strings.Fields("a b c d e f g h"), "DNS names: a, b, c, d, e, f and 2 more"},
		{"endpoint.weak_suites", []string(nil), "weak suites: none"},
		{"system.fips_mode", false, "FIPS mode: no"},
		{"certificate.key_bits", nil, "key size: not known"},
	} {
		_, fact, _ := strings.Cut(c.name, ".")
		if got := (Facts{fact: c.value}).describe(c.name); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestEachBuiltInRuleIsWordedAsAProblem(t *testing.T) {
	for _, r := range BuiltIn()[0].Rules {
		if r.Problem == verdict.DefaultProblem(r.Title) {
			t.Errorf("%s lacks the key problem", r.ID)
		}
	}
}

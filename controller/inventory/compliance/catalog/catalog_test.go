package catalog

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
)

const day = 24 * time.Hour

func TestBuiltInRules(t *testing.T) {
	inUse := func(remaining, lifetime time.Duration) Facts {
		return Facts{"in_use": true, "ca": false, "remaining": remaining, "lifetime": lifetime}
	}
	for _, c := range []struct {
		rule  string
		facts Facts
		want  compliance.Result
	}{
		{"certificate-key-strength", Facts{"key_type": "RSA", "key_bits": 1024}, compliance.NotMet},
		{"certificate-key-strength", Facts{"key_type": "ECDSA", "key_bits": 256}, compliance.Met},
		{"certificate-key-strength", Facts{"key_type": "post-quantum"}, compliance.Met},
		{"certificate-key-strength", Facts{}, compliance.Unknown},
		{"certificate-signature", Facts{"ca": false, "signature": "SHA1-RSA"}, compliance.NotMet},
		{"certificate-signature", Facts{"ca": true, "self_signed": true, "signature": "SHA1-RSA"}, NotApplicable},
		{"certificate-not-expired", inUse(-day, 90*day), compliance.NotMet},
		{"certificate-renewed-in-time", inUse(10*day, 90*day), compliance.NotMet},
		{"certificate-renewed-in-time", inUse(10*day, 30*day), compliance.Met},
		{"endpoint-protocols", Facts{"tls": true, "protocols": []string{"TLS 1.2", "TLS 1.0"}}, compliance.NotMet},
		{"endpoint-protocols", Facts{"tls": true}, compliance.Unknown},
		{"node-internode-encrypted", Facts{"internode_encryption": "dc"}, compliance.NotMet},
		{"node-internode-encrypted", Facts{"internode_encryption": "all"}, compliance.Unknown},
		{"access-dual-control", Facts{"approval_actions": []string(nil)}, compliance.NotMet},
	} {
		rules := BuiltIn()[0].Rules
		r := &rules[slices.IndexFunc(rules, func(r Rule) bool { return r.ID == c.rule })]
		if got, _, err := r.Evaluate(t.Context(), c.facts); got != c.want {
			t.Errorf("%s with %v is %q, want %q (%s)", c.rule, c.facts, got, c.want, r.Evidence(c.facts, err))
		}
	}
}

func TestAMistakeNamesItsLine(t *testing.T) {
	const head = "title: Ours\nrules:\n  - id: one\n    title: One\n    subject: certificate\n"
	for tail, want := range map[string]string{
		"    require: certificate.key_bits >=\n":                                "ours.yaml:6",
		"    require: certificate.keybits > 1\n":                                "did you mean certificate.key_bits",
		"    require: node.jmx_protected\n":                                     "has no fact node.jmx_protected",
		"    require: certificate.key_bits\n":                                   "not true or false",
		"    require: certificate.age < duration('30d')\n":                      "durations are like",
		"    require: 'true'\n    actions: [rollout]\n":                         "ours.yaml:7",
		"    require: 'true'\n    severity: hihg\n":                             "did you mean high",
		"    require: 'true'\n    advice: \"a\\eb\"\n":                          "control character",
		"    requires: 'true'\n":                                                "ours.yaml:6",
		"    require: 'true'\ncontrols:\n  - {id: a, title: A, rules: [two]}\n": "ours.yaml:8",
		"    require: certificate.dns.all(a, certificate.dns.all(b, a != b))\n": "could cost more",
	} {
		if _, err := Parse("ours", "ours.yaml", head+tail); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", tail, err, want)
		}
	}
	p, err := Parse("ours", "", head+"    require: certificate.dns.all(n, n.endsWith('.node.example'))\n")
	if err != nil || p.Controls[0].Rules[0] != "ours.one" {
		t.Errorf("a profile without controls: %v", err)
	}
}

func TestTheGuideListsEveryFact(t *testing.T) {
	guide, err := os.ReadFile("../../../../docs/guides/compliance.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range FactNames() {
		kind, fact, _ := strings.Cut(name, ".")
		_, row, _ := strings.Cut(string(guide), "\n| `"+kind+"` |")
		if row, _, _ = strings.Cut(row, "\n"); !strings.Contains(row, "`"+fact+"`") {
			t.Errorf("the guide lacks %s", name)
		}
	}
}

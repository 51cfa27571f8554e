package ceremony

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestAPlanThatCannotBeCarriedOutSaysWhy(t *testing.T) {
	m := newMeeting(t, keepFile)
	for change, want := range map[string]string{
		"":                               "",
		"organization: => organisation:": "organisation",
		"not_before: 2026-03-01 => not_before: 1 March":                 "2026-03-14",
		"not_after: 2046-03-01 => not_after: 2146-03-01":                "one to 30 years",
		"common_name: Example Root 2026 => common_name: Rehearsal Root": "only a rehearsal",
		"need: 2 => need: 4":         "4 of 3 custodians",
		"carol => alice":             "used twice",
		"dora => root":               "used twice",
		"    dora => #":              "0 of 0 witnesses",
		"days: 1095 => days: 10950":  "10950 days",
		`"root *" => "*"`:            "any name",
		"http:// => https://":        "plain HTTP",
		"{need => {module: /x, need": "module",
		"organization: Example => second_algorithm: SLH-DSA-SHA2-192s": "cannot sign CAs of Cassandra nodes",
		"organization: Example => signatures: classical":               "",
		"organization: Example => algorithm: P-256":                    "P-256",
	} {
		from, to, _ := strings.Cut(change, " => ")
		_, err := ReadPlan("root.yaml", []byte(strings.ReplaceAll(m.plan, from, to)), false)
		if from == "" {
			_, err = ReadPlan("root.yaml", []byte(m.plan), false)
		}
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error()+fault.From(err).Remedy, want) {
			t.Errorf("%q: %v", change, err)
		}
	}
}

func TestAPlanWhoseChainsWouldBreakARingIsRefused(t *testing.T) {
	m := newMeeting(t, keepFile)
	for change, reason := range map[string]string{
		"days: 1095}":                 "",
		"days: 1095, path_length: 1}": "chain-too-large",
		"days: 1095, path_length: 1, signatures: classical}": "",
		"days: 1095, path_length: 2, signatures: classical}": "",
	} {
		p, err := ReadPlan("root.yaml", []byte(strings.Replace(m.plan, "days: 1095}", change, 1)), false)
		must(t, err)
		if err := p.Lint(day0); (err == nil) != (reason == "") || reason != "" && !fault.HasReason(err, reason) {
			t.Errorf("%s: %v", change, err)
		}
	}
}

// A hash-based root signs the root that nodes trust, which they never send.
func TestAHashBasedRootCertifiesAnMLDSARoot(t *testing.T) {
	tier.Full(t) // SLH-DSA signs for 10 s
	online := made(t)
	m := newMeeting(t, keepFile)
	rules := m.plan[strings.Index(m.plan, "  cas:"):]
	m.plan = strings.NewReplacer("organization: Example", "second_algorithm: SLH-DSA-SHA2-192s", "Example Root", "Example Archive Root",
		rules, "  cross: [{sha256: "+hashOf(online.root().Raw)+", days: 3650, path_length: 1}]\n").Replace(m.plan)
	_, err := m.session(false).Run(t.Context())
	must(t, err)
	_, err = m.sign(Order{Kind: CrossSigned, Name: "online.pem", input: online.root().Raw})
	must(t, err)
	_, err = Verify(m.path("root"))
	must(t, err)
}

func TestAPlanThatWasChangedHasAnotherHash(t *testing.T) {
	m := newMeeting(t, keepFile)
	heard := m.read(false).Hash()
	must(t, m.read(false).CheckHash(strings.ToUpper(strings.ReplaceAll(heard, "-", " "))))
	m.plan += "# one more line\n"
	wantReason(t, m.read(false).CheckHash(heard), "plan-hash")
	wantReason(t, m.read(true).CheckHash(heard), "plan-hash")
	wantReason(t, m.read(false).CheckHash(""), "plan-needed")
}

func TestTheScriptQuotesMessagesThatExist(t *testing.T) {
	page, err := os.ReadFile("../../../docs/guides/ceremony.md")
	must(t, err)
	_, after, _ := strings.Cut(string(page), "| What you see |")
	table, _, _ := strings.Cut(after, "\n\n")
	source := run(t, "..", "cat ceremony/*.go ../keys/shamir/*.go")
	quoted := regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(table, -1)
	if len(quoted) < 8 {
		t.Fatalf("%d messages: %s", len(quoted), table)
	}
	for _, m := range quoted {
		if !strings.Contains(source, m[1]) {
			t.Errorf("nothing says %q", m[1])
		}
	}
}

func TestAMistakeInAPlanNamesLineAndKey(t *testing.T) {
	m := newMeeting(t, keepFile)
	dora := regexp.MustCompile(`dora: \S+`).FindString(m.plan)
	for _, c := range []struct{ from, to, key string }{
		{"not_after: 2046-03-01", "not_after: 01.03.2046", "root.not_after"},
		{"not_after: 2046-03-01", "not_after: 2046-03-01T12:00:00Z", "root.not_after"},
		{"Root 2026", "Root #2", "root.common_name"},
		{"Root 2026", strings.Repeat("я", 57), "root.common_name"},
		{"days: 1095", "days: 0365", "signs.cas[0].days"},
		{"days: 1095", "days: 1.095", "signs.cas[0].days"},
		{"days: 1095", "days: 99999", "signs.cas[0].days"},
		{".crl", " 2.crl", "signs.crl_url"},
		{".crl", "ä.crl", "signs.crl_url"},
		{".crl", "{1}.crl", "signs.crl_url"},
		{"http://", "http://user:pw@", "signs.crl_url"},
		{dora, dora + "\n    " + strings.Replace(dora, "dora", "erik", 1), "witnesses.keys.erik"},
	} {
		text := strings.Replace(m.plan, c.from, c.to, 1)
		line := 1 + strings.Count(text[:strings.Index(text, c.to)+len(c.to)], "\n")
		_, err := ReadPlan("root.yaml", []byte(text), false)
		if !fault.HasReason(err, "bad-plan") || !strings.HasPrefix(err.Error(), fmt.Sprintf("root.yaml:%d: %s: ", line, c.key)) {
			t.Errorf("%q: %v", c.to, err)
		}
	}
}

func TestOrdinarySpellingsMakeTheSamePlan(t *testing.T) {
	m := newMeeting(t, keepFile)
	want := m.read(false)
	for _, c := range [][2]string{
		{"1095", "1095d"}, {"2046-03-01", "1 March 2046"}, {"2046-03-01", "2046/3/1"}, {"2046-03-01", "2046-03-01T00:00:00Z"},
	} {
		text := []byte(strings.Replace(m.plan, c[0], c[1], 1))
		got, err := ReadPlan("root.yaml", text, false)
		must(t, err)
		stored, err := storedPlan(text, false)
		must(t, err)
		if !got.sameRoot(want) || !stored.sameRoot(want) || got.Signs.CAs[0].Days != 1095 || stored.Signs.CAs[0].Days != 1095 {
			t.Errorf("%s: %+v, stored %+v", c[1], got, stored)
		}
	}
	_, err := ReadPlan("root.yaml", []byte(strings.Replace(m.plan, "Root 2026", strings.Repeat("я", 56), 1)), false)
	must(t, err)
}

func TestAPlanInATranscriptKeepsItsMeaning(t *testing.T) {
	m := newMeeting(t, keepFile)
	text := strings.NewReplacer("1095", "0365", "Root 2026", "Root #2", ".crl", " 2.crl").Replace(m.plan) + "---\nmore: keys\n"
	p, err := storedPlan([]byte(text), false)
	must(t, err)
	if p.Signs.CAs[0].Days != 0o365 || p.Root.CommonName != "Example Root" || p.Signs.CRLDays != 370 {
		t.Errorf("%+v", p)
	}
}

func TestNoNewRootGetsANameWithAnInvisibleCharacter(t *testing.T) {
	for _, name := range []string{"|\n    Example Root 2026", "Example\u00a0Root"} {
		m := newMeeting(t, keepFile)
		m.plan = strings.Replace(m.plan, "Example Root 2026", name, 1)
		_, err := m.session(false).Run(t.Context())
		wantReason(t, err, "bad-plan")
	}
}

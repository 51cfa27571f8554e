package assess

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// observe assesses certificates that are written like "a weak 1 2": a name, a key, and the ports that serve it.
func (f *fixture) observe(certificates string) stored {
	f.t.Helper()
	f.subjects = nil
	for c := range strings.SplitSeq(certificates, ",") {
		words := strings.Fields(c)
		if len(words) == 0 {
			continue
		}
		s := Subject{Kind: catalog.Certificate, Resource: "tenants/default/inventory/" + words[0], Source: "scan",
			Observed: f.log.Clock.Now(), Gone: words[1] == "gone", Facts: catalog.Facts{"key_type": "RSA", "key_bits": 3072}}
		switch words[1] {
		case "weak":
			s.Facts["key_bits"] = 1024
		case "stale":
			s.Observed = s.Observed.Add(-2 * day)
		}
		for _, port := range words[2:] {
			s.Places, s.Exposure = append(s.Places, PortPlace(port, "")), []compliance.RiskReason{onNetwork}
		}
		f.subjects = append(f.subjects, s)
	}
	return f.assess()
}

func (f *fixture) pin(name string) {
	f.apply(&clusterv1.AssignFinding{Name: name, Owner: "payments"})
	f.apply(&clusterv1.AcceptFinding{Name: name, Reason: "legacy", UntilMs: f.log.Clock.Now().Add(90 * day).UnixMilli()})
}

// summary names the subjects of findings, with * for those with owner and exception, and ? for unconfirmed ones.
func summary(findings []compliance.RiskFinding) string {
	var out []string
	for _, f := range findings {
		word := resource.Last(f.Resource)
		if f.Owner == "payments" && f.State == compliance.Accepted {
			word += "*"
		}
		if f.Unconfirmed != "" {
			word += "?"
		}
		out = append(out, word)
	}
	slices.Sort(out)
	return strings.Join(out, " ")
}

var findingOfA = compliance.FindingName("default", weakRule, "tenants/default/inventory/a")

func TestAFindingKeepsItsIdentityUntilAnObservationResolvesIt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ scans, want string }{
		"missed":                            {"a weak 1;", "a*?"},
		"missed, then back":                 {"a weak 1;; a weak 1", "a*"},
		"renewed":                           {"a weak 1; b weak 1; c weak 1", "c*"},
		"renewed while missed":              {"a weak 1;; b weak 1", "b*"},
		"renewed, and the previous stays":   {"a weak 1; a weak, b weak 1", "a b*"},
		"renewed on one of two ports":       {"a weak 1 2; b weak 1, a weak 2", "a* b"},
		"renewed port by port":              {"a weak 1 2; b weak 1, a weak 2; b weak 1 2", "b*"},
		"moved":                             {"a weak 1; a weak 2", "a*"},
		"another port fails":                {"a weak 1; b weak 2", "a*? b"},
		"repaired":                          {"a weak 1; b strong 1", ""},
		"repaired on one of two ports":      {"a weak 1 2; b strong 1", "a*?"},
		"repaired according to an old scan": {"a weak 1; b stale 1", "a*?"},
		"repaired beside a weak neighbour":  {"a weak 1, n weak 1; b strong 1, n weak 1", "n"},
		"the port is closed":                {"a weak 1; x gone 1", ""},
	} {
		f, scans := newFixture(t), strings.Split(c.scans, ";")
		f.observe(scans[0])
		f.pin(findingOfA)
		for _, scan := range scans[1:] {
			f.observe(scan)
		}
		got, resolved := summary(f.assess().findings), strings.Contains(fmt.Sprint(f.log.Events(t)), "finding.resolve")
		if got != c.want || resolved == strings.Contains(c.want, "*") {
			t.Errorf("%s: got %q, want %q; resolved is %t", name, got, c.want, resolved)
		}
		if len(f.commands) != 1 || len(f.commands[0].Rows) > 0 {
			t.Errorf("%s: an unchanged tenant wrote %v", name, f.commands)
		}
	}
}

func TestAMissingSubjectIsUnknownUntilItsFindingIsClosedOrOld(t *testing.T) {
	t.Parallel()
	f, closeA := newFixture(t), &clusterv1.CloseFinding{Name: findingOfA, Reason: "retired"}
	f.observe("a weak 1, b weak 2, c strong 3")
	f.pin(findingOfA)
	f.log.Expect(t, "finding-observed", closeA)
	expect := func(findings string, unknown int) {
		t.Helper()
		s := f.observe("c strong 3")
		if r := s.assessment.Rule(weakRule); summary(s.findings) != findings || r.Tally != (compliance.Tally{Met: 1, Unknown: unknown}) {
			t.Errorf("got %q with %+v, want %q", summary(s.findings), r.Tally, findings)
		}
	}
	expect("a*? b?", 2)
	f.log.Clock.Advance(keepMissing + day)
	expect("a*?", 1)
	f.apply(closeA)
	expect("", 0)
}

func TestAFindingOfAnEarlierReleaseKeepsOwnerAndException(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.apply(&clusterv1.RecordAssessment{Tenant: "default", Rule: weakRule, Findings: []*clusterv1.AssessedFinding{{Name: findingOfA,
		Body: []byte(`{"rule":"certificate-key-strength","resource":"tenants/default/inventory/a","risk":65,"level":"high",
			"reasons":[{"points":15,"reason":"it is served on the network"}]}`)}}})
	f.pin(findingOfA)
	for _, step := range [][2]string{{"", "a*?"}, {"a weak 1", "a*"}, {"b weak 1", "b*"}} {
		if got := summary(f.observe(step[0]).findings); got != step[1] {
			t.Errorf("after %q: got %q, want %q", step[0], got, step[1])
		}
	}
}

func TestARemedyHoldsOnlyIfItsTargetMeetsTheRule(t *testing.T) {
	t.Parallel()
	f, step := newFixture(t), compliance.ProposedStep{Action: compliance.Renew, Target: n1 + "/stores/node"}
	for key, want := range map[string]string{"strong": "", "weak": "the rule is still not met: key size: 1024 bits; key type: RSA",
		"stale": "the rule's result is unknown: the last observation is more than 24 hours old",
		"gone":  "its target is no longer observed"} {
		f.observe("new " + key + ", other weak")
		f.subjects[0].Targets = map[string]string{step.Action: step.Target}
		if got, err := f.assessor().CheckRemedy(t.Context(), weakRule, step); err != nil || got != want {
			t.Errorf("%s: %q, %v", key, got, err)
		}
	}
}

func TestACertificateOnASilentNodeIsUnknown(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.subjects = []Subject{{Kind: catalog.Node, Resource: n1, Source: "agent", Observed: f.log.Clock.Now()}, *certificateSubject(inStore)}
	for _, want := range []compliance.Result{compliance.Met, compliance.Unknown} {
		if r := f.assess().assessment.Rule(weakRule); r.Result != want || r.Evidence[0].Source != "agent" {
			t.Errorf("got %+v, want %s", r, want)
		}
		f.log.Clock.Advance(2 * day)
	}
}

package assess

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
)

// samples holds a sound and a weak value of some facts of each kind.
var samples = map[string]map[string][2]any{
	catalog.Node: {"authenticator": {"PasswordAuthenticator", "AllowAllAuthenticator"}, "jmx_protected": {true, false},
		"client_encryption": {true, false}, "client_optional": {false, true}},
	catalog.Endpoint: {"tls": {true, false}, "plaintext": {false, true}, "service": {"cql", ""},
		"protocols": {[]string{"TLS 1.3"}, []string{"TLS 1.0"}}, "weak_suites": {[]string{}, []string{"RC4"}}},
	catalog.Certificate: {"in_use": {true, false}, "ca": {false, true}, "key_type": {"RSA", "ECDSA"}, "key_bits": {3072, 1024},
		"remaining": {60 * day, -day}, "signature": {"SHA256-RSA", "SHA1-RSA"}},
}

func drawSubjects(t *rapid.T) (all []Subject) {
	for i, kind := range rapid.SliceOfN(rapid.SampledFrom(slices.Sorted(maps.Keys(samples))), 1, 6).Draw(t, "kinds") {
		s := Subject{Kind: kind, Resource: fmt.Sprint(i), Observed: statetest.Start, Facts: catalog.Facts{},
			Exposure: []compliance.RiskReason{onNetwork}}
		for _, fact := range slices.Sorted(maps.Keys(samples[kind])) {
			s.Facts[fact] = samples[kind][fact][rapid.SampledFrom([]int{0, 0, 1}).Draw(t, fact)]
		}
		all = append(all, s)
	}
	return all
}

// assessAll enforces all built-in profiles. It returns the results of their rules and controls, and the changes of findings.
func assessAll(t *rapid.T, subjects []Subject,
	stored []compliance.RiskFinding) (map[string]compliance.Result, compliance.FindingChanges) {
	r := &run{now: statetest.Start, profiles: catalog.BuiltIn(), byKind: map[string][]*tracker{}, nodes: map[string]nodeOrigin{},
		trackers: newTrackers("default", catalog.BuiltIn(), catalog.BuiltInIDs, stored)}
	for _, tr := range r.trackers {
		r.byKind[tr.rule.Subject] = append(r.byKind[tr.rule.Subject], tr)
	}
	for _, s := range subjects {
		r.take(t.Context(), &s)
	}
	results, all := map[string]compliance.Result{}, compliance.FindingChanges{}
	for _, tr := range r.trackers {
		results[tr.rule.ID] = tr.result().Result
		all.Put, all.Resolved = append(all.Put, tr.changes().Put...), append(all.Resolved, tr.changes().Resolved...)
	}
	for _, p := range r.assessment(r.now).Profiles {
		for _, c := range p.Controls {
			results[p.ID+" "+c.ID] = c.Result
		}
	}
	return results, all
}

func TestRemovingAnObservationNeverImprovesAResult(t *testing.T) {
	t.Parallel()
	good := func(r compliance.Result) bool { return r == compliance.Met || r == compliance.NotApplicable }
	rapid.Check(t, func(t *rapid.T) {
		subjects := drawSubjects(t)
		before, found := assessAll(t, subjects, nil)
		i := rapid.IntRange(0, len(subjects)-1).Draw(t, "subject")
		s, loss := &subjects[i], rapid.SampledFrom([]string{"subject", "kind", "fact", "facts", "time", "recency"}).Draw(t, "loss")
		switch kind := s.Kind; loss {
		case "subject":
			subjects = slices.Delete(subjects, i, i+1)
		case "kind":
			subjects = slices.DeleteFunc(subjects, func(s Subject) bool { return s.Kind == kind })
		case "fact":
			delete(s.Facts, rapid.SampledFrom(slices.Sorted(maps.Keys(s.Facts))).Draw(t, "fact"))
		case "facts":
			s.Facts, s.Unknown = nil, "it has no agent"
		case "time":
			s.Observed = time.Time{}
		case "recency":
			s.Observed = s.Observed.Add(-MaxAgentAge - time.Second)
		}
		after, changes := assessAll(t, subjects, found.Put)
		for id, was := range before {
			// A subject that was only unknown has no finding, so removing it changes the scope and loses no observation.
			if good(after[id]) && !good(was) && (loss != "subject" || was == compliance.NotMet) {
				t.Errorf("%s was %s and is %s", id, was, after[id])
			}
		}
		if len(changes.Resolved) > 0 {
			t.Errorf("resolved %v", changes.Resolved)
		}
	})
}

package compliance

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/restriction"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	day  = 24 * time.Hour
	prod = "tenants/default/clusters/prod"
)

func TestUnknownIsNotMet(t *testing.T) {
	t.Parallel()
	for results, want := range map[string]Result{
		"": Unknown, "met met": Met, "met unknown": Unknown, "met other": Unknown, "met not-met": NotMet, "unknown not-met": NotMet,
	} {
		var tally Tally
		for result := range strings.FieldsSeq(results) {
			tally.Add(Result(result))
		}
		if tally.Result() != want {
			t.Errorf("%q is %s, want %s", results, tally.Result(), want)
		}
	}
}

func TestTheLevelOfARisk(t *testing.T) {
	t.Parallel()
	for risk, want := range map[int]string{24: "low", 25: "medium", 49: "medium", 50: "high", 74: "high", 75: "critical", 100: "critical"} {
		if LevelOf(risk) != want {
			t.Errorf("%d is %s, want %s", risk, LevelOf(risk), want)
		}
	}
}

// fixture has findings whose remedy is to renew the store of one node.
type fixture struct {
	*statetest.Log
	t *testing.T
}

func newFixture(t *testing.T, nodes ...string) *fixture {
	f := &fixture{statetest.New(t, registry.Module(), restriction.Module(), Module()), t}
	f.Must(t, &clusterv1.CreateCluster{Name: prod, Uid: "prod", Authority: "tenants/default/authorities/main", Anchors: [][]byte{{1}}})
	f.record(FindingChanges{Put: findingsOf(nodes...)})
	return f
}

func storeOf(node string) string   { return prod + "/nodes/" + node + "/stores/node" }
func findingOf(node string) string { return FindingName("default", "rule", node) }

func findingsOf(nodes ...string) (all []RiskFinding) {
	for _, node := range nodes {
		all = append(all, RiskFinding{Name: findingOf(node),
			Violation: Violation{Rule: "rule", Resource: node, Risk: 60, Owner: "default-owner",
				Remedy: &ProposedStep{Renew, storeOf(node)}}})
	}
	return all
}

// record stores an assessment, and returns the events that it caused as "type severity".
func (f *fixture) record(changes FindingChanges) string {
	f.t.Helper()
	before := len(f.Events(f.t))
	changes.Rule = "rule"
	err := Record(f.t.Context(), f.Log, "default", Assessment{}, Assessment{Time: f.Clock.Now()}, []FindingChanges{changes})
	if err != nil {
		f.t.Fatal(err)
	}
	var added []string
	for _, e := range f.Events(f.t)[before:] {
		added = append(added, e.Type+" "+e.Severity.String())
	}
	return strings.Join(added, ", ")
}

func (f *fixture) finding(node string) (RiskFinding, error) {
	return state.Read(f.t.Context(), f.Store, func(ctx context.Context, q state.Querier) (RiskFinding, error) {
		return ReadFinding(ctx, q, findingOf(node), f.Clock.Now())
	})
}

func (f *fixture) accept(node string, d time.Duration) *clusterv1.AcceptFinding {
	return &clusterv1.AcceptFinding{Name: findingOf(node), Reason: "legacy", UntilMs: f.Clock.Now().Add(d).UnixMilli()}
}

func TestAnExceptionLastsAtMost366Days(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "n1")
	for d, refusal := range map[time.Duration]string{-day: "bad-expiry", 0: "bad-expiry", time.Second: "", 366 * day: "",
		366*day + time.Second: "bad-expiry"} {
		f.Expect(t, refusal, f.accept("n1", d))
	}
	f.Expect(t, "no-finding", f.accept("n2", day))
	f.Must(t, &clusterv1.AcceptFinding{Name: findingOf("n1")})
	if got, err := f.finding("n1"); err != nil || got.State != Open {
		t.Errorf("after the withdrawal: %+v, %v", got, err)
	}
}

func TestTheEndOfEachExceptionIsAnnouncedOnce(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "n1")
	for range 2 {
		f.Must(t, f.accept("n1", 2*day))
		for i, want := range []string{"", "finding.reopen high", ""} {
			if f.Clock.Advance(day); f.record(FindingChanges{}) != want {
				t.Errorf("day %d: want the events %q", i+1, want)
			}
		}
	}
}

func TestMoreThanThreeChangesAreSummarised(t *testing.T) {
	t.Parallel()
	const open, resolve = "finding.open high", "finding.resolve info"
	f := newFixture(t)
	for _, step := range []struct {
		changes FindingChanges
		want    string
	}{
		{FindingChanges{Put: findingsOf("a", "b", "c")}, open + ", " + open + ", " + open},
		{FindingChanges{Put: findingsOf("a", "b", "c")}, ""},
		{FindingChanges{Put: findingsOf("d", "e", "f", "g")}, open},
		{FindingChanges{Resolved: []string{findingOf("a"), findingOf("unknown")}}, resolve},
		{FindingChanges{Dropped: []string{findingOf("b")}}, ""},
		{FindingChanges{Resolved: []string{findingOf("c"), findingOf("d"), findingOf("e"), findingOf("f")}}, resolve},
	} {
		if got := f.record(step.changes); got != step.want {
			t.Errorf("%+v: events %q, want %q", step.changes, got, step.want)
		}
	}
}

func TestAnAssessmentKeepsWhatPeopleDecided(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "assigned", "accepted", "plain")
	f.Must(t, &clusterv1.AssignFinding{Name: findingOf("assigned"), Owner: "payments"})
	f.Must(t, f.accept("accepted", day))
	f.record(FindingChanges{Put: findingsOf("assigned", "accepted")})
	f.record(FindingChanges{Put: findingsOf("worse"), Dropped: []string{findingOf("assigned"), findingOf("accepted"), findingOf("plain")}})
	for node, want := range map[string]string{"assigned": "open payments", "accepted": "accepted default-owner", "plain": "no-finding"} {
		finding, err := f.finding(node)
		got := finding.State + " " + finding.Owner
		if err != nil {
			got = fault.From(err).Reason
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", node, got, want)
		}
	}
}

func TestAnOlderAssessmentCannotReplaceANewerOne(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "n1")
	f.Expect(t, "assessment-overtaken", &clusterv1.RecordAssessment{Tenant: "default", StartMs: f.Clock.Now().UnixMilli() - 1,
		Resolved: []string{findingOf("n1")}})
	if _, err := f.finding("n1"); err != nil {
		t.Error(err)
	}
}

func TestALargeAssessmentIsStoredWholeAndLosesItsOldRules(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	previous, large := Assessment{}, Assessment{Time: f.Clock.Now()}
	for i := range 300 {
		large.Rules = append(large.Rules, RuleResult{ID: fmt.Sprint(i), Title: strings.Repeat("<", 1000)})
	}
	for _, next := range []Assessment{large, {Time: f.Clock.Now(), Rules: large.Rules[:1]}} {
		if err := Record(t.Context(), f.Log, "default", previous, next, nil); err != nil {
			t.Fatal(err)
		}
		var err error
		previous, err = state.Read(t.Context(), f.Store, func(ctx context.Context, q state.Querier) (Assessment, error) {
			return ReadRecorded(ctx, q, "default")
		})
		if err != nil || len(previous.Rules) != len(next.Rules) {
			t.Fatalf("%d of %d rules, %v", len(previous.Rules), len(next.Rules), err)
		}
	}
}

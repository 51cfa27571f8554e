package compliance

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func renew(node string, automatic bool) *clusterv1.StartRemediation {
	return &clusterv1.StartRemediation{Finding: findingOf(node), Action: Renew, Target: storeOf(node), Scope: prod + "/nodes/" + node,
		Automatic: automatic}
}

// remedy starts the remedy of a node, and takes it to a state.
func (f *fixture) remedy(node string, automatic bool, to string) string {
	f.t.Helper()
	started, err := state.Reply[*clusterv1.StartedRemediation](f.t.Context(), f.Log,
		state.Proposal{Actor: "test", Command: renew(node, automatic)})
	if err != nil {
		f.t.Fatal(err)
	}
	f.Must(f.t, &clusterv1.UpdateRemediation{Name: started.Name, State: to})
	return started.Name
}

func (f *fixture) automate(actions ...string) {
	f.t.Helper()
	f.Must(f.t, &clusterv1.SetComplianceSettings{Tenant: "default", Automatic: actions, Budget: 2})
}

func TestWhenARemedyMayStart(t *testing.T) {
	t.Parallel()
	type step func(*fixture)
	ran := func(node string, automatic bool, to string) step {
		return func(f *fixture) { f.remedy(node, automatic, to) }
	}
	after := func(d time.Duration) step { return func(f *fixture) { f.Clock.Advance(d) } }
	automate := func(actions ...string) step { return func(f *fixture) { f.automate(actions...) } }
	freeze := func(scope string) step {
		return func(f *fixture) {
			f.Must(f.t, &clusterv1.SetFreeze{Scope: scope, Active: true, Reason: "audit", UntilMs: f.Clock.Now().Add(day).UnixMilli()})
		}
	}
	accept := func(f *fixture) { f.Must(f.t, f.accept("n1", day)) }
	resume := func(f *fixture) { f.Must(f.t, &clusterv1.ResumeRemediation{Tenant: "default"}) }
	lateSuccess := func(f *fixture) {
		f.Must(f.t, &clusterv1.UpdateRemediation{Name: f.remedy("n2", true, Failed), State: Succeeded})
	}
	n2, n3, failed := ran("n2", true, Succeeded), ran("n3", true, Succeeded), ran("n2", true, Failed)
	for name, c := range map[string]struct {
		history           []step
		automatic, manual string
	}{
		"nothing stands in the way":      {nil, "", ""},
		"no action is automatic":         {[]step{automate()}, "not-automatic", ""},
		"another action is automatic":    {[]step{automate(Revoke)}, "not-automatic", ""},
		"the cluster is frozen":          {[]step{freeze(prod)}, "frozen", "frozen"},
		"the system is frozen":           {[]step{freeze("system")}, "frozen", "frozen"},
		"the freeze has ended":           {[]step{freeze(prod), after(day)}, "", ""},
		"the finding is accepted":        {[]step{accept}, "finding-changed", ""},
		"its exception has expired":      {[]step{accept, after(day)}, "", ""},
		"another target's remedy runs":   {[]step{ran("n2", false, Running)}, "remediation-running", ""},
		"its own remedy runs":            {[]step{ran("n1", false, Running)}, "remediation-running", "remediation-running"},
		"remedied within 24 hours":       {[]step{ran("n1", false, Succeeded), after(day - time.Second)}, "remediated-recently", ""},
		"remedied 24 hours ago":          {[]step{ran("n1", true, Succeeded), after(day)}, "", ""},
		"the budget is spent":            {[]step{n2, n3, after(day - time.Second)}, "budget-spent", ""},
		"the first run is a day old":     {[]step{n2, after(time.Hour), n3, after(day - time.Hour)}, "", ""},
		"people spend no budget":         {[]step{n2, ran("n3", false, Succeeded)}, "", ""},
		"one has failed":                 {[]step{failed, after(30 * day)}, "not-automatic", ""},
		"new settings do not resume":     {[]step{failed, automate(Renew, Revoke)}, "not-automatic", ""},
		"a late success does not resume": {[]step{lateSuccess}, "not-automatic", ""},
		"a person has resumed":           {[]step{failed, resume}, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for automatic, refusal := range map[bool]string{true: c.automatic, false: c.manual} {
				f := newFixture(t, "n1", "n2", "n3")
				f.automate(Renew)
				for _, s := range c.history {
					s(f)
				}
				f.Expect(t, refusal, renew("n1", automatic))
			}
		})
	}
}

func TestOnlyTheRemedyThatAFindingProposesStarts(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "n1")
	otherAction, otherTarget, plain := renew("n1", false), renew("n1", false), findingsOf("n2")
	otherAction.Action, otherTarget.Target, plain[0].Remedy = Revoke, storeOf("n2"), nil
	f.record(FindingChanges{Put: plain})
	for _, c := range []*clusterv1.StartRemediation{otherAction, otherTarget, renew("n2", false)} {
		f.Expect(t, "finding-changed", c)
	}
	f.Expect(t, "no-finding", renew("n3", false))
}

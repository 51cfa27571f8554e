package securing_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/ops/system/summary"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (r *ring) summary() summary.ClusterSummary {
	r.t.Helper()
	response, err := r.w.Client(&r.w.Ada).Get(r.w.Server.URL + "/v1/tenants/default/diagnosis?summary=true&cluster=prod")
	r.must(err)
	defer response.Body.Close()

	var d struct{ Clusters []summary.ClusterSummary }
	r.must(json.NewDecoder(response.Body).Decode(&d))
	return d.Clusters[0]
}

func (r *ring) wantVerdict(title, text string) {
	r.t.Helper()
	if got := r.summary().Verdict; got.Title != title || !strings.Contains(got.Text, text) {
		r.t.Errorf("got the verdict %q (%s), want %q with %q", got.Title, got.Text, title, text)
	}
}

// wantReported checks on which nodes the doctor reports a type, and that it has an alert only then.
func (r *ring) wantReported(conditionType string, want ...string) {
	r.t.Helper()
	for range 6 {
		r.w.Log.Clock.Advance(time.Minute)
		r.w.RunLoop("announce changes of health conditions")
	}

	var got []string
	for _, x := range r.summary().Findings {
		if x.Type == conditionType {
			got = append(got, resource.Last(x.Resource))
		}
	}
	if !slices.Equal(got, want) {
		r.t.Errorf("%s: got it on %v, want %v", conditionType, got, want)
	}
	if got, want := r.hasAlert(conditionType), len(want) > 0; got != want {
		r.t.Errorf("%s: got an alert %t, want %t", conditionType, got, want)
	}
}

func (r *ring) hasAlert(conditionType string) bool {
	open, err := alert.List(r.t.Context(), r.w.Log.Store, "")
	r.must(err)
	return slices.ContainsFunc(open, func(a alert.Alert) bool { return a.Type == conditionType })
}

// restartingFirstNode returns a run whose first node is down for its restart, and stays so.
func restartingFirstNode(t *testing.T, size int) *ring {
	r := toSecure(t, size, stock)
	for _, n := range r.nodes {
		n.Instance.StoragePort = 7000
	}
	r.nodes[0].takes = 1000

	r.start()
	r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n1"})
	r.turn()
	r.turn()
	return r
}

func TestTheNodeThatARunRestartsIsNoProblem(t *testing.T) {
	for _, size := range []int{1, 3} {
		r := restartingFirstNode(t, size)

		r.wantReported("cassandra-stopped")
		r.wantVerdict("Being secured", "CSM is securing prod: n1 restarts")
		if !slices.ContainsFunc(r.summary().Findings, func(x doctor.Finding) bool { return x.Type == doctor.WorkInProgress.Type }) {
			t.Errorf("got the findings %v, want one that names the run", r.summary().Findings)
		}

		n, err := r.w.Fleet.GetNode(t.Context(), r.nodes[0].Node)
		r.must(err)
		if want := "Cassandra restarts as planned"; n.Why != want {
			t.Errorf("got the explanation %q, want %q", n.Why, want)
		}
	}
}

func TestAPausedSecuringDoesNotHideThatTheClusterIsOpen(t *testing.T) {
	r := toSecure(t, 3, stock)
	r.start()
	r.turn()
	r.must(r.set(securing.Pause, nil, nil))

	r.wantVerdict("Open to anyone", "Securing is paused")
}

func TestARestartInterruptsItsCluster(t *testing.T) {
	r := restartingFirstNode(t, 1)
	steps, err := r.w.Fleet.Steps(t.Context())
	r.must(err)

	if got := steps[r.spec.Cluster]; got&health.Interruption == 0 {
		t.Errorf("got the steps %b, want an interruption among them", got)
	}
}

func TestAnotherNodeThatStopsDuringARunIsAProblem(t *testing.T) {
	r := restartingFirstNode(t, 3)
	r.nodes[2].down = true
	r.turn()

	r.wantReported("cassandra-stopped", "n3")
	r.wantVerdict("Partly stopped", "1 of 3")
}

func TestAnAgentThatDiesDuringItsRestartIsAProblem(t *testing.T) {
	r := restartingFirstNode(t, 3)
	r.disconnect(r.nodes[0])

	r.wantReported("agent-away", "n1")
}

func TestANodeThatDoesNotComeBackIsAProblem(t *testing.T) {
	r := restartingFirstNode(t, 3)
	r.w.Log.Clock.Advance(rollout.StalledAfter)

	r.wantReported("cassandra-stopped", "n1")
}

func TestTheVerdictSaysThatARunWaitsForAPerson(t *testing.T) {
	r := toSecure(t, 1, stock)
	r.start()
	r.until("needs your passwords")

	r.wantVerdict("Waits for a person", "needs your passwords")
}

func (r *ring) reportOptionalTLS() {
	r.nodes[0].Instance.Findings = []*agentv1.Finding{{Code: "optional", Severity: "error", Message: "accepts plaintext beside TLS"}}
	r.turn()
}

func TestSettingsBetweenTwoPassesAreAProblemOnlyIfTheRunStops(t *testing.T) {
	r := toSecure(t, 1, stock)
	r.start()
	r.until("needs your passwords")
	r.reportOptionalTLS()
	r.wantReported("optional")

	r.must(r.set("pause", nil, nil))
	r.wantReported("optional", "n1")
}

func TestARunDoesNotResolveAnAlertWhoseConditionLasts(t *testing.T) {
	r := toSecure(t, 1, stock)
	r.reportOptionalTLS()
	r.wantReported("optional", "n1")

	r.start()
	for range 30 {
		r.w.Log.Clock.Advance(time.Minute)
		r.w.RunLoop("announce changes of health conditions")
	}
	if !r.hasAlert("optional") {
		t.Error("got no alert, want it open until the port refuses plaintext")
	}
}

func TestOnlyARunThatTurnsOnPermissionsExplainsTheirAbsence(t *testing.T) {
	for skip, want := range map[string]bool{securing.StageAudit: true, securing.StagePermissions: false} {
		r := toSecure(t, 1, stock, skip)
		r.start()

		steps, err := r.w.Fleet.Steps(t.Context())
		r.must(err)
		for conditionType, want := range map[string]bool{"access-cannot-end": want, "database-unreachable": true, "access-not-ended": false} {
			c := health.KindOf(conditionType).On(r.spec.Cluster+"/database", "")
			if got := steps.Explains(c); got != want {
				t.Errorf("without %s, %s: got explained %t, want %t", skip, conditionType, got, want)
			}
		}
	}
}

func TestComplianceIsAssessedWhenARunEnds(t *testing.T) {
	r := newRing(t, 1, stock)
	assess := func() time.Time {
		r.w.RunLoop("assess compliance")
		all, err := state.Read(t.Context(), r.Store, compliance.ReadStandings)
		r.must(err)
		return all["default"].Assessed
	}
	ended := r.w.Log.Store.Watch(fleetdb.RunEndSignal)
	defer ended.Close()

	before := assess()
	r.spec.Goal = securing.Restart
	r.start()
	r.turn()
	if got := assess(); !got.Equal(before) {
		t.Errorf("during the run: got an assessment of %s, want that of %s", got, before)
	}

	r.until(securing.Done)
	if len(ended.C()) == 0 {
		t.Error("got no signal, want the end of the run to wake the assessment")
	}
	if got, want := assess(), r.status().EndTime; got.Before(want) {
		t.Errorf("after the run: got an assessment of %s, want one from %s on", got, want)
	}

	r.w.Log.Clock.Advance(time.Minute)
	if got, want := assess(), r.w.Log.Clock.Now(); !got.Equal(want) {
		t.Errorf("a minute later: got an assessment of %s, want another at %s", got, want)
	}
}

package drill

import (
	"context"
	"crypto/sha256"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// table is a state with three controllers in three regions. busy is the result of another feature's gate.
type table struct {
	*statetest.Log
	t    *testing.T
	busy error
}

func newTable(t *testing.T) *table {
	t.Helper()
	w := &table{t: t}
	w.Log = statetest.New(t, members.Module(), Module(func(context.Context, state.Querier, time.Time) error { return w.busy }))
	hash := func(s string) []byte { h := sha256.Sum256([]byte(s)); return h[:] }
	w.do(&clusterv1.CreateControllerToken{Id: "t", Hash: hash("token"), TtlMs: time.Hour.Milliseconds(), Uses: 2})
	for i, name := range []string{"csm1", "csm2", "csm3"} {
		m := members.Member{Name: name, ID: name, Address: name + ":9642", Region: []string{"eu", "us", "ap"}[i],
			Key: sha256.Sum256([]byte(name)), KEKPublic: []byte("kek")}
		if i == 0 {
			w.do(&clusterv1.AdmitFirst{Member: m.Proto()})
			continue
		}
		w.do(&clusterv1.RequestAdmission{Member: m.Proto(), TokenHash: hash("token")})
		w.do(&clusterv1.ApproveMember{Name: name, Key: m.Key[:]})
		w.do(&clusterv1.ReportUnsealed{Name: name, Id: name})
	}
	return w
}

func (w *table) try(c proto.Message) (proto.Message, error) {
	r, err := w.Propose(w.t.Context(), state.Proposal{Command: c, Actor: "ada", Reason: "test"})
	return r.Reply, err
}

func (w *table) do(c proto.Message) proto.Message {
	w.t.Helper()
	r, err := w.try(c)
	if err != nil {
		w.t.Fatal(err)
	}
	return r
}

func (w *table) refused(reason string, c proto.Message) {
	w.t.Helper()
	if _, err := w.try(c); !fault.HasReason(err, reason) {
		w.t.Errorf("%v, want %s", err, reason)
	}
}

// planned is the command of a plan made now.
func (w *table) planned(s Scenario) *clusterv1.StartDrill {
	w.t.Helper()
	all, err := state.Read(w.t.Context(), w.Store, members.List)
	if err != nil {
		w.t.Fatal(err)
	}
	d, err := duties(s, all)
	if err != nil {
		w.t.Fatal(err)
	}
	hash, err := planHash(s, d)
	if err != nil {
		w.t.Fatal(err)
	}
	return &clusterv1.StartDrill{Scenario: s.proto(), PlanHash: hash, Coordinator: "csm1"}
}

func (w *table) run(id string) Run {
	w.t.Helper()
	r, err := state.Read(w.t.Context(), w.Store, func(ctx context.Context, q state.Querier) (Run, error) { return get(ctx, q, id) })
	if err != nil {
		w.t.Fatal(err)
	}
	return r
}

var cutOff = Scenario{Drill: RegionCutOff, Region: "us", FaultMs: 10_000}

func TestOneRunAtATimeAndOnlyAsItWasPlanned(t *testing.T) {
	w := newTable(t)
	start := w.planned(cutOff)
	other := proto.Clone(start).(*clusterv1.StartDrill)
	other.Scenario.FaultMs++
	w.refused("plan-hash", other)
	w.busy = fault.New(fault.Refused, "rotation-runs", "a rotation runs")
	w.refused("rotation-runs", start)
	w.busy = nil
	id := w.do(start).(*clusterv1.DrillStarted).Id
	w.refused("drill-runs", w.planned(Scenario{Drill: LeaderLost, Controller: "csm1", FaultMs: 1000}))
	if r := w.run(id); r.State != Running || r.Actor != "ada" || r.Reason != "test" || len(r.Duties) != 3 || r.Scenario != cutOff {
		t.Errorf("%+v", r)
	}

	w.do(&clusterv1.MarkDrill{Id: id, Writer: "csm1", Number: 1})
	w.refused("drill-ended", &clusterv1.MarkDrill{Id: "another", Writer: "csm1", Number: 2})
	w.refused("drill-ended", &clusterv1.MarkDrill{Id: id, Writer: "csm1", Number: mostMarks + 1})
	w.refused("bad-state", &clusterv1.FinishDrill{Id: id, State: "running"})
	w.refused("bad-report", &clusterv1.FinishDrill{Id: id, State: Passed, Report: []byte("{")})
	w.refused("no-run", &clusterv1.FinishDrill{Id: "another", State: Passed})
	w.do(&clusterv1.FinishDrill{Id: id, State: Passed, Report: []byte(`{"lost":0,"timeline":[{"what":"x"}]}`)})
	w.refused("drill-ended", &clusterv1.FinishDrill{Id: id, State: Failed})
	w.refused("drill-ended", &clusterv1.MarkDrill{Id: id, Writer: "csm1", Number: 3})
	if r := w.run(id); r.State != Passed || r.EndTime.IsZero() || r.Report.Timeline[0].What != "x" {
		t.Errorf("%+v", r)
	}
	if left, err := state.Read(t.Context(), w.Store, marks); err != nil || len(left) > 0 {
		t.Errorf("marks are left: %v %v", left, err)
	}
}

func TestAMemberThatLeavesOutdatesThePlan(t *testing.T) {
	w := newTable(t)
	start := w.planned(Scenario{Drill: LeaderLost, Controller: "csm1", FaultMs: 1000})
	w.do(&clusterv1.RemoveMember{Name: "csm3"})
	w.refused("no-majority", start)
	w.refused("no-target", &clusterv1.StartDrill{Scenario: Scenario{Drill: RegionCutOff, Region: "ap", FaultMs: 1000}.proto()})
}

func TestARunThatNobodyEndedMakesRoom(t *testing.T) {
	w := newTable(t)
	first := w.do(w.planned(cutOff)).(*clusterv1.DrillStarted).Id
	w.Clock.Advance(cutOff.ends() + time.Second)
	second := w.do(w.planned(cutOff)).(*clusterv1.DrillStarted).Id
	if a, b := w.run(first), w.run(second); a.State != Interrupted || b.State != Running {
		t.Errorf("%s, %s", a.State, b.State)
	}
}

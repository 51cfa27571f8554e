package rotation

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
)

func TestAPlanPromisesNoOutageOnlyIfEveryNodeDrainsItsConnections(t *testing.T) {
	t.Parallel()
	v := View{Members: []Member{{Node: "n1"}, {Node: "n2"}}}

	for name, tt := range map[string]struct {
		second ring.NodeLinks
		want   bool
	}{
		"both drain":     {ring.NodeLinks{Drains: true}, false},
		"one resets":     {ring.NodeLinks{Undrainable: "no helper"}, true},
		"one is unknown": {ring.NodeLinks{}, true},
	} {
		p := RotationPlan{undrained: v.countUndrained(map[string]ring.NodeLinks{"n1": {Drains: true}, "n2": tt.second})}
		if got := p.Impact(); got.Disrupts != tt.want || (got.Outage == "none") == tt.want {
			t.Errorf("%s: got %+v, want an outage: %t", name, got, tt.want)
		}
	}
}

func TestAPlanNamesTheRestartsOfNodesThatCannotCloseAConnection(t *testing.T) {
	t.Parallel()
	v := View{Members: []Member{{Node: "n1", Name: "host"}, {Node: "n2", Name: "pod"}}}
	links := map[string]ring.NodeLinks{"n1": {Drains: true}, "n2": {Undrainable: "hidden", Uncuttable: "no right"}}

	note, restarts := v.takeRestarting(links)
	if !strings.Contains(note, "restart pod,") || !strings.HasSuffix(note, "no right") {
		t.Errorf("note: got %q, want the pod and the cause", note)
	}

	got := RotationPlan{restarts: restarts, undrained: v.countUndrained(links)}.Impact()
	if !strings.HasPrefix(got.Restarts, "1, by you") || got.Disrupts {
		t.Errorf("got %+v, want one restart and no reset", got)
	}
}

func TestAnEmergencyPromisesToWaitOnlyIfItKeepsThat(t *testing.T) {
	t.Parallel()
	for want, relaxed := range map[string][]Relaxation{"it waits for you": nil, "without waiting for you": {{Code: relaxByHand}}} {
		if got := (RotationPlan{Emergency: true, Relaxed: relaxed}).Impact().Time; !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAPodIsNotPromisedThatCSMClosesItsConnections(t *testing.T) {
	t.Parallel()
	for uncuttable, want := range map[string]cause.Code{"": "", "no right": cause.CannotClose} {
		m := Member{Node: "n1", Up: true}
		m.setOldLinks(map[string]ring.NodeLinks{"n1": {Old: 6, Uncuttable: uncuttable}}, time.Time{})

		if got := m.linksReason(View{}).Cause.Case; got != want {
			t.Errorf("got the case %q, want %q", got, want)
		}
	}
}

func TestAPlanAsksForNoWorkOnAGateway(t *testing.T) {
	t.Parallel()
	p := RotationPlan{Clients: []PlanClient{{Name: "gateway", host: "cql.example"}, {Name: "server", host: "web.example"}, {Name: "shop"}}}

	p.leaveOutGateways([]string{"cql.example", "unused.example"})
	if got, want := p.Impact().Clients, "2 must switch to the new CA"; got != want {
		t.Errorf("clients: got %q, want %q", got, want)
	}
	if len(p.Notes) != 1 || !strings.Contains(p.Notes[0], "cql.example") {
		t.Errorf("notes: got %q, want one about cql.example", p.Notes)
	}
}

package agentapi_test

import (
	"testing"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestAnAgentOfAnotherRegionIsToldWhereToGoAndWhen(t *testing.T) {
	w := newWorld(t).listen()
	list := func(euReady bool) []*agentv1.ControllerPlace {
		return []*agentv1.ControllerPlace{{Name: "c1", Region: "us", Address: "us:9641", Ready: true},
			{Name: "c2", Region: "eu", Address: "eu:9641", Ready: euReady}}
	}
	w.server.SetControllers(list(false))
	stray, at := w.join("n1"), w.join("n2")
	stray.hello.Agent.Choice = &agentv1.ControllerChoice{Region: "eu", Source: "datacenter"}
	stray.open()
	at.open()
	if got := next(t, stray.places, "list"); got.From != "c1" || len(got.Places) != 2 || got.Places[0].Name != "c2" ||
		got.Places[0].Ready || got.Return {
		t.Errorf("at first: %v", got)
	}
	next(t, at.places, "list")
	w.server.SetControllers(list(true)) // it is back, and agents are told once it has stayed up
	w.log.Clock.Advance(31 * time.Second)
	w.server.SetControllers(list(true))
	if got := next(t, stray.places, "list"); !got.Places[0].Ready || got.Return {
		t.Errorf("when its region is back: %v", got)
	}
	next(t, at.places, "list")
	w.log.Clock.Advance(2 * time.Minute)
	if got := next(t, stray.places, "word to go"); !got.Return {
		t.Errorf("in its turn: %v", got)
	}
	at.hello.Agent.Choice = &agentv1.ControllerChoice{Region: "us", Source: "nearest"} // the agent has since found that this is its own region
	at.facts()
	w.log.Clock.Advance(time.Hour)
	select {
	case got := <-at.places:
		if got.Return {
			t.Errorf("sent away from its own region: %v", got)
		}
	case <-time.After(200 * time.Millisecond):
	}
}

package agentapi

import (
	"fmt"
	"testing"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestAgentsAreToldOfAControllerOnceItStaysAsItIs(t *testing.T) {
	var p places
	at := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		after       time.Duration
		ready, told bool
		changed     bool
	}{
		{0, true, true, true},
		{time.Second, false, true, false},
		{2 * time.Second, true, true, false},
		{3 * time.Second, false, true, false},
		{12 * time.Second, false, true, false},
		{13 * time.Second, false, false, true},
		{20 * time.Second, true, false, false},
		{49 * time.Second, true, false, false},
		{50 * time.Second, true, true, true},
	} {
		next, changed := p.debounce([]*agentv1.ControllerPlace{{Name: "csm1", Ready: c.ready}}, at.Add(c.after))
		if next[0].Ready != c.told || changed != c.changed {
			t.Errorf("after %s: told %v, changed %v; want %v, %v", c.after, next[0].Ready, changed, c.told, c.changed)
		}
		p.sent = next
	}
	if _, changed := p.debounce(append(p.sent, &agentv1.ControllerPlace{Name: "csm2"}), at.Add(time.Hour)); !changed {
		t.Error("a new controller is not told")
	}
}

func TestAgentsGoBackOneAtATimeOverAMinuteOrMore(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		agents      int
		least, most time.Duration
	}{{10, 50 * time.Second, 80 * time.Second}, {100, 50 * time.Second, 80 * time.Second}, {5000, 19 * time.Minute, 22 * time.Minute}} {
		var p places
		last := now
		for k := range c.agents {
			next := p.nextReturn(now, c.agents, float64(k%10)/10)
			if next.Sub(last) < returnPause/2 {
				t.Fatalf("%d agents: two go within %s", c.agents, next.Sub(last))
			}
			last = next
		}
		if took := last.Sub(now); took < c.least || took > c.most {
			t.Errorf("%d agents take %s", c.agents, took)
		}
	}
}

func TestTheListHasEachControllerAndTheAgentsRegionFirst(t *testing.T) {
	var all []*agentv1.ControllerPlace
	for k := range 64 {
		all = append(all, &agentv1.ControllerPlace{Name: fmt.Sprintf("controller-%02d", k), Region: fmt.Sprintf("region-%d", k%4),
			Address: fmt.Sprintf("controller-%02d.a-rather-long-name-of-a-site.production.example.net:9641", k), Ready: true})
	}
	m := controllersMessage(all, "region-3", "controller-00", false)
	places := m.GetControllers().Places
	if len(places) != len(all) || places[0].Region != "region-3" || places[15].Region != "region-3" {
		t.Errorf("%d places, the first in %s", len(places), places[0].Region)
	}
}

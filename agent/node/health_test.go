package node

import (
	"strings"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// A rollout wave waits for the answer, so only a check that has just run may delay it.
func TestAQuestionOfTheControllersIsAnsweredAtOnce(t *testing.T) {
	clock := clockwork.NewFakeClockAt(at)
	n := &healthChecker{shared: sharing(Options{Clock: clock})}
	if got := n.untilHealthCheck(); got != ringSoon {
		t.Errorf("Cassandra came or went, and no probe follows: %s", got)
	}
	n.health.asked = 7
	if got := n.untilHealthCheck(); got != 0 {
		t.Errorf("the first question waits %s", got)
	}
	n.looked = clock.Now()
	clock.Advance(healthPause / 2)
	if got := n.untilHealthCheck(); got != healthPause/2 {
		t.Errorf("half a pause after a look the next one waits %s", got)
	}
	n.target = &agentv1.Target{Migration: &agentv1.MigrationTarget{}}
	if got := n.untilHealthCheck(); got != 0 {
		t.Errorf("the question of a migration waits %s", got)
	}
	n.health.facts = &agentv1.HealthFacts{Look: 7}
	if got := n.untilHealthCheck(); got != ringSoon {
		t.Errorf("it was answered, and the next look comes after %s", got)
	}
	n.health.reloaded = clock.Now()
	if got := n.untilHealthCheck(); got != healthPause {
		t.Errorf("clients are looked for %s after a reload", got)
	}
}

func TestHealthTurnsRedInTime(t *testing.T) {
	good := func() nodestatus.Status {
		return nodestatus.Status{Node: "n1", Link: nodestatus.Link{Connected: true},
			Stores: []nodestatus.StoreStatus{{Name: "node", State: "proven", NotBefore: at.AddDate(0, 0, -10),
				NotAfter: at.AddDate(0, 0, 80)}}}
	}
	for _, c := range []struct {
		what   string
		change func(*nodestatus.Status)
		down   bool
		after  time.Duration
		level  nodestatus.Level
		word   string
	}{
		{"as it should be", func(*nodestatus.Status) {}, false, 0, nodestatus.Green, ""},
		{"offline is yellow", func(s *nodestatus.Status) { s.Link = nodestatus.Link{Error: "refused"} }, false, 0,
			nodestatus.Yellow, "no controller"},
		{"22 days before the end all is well", func(*nodestatus.Status) {}, false, 58 * 24 * time.Hour, nodestatus.Green, ""},
		{"21 days before the end it is red", func(*nodestatus.Status) {}, false, 59*24*time.Hour + time.Minute,
			nodestatus.Red, "good only until"},
		{"expired", func(*nodestatus.Status) {}, false, 81 * 24 * time.Hour, nodestatus.Red, "expired"},
		{"an agent that does not run", func(*nodestatus.Status) {}, true, 0, nodestatus.Red, "does not run"},
		{"contested", func(s *nodestatus.Status) { s.Stores[0].State = "contested" }, false, 0, nodestatus.Red, "contested"},
		{"failed", func(s *nodestatus.Status) { s.Stores[0].State = "failed" }, false, 0, nodestatus.Red, "failed"},
		{"replaced after a release", func(s *nodestatus.Status) { s.Released, s.Stores[0].State = "moved", "failed" }, false, 0, nodestatus.Green, ""},
		{"expired after a release", func(s *nodestatus.Status) { s.Released = "moved" }, false, 81 * 24 * time.Hour, nodestatus.Red, "expired"},
		{"revoked", func(s *nodestatus.Status) { s.Stores[0].Revoked = true }, false, 0, nodestatus.Red, "was revoked"},
		{"unproven", func(s *nodestatus.Status) { s.Stores[0].State = "installed-unproven" }, false, 0, nodestatus.Yellow, "not proved"},
		{"held", func(s *nodestatus.Status) { s.Hold = "tea" }, false, 0, nodestatus.Yellow, "tea"},
		{"copied", func(s *nodestatus.Status) { s.Copied = true }, false, 0, nodestatus.Red, "copied"},
		{"suspended", func(s *nodestatus.Status) { s.Suspended = "why" }, false, 0, nodestatus.Red, "why"},
		{"not joined", func(s *nodestatus.Status) { s.Node = "" }, false, 0, nodestatus.Yellow, "not joined"},
	} {
		s := good()
		c.change(&s)
		level, notes := nodestatus.Health(s, !c.down, at.Add(c.after))
		all := ""
		for _, n := range notes {
			all += n.Message + "\n"
		}
		if level != c.level || !strings.Contains(all, c.word) {
			t.Errorf("%s: %s %q, want %s %q", c.what, level, all, c.level, c.word)
		}
	}
}

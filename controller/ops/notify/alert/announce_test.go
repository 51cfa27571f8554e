package alert

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// away sets the nodes whose agent is away, and lets ten minutes pass.
func (f *fixture) away(severity string, nodes ...string) {
	f.nodes = nil
	for _, n := range nodes {
		f.nodes = append(f.nodes, health.Condition{Type: "agent-away", Severity: severity, Resource: prod + "/nodes/" + n, Message: "away"})
	}
	f.hold(10 * time.Minute)
}

// told compares the events of alerts since the last call, as "verb", "verb#incident" or "verb(silenced)".
func (f *fixture) told(want string) {
	f.t.Helper()
	all := f.Events(f.t)
	var got []string
	for _, e := range all[f.seen:] {
		if verb, ok := strings.CutPrefix(e.Type, "alert."); ok && e.Details[DetailHeldBy] != "" {
			got = append(got, verb+"(silenced)")
		} else if ok {
			got = append(got, strings.TrimSuffix(verb+"#"+e.Details[DetailIncident], "#"))
		}
	}
	if f.seen = len(all); strings.Join(got, " ") != want {
		f.t.Errorf("told %q, want %q", got, want)
	}
}

func (f *fixture) silence(id, about string, d time.Duration) {
	f.t.Helper()
	c := &clusterv1.CreateSilence{Name: "system/silences/" + id, Resource: about, ExpireMs: f.Clock.Now().Add(d).UnixMilli()}
	if _, err := f.Propose(f.t.Context(), state.Proposal{Command: c, Actor: "ada"}); err != nil {
		f.t.Fatal(err)
	}
}

func TestAWorseOrWiderAlertPagesAgain(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.away("warning", "n1")
	f.away("warning", "n1", "n2")
	f.told("raise update#2")
	f.newLeader()
	f.away("warning", "n2")
	f.told("")
	f.away("warning", "n3")
	f.away("error", "n3")
	f.away("warning", "n3")
	f.away("")
	f.told("update#3 update#4 update#4 resolve#4")
}

func TestOpenAlertsAreRepeated(t *testing.T) {
	t.Parallel()
	for severity, reminders := range map[string]int{"error": 6, "warning": 1, "info": 0} {
		f := newFixture(t)
		f.away(severity, "n1")
		for range 25 {
			f.Clock.Advance(time.Hour)
			f.newLeader()
			f.hold(10 * time.Second)
		}
		f.told("raise" + strings.Repeat(" remind", reminders))
	}
}

func TestASilenceHoldsBackOnlyItsScopeUntilItsEnd(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.silence("a", prod+"/nodes/n1", time.Hour)
	f.away("error", "n1")
	f.away("")
	f.told("raise(silenced) resolve(silenced)")
	f.away("error", "n10")
	f.away("error", "n1", "n10")
	f.told("raise update(silenced)")
	f.hold(30 * time.Minute)
	f.told("remind#2")

	f.silence("b", prod, 2*day)
	f.Clock.Advance(day)
	f.hold(time.Minute)
	f.told("")
	f.away("")
	f.told("resolve#2")
	f.away("error", "n2")
	f.Clock.Advance(day)
	f.hold(time.Minute)
	f.told("raise(silenced) remind")
}

func TestAnAlertStaysWhileItsCauseCannotBeSeen(t *testing.T) {
	t.Parallel()
	open := []Alert{{Name: "a", Type: "disk-low", Resource: "system/controllers/csm2"},
		{Name: "b", Type: "token-out", Resource: "system/tokens/csm2.a"}, {Name: "c", Type: "vault-out", Resource: "system/vaults/csm2"}}
	for unanswered, want := range map[string]int{"csm2": 0, "csm3": 3} {
		if got := compareConditions(health.Observation{Unanswered: []string{unanswered}}, open); len(got) != want {
			t.Errorf("without %s, %d alerts are resolved", unanswered, len(got))
		}
	}

	f := newFixture(t)
	f.certs = []Certificate{{Type: NodeExpiry, Group: prod, Store: prod + "/nodes/n1/stores/node", NotAfter: f.Clock.Now()},
		{Type: FoundExpiry, Group: prod, NotAfter: f.Clock.Now()}}
	f.pass(0)
	f.pass(100 * day)
	f.certs[0].NotAfter = time.Time{} // the store cannot be read
	f.pass(day)
	f.told("raise raise")
}

func TestDisplayName(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		"system": "system", "tenants/a": "tenant a", prod + "/nodes/n1": "node default/prod/n1", "system/apiKeys/k": "api key k",
		"tenants/a/authorities/root": "authority a/root", "tenants/a/findings": "findings of a", "": "",
		"tenants/a/certificates/" + strings.Repeat("ab", 32): "certificate a/abababababab",
	} {
		if got := DisplayName(name); got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}

var doorOpen = health.Define(health.Kind{Type: "door-open", Scope: health.Node, Severity: health.Error, Urgent: true,
	Check: health.CheckCassandra, Doc: "An urgent condition for tests."})

func TestAnUrgentConditionPagesAtOnceAndAgainAfterARelapse(t *testing.T) {
	t.Parallel()
	f, open := newFixture(t), []health.Condition{doorOpen.On(prod+"/nodes/n1", "the door is open")}

	f.nodes = open
	f.hold(10 * time.Second)
	f.told("raise")

	for range 3 {
		f.nodes = nil
		f.hold(20 * time.Second)
		f.nodes = open
		f.hold(20 * time.Second)
	}
	f.hold(4 * time.Minute)
	f.told("update#2")

	f.hold(time.Hour)
	f.told("")
}

func TestAnotherPartOfAConditionPagesAgain(t *testing.T) {
	t.Parallel()
	f, open := newFixture(t), doorOpen.On(prod+"/nodes/n1", "a door is open")

	for _, part := range []string{"front", "back"} {
		open.Affected, open.Parts = 1, part
		f.nodes = []health.Condition{open}
		f.hold(10 * time.Minute)
	}
	f.told("raise update#2")
}

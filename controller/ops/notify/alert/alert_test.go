package alert

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// fixture is a state with the conditions and certificates that the leader observes.
type fixture struct {
	*statetest.Log
	t          *testing.T
	conditions []health.Condition
	nodes      []health.Condition
	certs      []Certificate
	tracker    *ConditionTracker
	seen       int
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{Log: statetest.New(t, Module()), t: t}
	f.seen = len(f.Events(t))
	f.newLeader()
	return f
}

func (f *fixture) newLeader() {
	f.tracker = &ConditionTracker{Store: f.Store, Log: f.Log, Clock: f.Clock,
		Observe: func(context.Context) (health.Observation, error) {
			return health.Observation{Conditions: f.conditions, Nodes: f.nodes}, nil
		}}
}

// hold observes the conditions, given as "type severity", every 10 s for a time.
func (f *fixture) hold(d time.Duration, conditions ...string) {
	f.t.Helper()
	for range d / (10 * time.Second) {
		f.conditions = nil
		for _, c := range conditions {
			kind, severity, _ := strings.Cut(c, " ")
			f.conditions = append(f.conditions,
				health.Condition{Type: kind, Severity: severity, Resource: "system", Message: f.Clock.Now().String()})
		}
		if err := f.tracker.Run(f.t.Context(), Delays{Raise: time.Minute, Resolve: 5 * time.Minute}); err != nil {
			f.t.Fatal(err)
		}
		f.Clock.Advance(10 * time.Second)
	}
}

// want compares the events since the last call, as "type severity".
func (f *fixture) want(want string) (items string) {
	f.t.Helper()
	all := f.Events(f.t)
	var got []string
	for _, e := range all[f.seen:] {
		got, items = append(got, e.Type+" "+e.Severity.String()), e.Details[DetailItems]
	}
	if f.seen = len(all); strings.Join(got, ", ") != want {
		f.t.Errorf("events %q, want %q", got, want)
	}
	return items
}

func TestAConditionIsAnnouncedOnceWhenItHasLasted(t *testing.T) {
	f := newFixture(t)
	f.hold(time.Minute, "backup-old warning")
	f.want("")
	f.hold(10*time.Minute, "backup-old warning")
	f.want("alert.raise medium")
	f.newLeader()
	f.hold(10*time.Minute, "backup-old warning")
	f.want("")
	f.hold(2*time.Minute, "backup-old error", "backup-old warning")
	f.want("alert.update high")
	f.hold(4 * time.Minute)
	f.want("")
	f.hold(10 * time.Minute)
	f.want("alert.resolve info")
}

func TestAFlappingConditionCausesNoFlappingEvents(t *testing.T) {
	f := newFixture(t)
	flap := func(on time.Duration) {
		for range 5 {
			f.hold(on, "agent-away warning")
			f.hold(3 * time.Minute)
		}
	}
	flap(30 * time.Second)
	f.want("")
	flap(2 * time.Minute)
	f.want("alert.raise medium")
}

func TestAFailedCheckResolvesNothing(t *testing.T) {
	f := newFixture(t)
	f.hold(2*time.Minute, "token-out error", "leaf-expires error")
	f.want("alert.raise high")
	f.hold(10*time.Minute, health.CheckFailed+" warning")
	f.want("alert.raise medium")
}

func TestTwoLeadersCannotAnnounceTheSameChange(t *testing.T) {
	f := newFixture(t)
	change := compareConditions(health.Observation{Conditions: []health.Condition{{Type: "held", Severity: health.Warning}}}, nil)
	first, second := f.announce(change), f.announce(change)
	if f.want("alert.raise medium"); first != nil || !fault.Is(second, fault.Stale) {
		t.Error(first, second)
	}
}

// announce sends no reminders.
func (f *fixture) announce(all []comparison) error {
	return announce(f.t.Context(), f.Store, f.Log, all, Delays{Repeat: 1000 * day}, f.Clock.Now())
}

// issue adds a certificate that is a year old.
func (f *fixture) issue(label string, left time.Duration) {
	now := f.Clock.Now()
	f.certs = append(f.certs, Certificate{Type: IssuedExpiry, Group: "tenants/acme", Label: label,
		SHA256: sha256.Sum256([]byte(label)), NotBefore: now.Add(-365 * day), NotAfter: now.Add(left)})
}

var thresholds = []time.Duration{8 * day, 7 * day, day}

// pass moves the clock and compares the certificates twice.
func (f *fixture) pass(d time.Duration) {
	f.t.Helper()
	f.Clock.Advance(d)
	for range 2 {
		open, err := List(f.t.Context(), f.Store, "")
		if err := cmp.Or(err, f.announce(compareExpiry(f.certs, open, thresholds, f.Clock.Now()))); err != nil {
			f.t.Fatal(err)
		}
	}
}

func TestEachThresholdIsAnnouncedOnce(t *testing.T) {
	f := newFixture(t)
	f.issue("a", 10*day)
	for range 18 {
		f.pass(day)
	}
	f.want("alert.raise medium, alert.update high, alert.update critical, alert.update critical, alert.resolve info")
}

func TestWarningsAreGroupedAndNameOnlyWhatIsNew(t *testing.T) {
	f := newFixture(t)
	for i := range 25 {
		f.issue(fmt.Sprint("early", i), 8*day)
	}
	f.issue("late", 8*day+10*time.Minute)
	f.pass(0)
	if items := f.want("alert.raise medium"); strings.Count(items, "early") != maxItems ||
		!strings.HasSuffix(items, "and 5 more") {
		t.Error(items)
	}
	f.pass(20 * time.Minute)
	f.want("")
	f.pass(batchFor)
	if items := f.want("alert.update medium"); !strings.HasSuffix(items, " late") || strings.Contains(items, "early") {
		t.Error(items)
	}

	f.certs = f.certs[25:] // the early ones were renewed
	f.pass(batchFor)
	f.want("")
	if open, _ := List(t.Context(), f.Store, "tenants/acme/"); len(open) != 1 || len(open[0].Items) != 1 ||
		open[0].Summary != "tenant acme: a certificate expires within 8d" {
		t.Errorf("%+v", open)
	}
	f.certs = nil
	f.pass(time.Minute)
	f.want("alert.resolve info")
}

func TestShortLivedCertificatesWarnOnlyIfRenewalFails(t *testing.T) {
	issued := statetest.Start
	for _, life := range []time.Duration{10 * time.Minute, day, 7 * day, 30 * day} {
		c := Certificate{NotBefore: issued.Add(-10 * time.Minute), NotAfter: issued.Add(life)}
		_, atRenewal := warningOf(c, thresholds, nil, issued.Add(life/10*7))
		if _, overdue := warningOf(c, thresholds, nil, issued.Add(life/10*8)); atRenewal || !overdue {
			t.Errorf("%s: warns at renewal: %t, when overdue: %t", life, atRenewal, overdue)
		}
	}
}

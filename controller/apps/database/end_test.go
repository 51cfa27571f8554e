package database

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringdb"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// alone is the quorum of a single controller.
type alone struct{ feature.Quorum }

func (alone) Linearize(context.Context) error { return nil }

// newReviewed returns a fixture, and a function that revokes shop as an access review does.
func newReviewed(t *testing.T) (_ *fixture, revoke func()) {
	f := newFixture(t, state.Module{Name: "review", Commands: func(r *state.Registry) {
		state.Handle(r, func(a *state.Apply, _ *clusterv1.EndAccessAgain) (*clusterv1.Empty, error) {
			a.Routine()
			return &clusterv1.Empty{}, Revoke(a, prod, "shop", "reviews/q1")
		})
	}})
	f.service.Quorum = alone{}
	return f, func() { f.Must(t, &clusterv1.EndAccessAgain{}) }
}

func TestARevokedRoleReturnsOnlyAfterItsFileHasDroppedIt(t *testing.T) {
	t.Parallel()
	f, revoke := newReviewed(t)
	f.bring(FromFile, Active)
	revoke()
	f.report(f.shop(), Ended, Progress{})

	revoke()
	f.want(Ended)
	f.check(f.service.End(t.Context(), prod, "shop", "again", "ada"))
	f.Expect(t, "role-revoked", declare(FromFile))

	f.Must(t, withdraw(FromFile))
	f.Must(t, declare(FromFile))
	f.want(Pending)
}

func TestOnlyTheNamedRoleIsEnded(t *testing.T) {
	t.Parallel()
	f, _ := newReviewed(t)
	f.bring(FromAPI, Active)

	f.check(f.service.End(t.Context(), prod, "unknown", "left", "ada"))
	f.want(Active)
	f.check(f.service.End(t.Context(), prod, "shop", "left", "ada"))
	f.want(Ending)
}

func TestOnlyABundleCannotReuseTheNameOfAnEndedBundle(t *testing.T) {
	for _, before := range []string{FromBundle, FromFile} {
		for _, next := range []string{FromBundle, FromFile} {
			err := Role{State: Ended, Source: before}.conflict(next)
			if want := before == FromBundle && next == FromBundle; (err != nil) != want {
				t.Errorf("%s after %s: got %v, want a refusal: %t", next, before, err, want)
			}
		}
	}
}

// A new role of the same name would give the open sessions their access back.
func TestTheSessionsOfADroppedRoleAreClosedOnceIfItsNameCanReturn(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		source string
		proofs []EndProof
		want   int
	}{
		"a role of the file":           {FromFile, nil, 1},
		"a bundle":                     {FromBundle, nil, 0},
		"a role whose proof has begun": {FromFile, []EndProof{{Node: "n1"}}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.bring(c.source, dropped)
			f.report(f.shop(), dropped, Progress{Proofs: c.proofs})

			if err := f.service.prove(t.Context(), prod); !errors.Is(err, errUnfinished) { // there is no ring to ask
				t.Errorf("prove: got %v, want %v", err, errUnfinished)
			}
			if got := f.oldSessions(); len(got) != c.want {
				t.Errorf("got the sessions to close %v, want %d", got, c.want)
			}
		})
	}
}

func (f *fixture) oldSessions() []oldSession {
	f.t.Helper()
	all, err := f.service.oldSessions(f.t.Context(), `cluster = ?`, prod)
	f.check(err)
	return all
}

func TestAClosedSessionIsForgottenUnlessThePasswordHasChangedAgain(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	first, second := oldSession{role: "shop", changed: time.Unix(1, 0)}, oldSession{role: "shop", changed: time.Unix(2, 0)}

	for i, step := range []struct {
		change *clusterv1.OldSessionChange
		want   int
	}{{second.change(false), 1}, {first.change(true), 1}, {second.change(true), 0}} {
		f.check(f.service.changeOldSessions(t.Context(), prod, []*clusterv1.OldSessionChange{step.change}))
		if got := f.oldSessions(); len(got) != step.want {
			t.Errorf("step %d: got the sessions %v, want %d", i, got, step.want)
		}
	}
}

func TestAFailedRepeatOfADropDelaysOnlyTheNodesThatHaveTheRole(t *testing.T) {
	now := time.Unix(100, 0)
	got := proofsOf(Role{Name: "shop"}, []observation{
		{node: ringdb.Node{Address: "n1"}, forgets: now},
		{node: ringdb.Node{Address: "n2"}, forgets: now, existing: map[string]bool{"shop": true}},
	}, errors.New("no quorum"))

	if !got.Proofs[0].EndTime.Equal(now) || !got.Proofs[1].EndTime.IsZero() {
		t.Errorf("got the proofs %v, want one of n1 alone", got.Proofs)
	}
	if !says(got.Problem, "no quorum") {
		t.Errorf("got the problem %q, want the failure of the drop", got.Problem)
	}
}

func TestOnlyARoleThatCSMHasMadeIsEndedAgain(t *testing.T) {
	end := time.Unix(200, 0)
	earlier := map[string]roles.Actual{"shop": {Written: end.Add(-time.Minute)}}
	later := map[string]roles.Actual{"shop": {Written: end.Add(time.Minute)}}

	for name, c := range map[string]struct {
		role   Role
		actual map[string]roles.Actual
		want   string
	}{
		"it stays dropped":         {Role{Source: FromFile, ActiveTime: end}, nil, Ended},
		"it is restored":           {Role{Source: FromFile, ActiveTime: end}, earlier, Ending},
		"another has had its name": {Role{Source: FromFile}, earlier, Ended},
		"a shell's login is back":  {Role{Source: FromShell, ActiveTime: end}, later, Ending},
	} {
		c.role.Name, c.role.EndTime = "shop", end
		if got, _ := c.role.judgeEnded(&roles.Ring{Roles: c.actual}); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestARoleWithoutAPasswordHasNoOldOne(t *testing.T) {
	r := Role{Name: "shop", PasswordTime: time.Unix(200, 0)}
	if got := r.oldPasswordIn(testRing("shop")); got != "" {
		t.Errorf("got the problem %q, want none", got)
	}
}

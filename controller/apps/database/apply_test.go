package database

import (
	"errors"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func TestOnlyItsSourceDeclaresALiveRole(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ source, phase, declarer, refusal string }{
		{FromFile, Active, FromFile, ""},
		{FromBundle, Pending, FromBundle, ""},
		{FromAPI, Active, FromAPI, "role-exists"},
		{FromAPI, Active, FromFile, "role-exists"},
		{FromFile, Pending, FromBundle, "role-exists"},
		{FromBundle, Active, FromGroup, "role-exists"},
		{FromFile, Ending, FromFile, "role-ending"},
		{FromFile, dropped, FromFile, "role-ending"},
		{FromFile, Ended, FromFile, ""},
		{FromFile, Ended, FromAPI, ""},
		{FromBundle, Ended, FromBundle, "role-ended"},
	} {
		t.Run(c.declarer+" declares the "+c.phase+" role of "+c.source, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.bring(c.source, c.phase)
			before := f.shop()
			f.Expect(t, c.refusal, declare(c.declarer))
			if after := f.shop(); c.refusal == "" && (after.State != Pending || after.Source != c.declarer) ||
				c.refusal != "" && after.Revision != before.Revision {
				t.Errorf("the role is %+v", after)
			}
		})
	}
}

func TestOnlyItsSourceEndsARole(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.bring(FromAPI, Active)
	for _, other := range []string{FromFile, FromGroup, FromBundle} {
		f.Must(t, withdraw(other))
		f.want(Active)
	}
	f.Must(t, withdraw(FromAPI))
	f.want(Ending)
}

func TestOnlyALiveRoleOfTheAPICanBeUpdated(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ source, phase, refusal string }{
		{FromAPI, Active, ""}, {FromAPI, Ending, "role-ended"}, {FromFile, Active, "other-source"}, {FromBundle, Active, "other-source"},
	} {
		f := newFixture(t)
		f.bring(c.source, c.phase)
		f.Expect(t, c.refusal, &clusterv1.UpdateDatabaseRole{Name: RoleName(prod, "shop"), Spec: []byte(`{"role":"shop"}`)})
		if r := f.shop(); (c.refusal == "") != (r.State == Pending && !r.Login) {
			t.Errorf("%+v: the role is %+v", c, r)
		}
	}
}

func TestALateReportChangesNothing(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.bring(FromFile, Pending)
	first := f.shop()
	f.Must(t, declare(FromFile))
	f.report(first, Active, Progress{})
	f.want(Pending)

	second := f.shop()
	f.Must(t, withdraw(FromFile))
	f.report(second, Active, Progress{})
	f.want(Ending)
}

func TestARoleEndsAtItsTimeAndNotBefore(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		lasts, after time.Duration
		want         string
	}{
		"just before": {time.Hour, time.Hour - time.Millisecond, Pending},
		"on time":     {time.Hour, time.Hour, Ending},
		"long after":  {time.Hour, 30 * day, Ending},
		"no limit":    {0, 1000 * day, Pending},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, command := newFixture(t), declare(FromBundle)
			if c.lasts > 0 {
				command.Changes[0].ExpireMs = f.Clock.Now().Add(c.lasts).UnixMilli()
			}
			f.Must(t, command)
			f.Clock.Advance(c.after)
			f.check(f.service.expire(t.Context(), prod))
			f.want(c.want)
		})
	}
}

func TestARoleHasEndedOnlyWhenTheCachesOfEveryNodeHaveExpired(t *testing.T) {
	t.Parallel()
	const unproved = -1
	for name, c := range map[string]struct {
		// caches is how long each node still remembers the role.
		caches []time.Duration
		want   string
	}{
		"all have forgotten":     {[]time.Duration{-time.Second, 0}, Ended},
		"one still remembers":    {[]time.Duration{-time.Second, time.Second}, Ending},
		"one has not answered":   {[]time.Duration{-time.Second, unproved}, Ending},
		"no node has been asked": {nil, Ending},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.bring(FromFile, dropped)
			proofs := make([]EndProof, len(c.caches))
			for i, left := range c.caches {
				if left != unproved {
					proofs[i].EndTime = f.Clock.Now().Add(left)
				}
			}
			f.report(f.shop(), dropped, Progress{Proofs: proofs})
			if err := f.service.prove(t.Context(), prod); !errors.Is(err, errUnfinished) { // there is no ring to ask
				f.check(err)
			}
			f.want(c.want)
		})
	}
}

func TestARoleMovesOnOnlyIfItWaitsForNothing(t *testing.T) {
	t.Parallel()
	foreign := &roles.Ring{Manager: "csm", Authorizer: true, Roles: map[string]roles.Actual{"shop": {Login: true}}}
	refused := map[string][]string{"shop": {"no quorum"}}
	for name, c := range map[string]struct {
		from             string
		result           settlement
		failure          error
		want, conditions string
	}{
		"created":             {Pending, settlement{actual: testRing()}, nil, Active, ""},
		"creation refused":    {Pending, settlement{actual: testRing(), waits: refused}, nil, Pending, "role-pending warning"},
		"dropped":             {Ending, settlement{actual: testRing()}, nil, dropped, ""},
		"drop refused":        {Ending, settlement{actual: testRing(), waits: refused}, nil, Ending, "access-not-ended error"},
		"ring unreachable":    {Ending, settlement{}, errors.New("down"), Ending, "access-not-ended error"},
		"no longer CSM's own": {Ending, settlement{actual: foreign, waits: refused}, nil, Ending, "access-not-ended error"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.bring(FromFile, c.from)
			err := f.service.advance(t.Context(), prod, []Role{f.shop()}, c.result, c.failure)
			if got := f.shop().phase; got != c.want || f.conditions() != c.conditions || (err != nil) != (c.want == c.from) {
				t.Errorf("the role is %s with %q and %v", got, f.conditions(), err)
			}
		})
	}
}

func TestEndingARoleThatCSMNeverCreatedLeavesItsNamesake(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.bring(FromFile, Pending)
	f.Must(t, withdraw(FromFile))
	ring, ending := testRing(), []Role{f.shop()}
	ring.Roles["shop"] = roles.Actual{Login: true}
	if plan := diff(ring, ending); len(plan.Statements)+len(plan.Problems) > 0 {
		t.Errorf("%+v", plan)
	}
	f.check(f.service.advance(t.Context(), prod, ending, settlement{actual: ring}, nil))
	f.want(Ended)
}

func TestDriftIsAnnouncedOnceAndNotUndone(t *testing.T) {
	t.Parallel()
	f, ring := newFixture(t), testRing("shop")
	f.bring(FromFile, Active)
	survey := func() {
		f.check(f.service.report(t.Context(), prod, systemActor, findDrift(ring, []Role{f.shop()})))
		f.want(Active)
	}
	before := len(f.Events(t))
	ring.Permissions["shop"] = map[string][]string{"data/shop": {"MODIFY"}}
	survey()
	survey()
	const want = "role-drift warning, access-revived error"
	if added := f.Events(t)[before:]; len(added) != 1 || added[0].Type != "database-role.drift" || f.conditions() != want {
		t.Errorf("events %+v, conditions %q", added, f.conditions())
	}
	delete(ring.Permissions, "shop")
	if survey(); f.conditions() != "" {
		t.Errorf("after the repair: %q", f.conditions())
	}
}

func TestCSMKeepsTheLoginThatItNeedsToEndAccess(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ source, phase, rename, disconnect string }{
		{FromBundle, Pending, "database-in-use", "database-in-use"},
		{FromBundle, Active, "database-in-use", "database-in-use"},
		{FromBundle, Ended, "", ""},
		{FromFile, Active, "database-in-use", ""},
		{FromFile, Ending, "database-in-use", ""},
	} {
		t.Run(c.phase+" role of "+c.source, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.bring(c.source, c.phase)
			f.Must(t, connect("csm"))
			f.Expect(t, c.rename, connect("other"))
			f.Expect(t, c.disconnect, &clusterv1.DisconnectDatabase{Cluster: prod})
			if c.disconnect == "" {
				f.Expect(t, NotConnected, declare(FromFile))
			}
		})
	}
}

func TestOnlyEndedRolesAreForgotten(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		phase string
		after time.Duration
		kept  int
	}{{Ended, 89 * day, 1}, {Ended, 91 * day, 0}, {dropped, 91 * day, 1}, {Active, 91 * day, 1}} {
		f := newFixture(t)
		f.bring(FromFile, c.phase)
		f.Clock.Advance(c.after)
		f.Must(t, &clusterv1.ReportDatabase{Cluster: prod})
		if all, err := f.service.Roles(t.Context(), prod); err != nil || len(all) != c.kept {
			t.Errorf("%+v: %d roles, %v", c, len(all), err)
		}
	}
}

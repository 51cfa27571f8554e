package jobs

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// rights lets everyone do everything, except one subject.
type rights struct{ denied atomic.Value }

func (r *rights) Reach(_ context.Context, p *rest.Principal, _ string) (rest.Reach, error) {
	if r.denied.Load() == p.Subject {
		return nil, nil
	}
	return rest.Reach{rest.SystemScope}, nil
}

func (r *rights) Refusal(_ context.Context, p *rest.Principal, permission, _ string) error {
	return fault.New(fault.Refused, "not-allowed", "%s lacks %s", p.Subject, permission)
}

type fixture struct {
	*testing.T
	log    *statetest.Log
	rights rights
	api    *rest.API
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{T: t, log: statetest.New(t, Module())}
	f.api = &rest.API{Authorizer: &f.rights}
	return f
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) controller(name string, run func(context.Context, *Run) (any, error)) *Jobs {
	j := New(Options{Controller: name, Store: f.log.Store, Log: f.log, Clock: f.log.Clock, Logger: slog.New(slog.DiscardHandler)})
	j.Register(Kind{Name: "count", Permission: "thing:count", Run: run})
	j.UseAPI(f.api)
	f.Cleanup(func() { f.must(j.Work(f.Context())) })
	return j
}

func (f *fixture) as(user string) context.Context {
	return f.api.OnBehalfOf(f.Context(), &rest.Principal{Actor: user, Subject: user}, "", "")
}

func (f *fixture) start(j *Jobs, immediate bool) Job {
	f.Helper()
	job, _, err := j.Start(f.as("ada"), Request{Kind: "count", Tenant: "acme", Target: "tenants/acme", Immediate: immediate})
	f.must(err)
	return job
}

// finished waits until a job has ended in the given state and has left its controller.
func (f *fixture) finished(j *Jobs, name string, want State) Job {
	f.Helper()
	job, err := j.Wait(f.Context(), name)
	if err != nil || job.State != want {
		f.Fatalf("want a job in state %s, got %+v, %v", want, job, err)
	}
	j.work.Wait()
	return job
}

// halfway saves a checkpoint and blocks in its first attempt. A later attempt returns the checkpoint.
func halfway(saved chan<- *Run) func(context.Context, *Run) (any, error) {
	return func(ctx context.Context, run *Run) (any, error) {
		var at int
		if err := run.Resume(&at); err != nil || at > 0 {
			return fmt.Sprintf("%s from %d", rest.Actor(ctx), at), err
		}
		run.Report(5, 10, "counting")
		if err := run.Save(ctx, 5); err != nil {
			return nil, err
		}
		saved <- run
		<-ctx.Done()
		return nil, ctx.Err()
	}
}

func TestAnotherControllerResumesFromTheCheckpointAndTheFirstIsFenced(t *testing.T) {
	f, saved := newFixture(t), make(chan *Run)
	first, second := f.controller("csm1", halfway(saved)), f.controller("csm2", halfway(saved))
	name := f.start(first, true).Name
	stale := <-saved

	f.must(second.Claim(t.Context()))
	if job, _ := second.Get(t.Context(), name); job.Controller != "csm1" || job.Progress != (Progress{5, 10, "counting"}) {
		t.Fatalf("while the lease lasts: %+v", job)
	}
	f.log.Lose(fault.New(fault.Unavailable, "cut-off", "no quorum"))
	f.log.Clock.Advance(leaseDuration + time.Second)
	first.work.Wait() // it stops by itself, without hearing from anyone
	f.log.Lose(nil)

	f.must(second.Claim(t.Context()))
	if err := stale.Save(t.Context(), 9); !fault.HasReason(err, leaseLost) {
		t.Errorf("a checkpoint from the previous holder: %v", err)
	}
	job := f.finished(second, name, Succeeded)
	if string(job.Result) != `"ada from 5"` || job.Controller != "csm2" || job.Attempts != 2 || job.Progress.Done != 10 {
		t.Errorf("%+v, result %s", job, job.Result)
	}
}

func TestRenewalsKeepTheLease(t *testing.T) {
	f, saved := newFixture(t), make(chan *Run)
	first, second := f.controller("csm1", halfway(saved)), f.controller("csm2", nil)
	name := f.start(first, true).Name
	run := <-saved
	for range 6 {
		next := f.log.Store.Applied() + 1
		f.log.Clock.Advance(renewAfter)
		f.must(f.log.Store.WaitApplied(t.Context(), next))
		for age, _ := run.leaseStatus(); age > 0; age, _ = run.leaseStatus() {
			f.must(second.Claim(t.Context()))
		}
	}
	f.must(second.Claim(t.Context()))
	if job, _ := second.Get(t.Context(), name); job.State != Running || job.Attempts != 1 {
		t.Errorf("%+v", job)
	}
}

func TestACancelledJobIsRetriedFromItsCheckpointWithTheRightsOfTheRetry(t *testing.T) {
	f, saved := newFixture(t), make(chan *Run)
	j := f.controller("csm1", halfway(saved))
	name := f.start(j, true).Name
	<-saved
	if _, err := j.Retry(f.as("bob"), name); !fault.HasReason(err, "job-not-failed") {
		t.Errorf("retry of a running job: %v", err)
	}
	f.rights.denied.Store("eve")
	if _, err := j.Cancel(f.as("eve"), name); !fault.Is(err, fault.Refused) {
		t.Errorf("cancel without the kind's permission: %v", err)
	}
	_, err := j.Cancel(f.as("bob"), name)
	f.must(err)
	f.finished(j, name, Cancelled)

	_, err = j.Retry(f.as("bob"), name)
	f.must(err)
	f.must(j.Claim(t.Context()))
	if job := f.finished(j, name, Succeeded); string(job.Result) != `"bob from 5"` {
		t.Errorf("result %s", job.Result)
	}
	if _, err := j.Cancel(f.as("bob"), name); !fault.HasReason(err, "job-finished") {
		t.Errorf("cancel of a finished job: %v", err)
	}
}

func TestAJobStopsWhenItsPrincipalLosesThePermission(t *testing.T) {
	f, saved := newFixture(t), make(chan *Run)
	j := f.controller("csm1", halfway(saved))
	running, queued := f.start(j, true), f.start(j, false)
	<-saved
	f.rights.denied.Store("ada")
	f.log.Clock.Advance(tick)
	f.must(j.Claim(t.Context()))
	for _, name := range []string{running.Name, queued.Name} {
		if job := f.finished(j, name, Failed); job.Fault.Reason != "not-allowed" {
			t.Errorf("%s failed with %v", name, job.Fault)
		}
	}
}

func TestAStoppingControllerHandsItsJobBack(t *testing.T) {
	f, saved := newFixture(t), make(chan *Run)
	first, second := f.controller("csm1", halfway(saved)), f.controller("csm2", halfway(saved))
	name := f.start(first, true).Name
	<-saved
	stopped, stop := context.WithCancel(t.Context())
	stop()
	f.must(first.Work(stopped))
	f.must(second.Claim(t.Context())) // without waiting for the lease
	f.finished(second, name, Succeeded)
}

func TestAJobThatKeepsLosingItsControllerFails(t *testing.T) {
	f := newFixture(t)
	j := f.controller("csm1", nil)
	name := f.start(j, false).Name
	for range maxInterruptions + 2 {
		_, err := f.log.Propose(t.Context(), state.Proposal{Command: &clusterv1.ClaimJob{Job: name, Controller: "x"}, Actor: system})
		f.must(err)
		f.log.Clock.Advance(time.Minute)
	}
	if job := f.finished(j, name, Failed); job.Fault.Reason != "job-interrupted" {
		t.Error(job.Fault)
	}
}

func TestDoReturnsTheResultOrTheFault(t *testing.T) {
	f := newFixture(t)
	j := f.controller("csm1", func(_ context.Context, run *Run) (any, error) {
		var n int
		err := run.Params(&n)
		if n < 0 {
			err = fault.New(fault.Invalid, "negative", "too small").Do("add one")
		}
		return 42 / n, err
	})
	do := func(n int) (got int, err error) {
		err = j.Do(f.as("ada"), Request{Kind: "count", Params: n}, &got)
		return got, err
	}
	if got, err := do(2); got != 21 || err != nil {
		t.Errorf("got %d, %v", got, err)
	}
	var invalid *fault.Error
	if _, err := do(-1); !errors.As(err, &invalid) || invalid.Code != fault.Invalid || invalid.Remedy != "add one" {
		t.Errorf("a fault came back as %v", err)
	}
	if _, err := do(0); err == nil || fault.From(err).Code != fault.Internal {
		t.Errorf("a panic came back as %v", err)
	}
}

func TestTheTableOfJobsIsBounded(t *testing.T) {
	f := newFixture(t)
	j := f.controller("csm1", nil)
	count := func() int {
		all, err := j.List(t.Context(), "-")
		f.must(err)
		return len(all)
	}
	for range maxFinished + 5 {
		_, err := j.Cancel(f.as("ada"), f.start(j, false).Name)
		f.must(err)
	}
	if n := count(); n != maxFinished {
		t.Errorf("%d finished jobs", n)
	}
	for range maxUnfinished {
		f.start(j, false)
	}
	if _, _, err := j.Start(f.as("ada"), Request{Kind: "count", Tenant: "acme"}); !fault.HasReason(err, "too-many-jobs") {
		t.Errorf("one job too many: %v", err)
	}
	f.log.Clock.Advance(keepFinished + time.Minute)
	f.must(j.Sweep(t.Context()))
	if left, _ := j.Unfinished(t.Context()); len(left) != 0 || count() != maxUnfinished {
		t.Errorf("after a week: %d jobs, %d of them unfinished", count(), len(left))
	}
	f.log.Clock.Advance(keepFinished + time.Minute)
	f.must(j.Sweep(t.Context()))
	if n := count(); n != 0 {
		t.Errorf("after two weeks: %d jobs", n)
	}
}

func TestAnExclusiveJobRunsOnceAndARestoreFailsIt(t *testing.T) {
	f := newFixture(t)
	j := f.controller("csm1", nil)
	r := Request{Kind: "count", Target: "system/things", Exclusive: true, Actor: system}
	first, _, err := j.Start(t.Context(), r)
	f.must(err)
	if _, _, err := j.Start(t.Context(), r); !fault.HasReason(err, "job-running") {
		t.Errorf("a second job: %v", err)
	}
	f.must(FailUnfinished(t.Context(), f.log.Store, f.log, "restore"))
	f.finished(j, first.Name, Failed)
	_, _, err = j.Start(t.Context(), r)
	f.must(err)
	if _, err := j.Retry(f.as("ada"), first.Name); !fault.HasReason(err, "job-running") {
		t.Errorf("a retry beside a second job: %v", err)
	}
}

func TestAPrincipalInThousandsOfGroupsFitsIntoACommand(t *testing.T) {
	who := &rest.Principal{Actor: "a", Subject: "user:ad/ada", Limit: &rest.Limit{Scopes: []string{"tenants/acme"}}}
	for i := range 2000 {
		who.Groups = append(who.Groups, fmt.Sprintf("group:ad/cn=team %x,ou=groups,dc=example,dc=com", i*2654435761))
	}
	b, err := EncodePrincipal(who)
	if err != nil {
		t.Fatal(err)
	}
	got, err := DecodePrincipal(b)
	if err != nil || !slices.Equal(got.Groups, who.Groups) || !slices.Equal(got.Limit.Scopes, who.Limit.Scopes) {
		t.Errorf("decoded %d groups, %v", len(got.Groups), err)
	}
}

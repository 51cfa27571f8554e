package feature

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jonboulle/clockwork"
)

// looping is a controller whose one loop does what the test says.
type looping struct {
	Quorum
	t     *testing.T
	env   Env
	clock *clockwork.FakeClock
	stop  context.CancelFunc

	work    atomic.Value // of func(context.Context) error
	runs    atomic.Int32
	follows atomic.Bool
}

func panicking(context.Context) error { panic("a defect") }

func startPanickingLoop(t *testing.T, l Loop) *looping {
	x := &looping{t: t, clock: clockwork.NewFakeClock()}
	x.env = Env{Controller: "csm1", Quorum: x, Panicked: &Panicked{}, Clock: x.clock, Logger: slog.New(slog.DiscardHandler)}
	x.work.Store(panicking)

	l.Name = "renew"
	l.Run = func(ctx context.Context) error {
		x.runs.Add(1)
		return x.work.Load().(func(context.Context) error)(ctx)
	}

	ctx, stop := context.WithCancel(t.Context())
	x.stop = stop
	go func() {
		if err := l.Repeat(ctx, x.env); err != nil {
			t.Errorf("the loop ended with %v, want no error", err)
		}
	}()
	synctest.Wait()
	return x
}

func (x *looping) WhileLeader(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	if x.follows.Load() {
		cancel()
	}
	return ctx, cancel
}

func (x *looping) pass(d time.Duration) {
	x.clock.Advance(d)
	synctest.Wait()
}

func (x *looping) expect(when string, wantRuns int32, wantReported bool) {
	x.t.Helper()

	if got := x.runs.Load(); got != wantRuns {
		x.t.Errorf("%s: got %d runs, want %d", when, got, wantRuns)
	}

	found, err := x.env.PanicConditions(x.t.Context())
	if err != nil {
		x.t.Fatalf("%s: read the conditions: %v", when, err)
	}
	reported := len(found) == 1 && strings.Contains(found[0].Message, "renew")
	if reported != wantReported {
		x.t.Errorf("%s: got the conditions %v, want one for the loop: %t", when, found, wantReported)
	}
}

func TestALoopThatPanicsGoesOnAndIsReportedUntilItSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := startPanickingLoop(t, Loop{Every: time.Hour})
		x.pass(time.Hour)
		x.expect("after the panic", 1, true)

		x.pass(time.Hour / 2)
		x.expect("between two runs", 1, true)

		x.work.Store(func(context.Context) error { return errors.New("no quorum") })
		x.pass(time.Hour / 2)
		x.expect("after an error", 2, true)

		x.work.Store(func(context.Context) error { return nil })
		x.pass(time.Hour)
		x.expect("after a success", 3, false)
	})
}

func TestALoopWithoutAnIntervalStartsAgainAfterAPanic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := startPanickingLoop(t, Loop{})
		x.expect("after the panic", 1, true)

		x.work.Store(func(ctx context.Context) error {
			<-ctx.Done()
			return nil
		})
		x.pass(restartPause)
		x.expect("after the restart", 2, true)

		x.pass(steadyAfter)
		x.expect("after a steady run", 2, false)
	})
}

func TestAPanicIsNotReportedOnceTheWorkHasLeftTheController(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := startPanickingLoop(t, Loop{Leader: true, Every: time.Second})
		x.pass(time.Second)
		x.expect("as the leader", 1, true)

		x.follows.Store(true)
		x.pass(time.Second)
		x.expect("as a follower", 1, false)

		x.follows.Store(false)
		x.pass(time.Second)
		x.expect("as the leader again", 2, true)

		x.stop()
		x.expect("after the loop's end", 2, false)
	})
}

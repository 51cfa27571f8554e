package feature

import (
	"context"
	"time"
)

// RestoreMode says whether a loop runs on a restored state, which may be older than the nodes.
type RestoreMode int

const (
	// Held loops wait for `csm backup resume`, because they could harm a node or lose data. They need Every or Rest.
	Held RestoreMode = iota + 1
	// Live loops run at once. A rehearsal omits them, because they have effects outside the controller.
	Live
	// Local loops run at once, and also in a rehearsal.
	Local
)

// Loop is a recurring background task.
type Loop struct {
	// Name identifies the loop in error logs and conditions.
	Name string
	// AfterRestore is required. A loop without it is held.
	AfterRestore RestoreMode
	// Prunes is for work that goes by the age of something and cannot be undone. It is skipped while state.Store.MayPrune is false.
	Prunes bool
	// Leader restricts a loop with Every or Rest to the leader. A run is cancelled when leadership is lost.
	Leader bool
	// ByTenant is for a leader's loop that needs the keys of tenants. The part of a tenant that is bound to regions then
	// runs on a controller there. Run must skip what tenantscope.Covers denies.
	ByTenant bool
	// Every is the longest pause between two runs, Rest the shortest. A loop with neither runs once, until its context
	// ends, and its error stops the controller. After a panic it starts again.
	Every, Rest time.Duration
	// Sparing is for work that grows with the fleet. After each run, the loop also pauses for four times the run's
	// duration, up to 5 s.
	Sparing bool
	// Wake names resources in the state. A change to any of them ends the pause.
	Wake []string
	// Run does the work once. An error is logged, and the work is tried again after the pause.
	// So is a panic, which is also a health condition until the work succeeds.
	Run func(ctx context.Context) error
}

// Repeat runs the loop until ctx ends.
func (l Loop) Repeat(ctx context.Context, env Env) error {
	if l.Every == 0 && l.Rest == 0 {
		return l.runUntilDone(ctx, env)
	}
	var wake <-chan struct{}
	if len(l.Wake) > 0 {
		w := env.Store.Watch(l.Wake...)
		defer w.Close()
		wake = w.C()
	}
	var rested time.Time
	for env.pause(ctx, wake, l.Every) && env.pause(ctx, nil, max(l.Rest, env.Clock.Until(rested))) {
		began := env.Clock.Now()
		_ = env.Attempt(ctx, l.Name, func() error { return l.runOnce(ctx, env) }) // the error or panic is logged
		if l.Sparing {
			rested = env.Clock.Now().Add(min(4*env.Clock.Since(began), 5*time.Second))
		}
	}
	return nil
}

// restartPause is the pause after a panic of a loop that has no interval.
const restartPause = 5 * time.Second

func (l Loop) runUntilDone(ctx context.Context, env Env) error {
	for {
		panicked, err := env.attempt(ctx, l.Name, func() error { return l.Run(ctx) })
		if !panicked {
			return err
		}
		if !env.pause(ctx, nil, restartPause) {
			return nil
		}
	}
}

// runOnce returns nil if the work is another controller's.
func (l Loop) runOnce(ctx context.Context, env Env) error {
	if l.Leader {
		while := env.Quorum.WhileLeader
		if l.ByTenant && env.WhileAssigned != nil {
			while = env.WhileAssigned
		}
		var cancel context.CancelFunc
		ctx, cancel = while(ctx)
		defer cancel()
	}
	if ctx.Err() != nil || l.Prunes && !env.Store.MayPrune() {
		return nil
	}

	err := l.Run(ctx)
	if err != nil && ctx.Err() == nil {
		env.Logger.Warn("background work failed; trying again", "work", l.Name, "error", err)
	}
	return err
}

// pause blocks until wake is signalled, d has passed or ctx is done. It returns false if ctx is done.
func (e Env) pause(ctx context.Context, wake <-chan struct{}, d time.Duration) bool {
	t := e.Clock.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-wake:
	case <-t.Chan():
	}
	return true
}

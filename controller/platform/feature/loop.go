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
	// Name identifies the loop in error logs.
	Name string
	// AfterRestore is required. A loop without it is held.
	AfterRestore RestoreMode
	// Leader restricts a loop with Every or Rest to the leader. A run is cancelled when leadership is lost.
	Leader bool
	// ByTenant is for a leader's loop that needs the keys of tenants. The part of a tenant that is bound to regions then
	// runs on a controller there. Run must skip what duty.Covers denies.
	ByTenant bool
	// Every is the longest pause between two runs, Rest the shortest. A loop with neither runs once, until its context
	// ends, and its error stops the controller.
	Every, Rest time.Duration
	// Sparing is for work that grows with the fleet. After each run, the loop also pauses for four times the run's
	// duration, up to 5 s.
	Sparing bool
	// Wake names resources in the state. A change to any of them ends the pause.
	Wake []string
	// Run does the work once. An error is logged, and the work is tried again after the pause.
	Run func(ctx context.Context) error
}

// Repeat runs the loop until ctx ends.
func (l Loop) Repeat(ctx context.Context, env Env) error {
	if l.Every == 0 && l.Rest == 0 {
		return l.Run(ctx)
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
		l.runOnce(ctx, env)
		if l.Sparing {
			rested = env.Clock.Now().Add(min(4*env.Clock.Since(began), 5*time.Second))
		}
	}
	return nil
}

func (l Loop) runOnce(ctx context.Context, env Env) {
	if l.Leader {
		while := env.Quorum.WhileLeader
		if l.ByTenant && env.WhileOnDuty != nil {
			while = env.WhileOnDuty
		}
		var cancel context.CancelFunc
		ctx, cancel = while(ctx)
		defer cancel()
	}
	if ctx.Err() != nil {
		return
	}
	if err := l.Run(ctx); err != nil && ctx.Err() == nil {
		env.Logger.Warn("background work failed; trying again", "work", l.Name, "error", err)
	}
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

package panics

import (
	"context"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
)

// ErrGroup is like errgroup.Group, but Wait repeats the first panic of its goroutines in the caller's goroutine.
type ErrGroup struct {
	group *errgroup.Group
	own   errgroup.Group
	first atomic.Pointer[captured]
}

// WithContext is like errgroup.WithContext. A panic also ends the context.
func WithContext(ctx context.Context) (*ErrGroup, context.Context) {
	group, ctx := errgroup.WithContext(ctx)
	return &ErrGroup{group: group}, ctx
}

func (g *ErrGroup) inner() *errgroup.Group {
	if g.group != nil {
		return g.group
	}
	return &g.own
}

// SetLimit makes Go wait while n goroutines run.
func (g *ErrGroup) SetLimit(n int) { g.inner().SetLimit(n) }

// Go calls do in a new goroutine.
func (g *ErrGroup) Go(do func() error) {
	g.inner().Go(func() (err error) {
		defer func() {
			if value := recover(); value != nil {
				g.first.CompareAndSwap(nil, capture(value))
				err = context.Canceled // Wait never returns it
			}
		}()
		return do()
	})
}

// Wait waits for all goroutines, and returns the first error.
func (g *ErrGroup) Wait() error {
	err := g.inner().Wait()
	if p := g.first.Load(); p != nil {
		panic(p)
	}
	return err
}

// WaitGroup is like ErrGroup for work that returns no error.
type WaitGroup struct{ group ErrGroup }

// Go calls do in a new goroutine.
func (g *WaitGroup) Go(do func()) {
	g.group.Go(func() error {
		do()
		return nil
	})
}

// Wait waits for all goroutines.
func (g *WaitGroup) Wait() {
	_ = g.group.Wait() // the goroutines return no error
}

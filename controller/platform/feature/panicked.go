package feature

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// steadyAfter is how long a run must last to count as a success. Some work never returns.
const steadyAfter = 10 * time.Minute

var workPanicked = health.Define(health.Kind{Type: "work-panicked", Scope: health.Controller, Severity: health.Error,
	Check: health.CheckControllers, Doc: "Background work of a controller ended with an internal error, and has not succeeded since."})

// Panicked lists the background work that has panicked and has not succeeded since. A nil list records nothing.
type Panicked struct {
	byName sync.Map // of panickedWork
}

type panickedWork struct {
	// wanted ends when this controller no longer has to do the work.
	wanted context.Context
	// runningSince is zero between two runs.
	runningSince time.Time
}

// Attempt runs background work once, and returns its panic as an error. PanicConditions then reports the work until
// an attempt succeeds or wanted ends. Attempts with the same name must not overlap.
func (e Env) Attempt(wanted context.Context, name string, do func() error) error {
	_, err := e.attempt(wanted, name, do)
	return err
}

func (e Env) attempt(wanted context.Context, name string, do func() error) (panicked bool, err error) {
	failedBefore := e.Panicked.has(name)
	if failedBefore {
		e.Panicked.set(name, panickedWork{wanted: wanted, runningSince: e.Clock.Now()})
	}

	panicked = true
	err = panics.Catch(e.Logger, name, func() error {
		err := do()
		panicked = false
		return err
	})

	switch {
	case failedBefore && err == nil:
		e.Panicked.Forget(name)
	case failedBefore, panicked:
		e.Panicked.set(name, panickedWork{wanted: wanted})
	}
	return panicked, err
}

// Forget removes work that will not run again.
func (p *Panicked) Forget(name string) {
	if p != nil {
		p.byName.Delete(name)
	}
}

func (p *Panicked) has(name string) bool {
	if p == nil {
		return false
	}

	_, found := p.byName.Load(name)
	return found
}

func (p *Panicked) set(name string, work panickedWork) {
	if p != nil {
		p.byName.Store(name, work)
	}
}

// PanicConditions is the health.Source for e.Panicked.
func (e Env) PanicConditions(context.Context) ([]health.Condition, error) {
	var names []string
	for name, value := range e.Panicked.byName.Range {
		work := value.(panickedWork)
		isSteady := !work.runningSince.IsZero() && e.Clock.Since(work.runningSince) >= steadyAfter
		if work.wanted.Err() == nil && !isSteady {
			names = append(names, name.(string))
		}
	}
	if len(names) == 0 {
		return nil, nil
	}

	slices.Sort(names)
	c := workPanicked.On(resource.Controller(e.Controller), "background work on %s fails with an internal error: %s",
		e.Controller, strings.Join(names, "; "))
	return []health.Condition{c.Do("report the panic in that controller's log; the controller keeps retrying the work")}, nil
}

// Package health defines conditions: the one judgement of what is wrong, shared by csm, alerts and the web interface.
//
// Each feature declares its kinds of problems with Define, and judges its own resources. No view decides by the text of
// a message. Conditions are computed on demand and are not stored. Package ops/system/doctor
// ranks them for people, and ops/notify/alert turns their changes into events.
package health

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/panics"
)

// Observation holds every condition of the system at one time.
type Observation struct {
	// Nodes holds the conditions of nodes, and Conditions all others.
	Conditions, Nodes []Condition
	// Planned holds those that a run explains. They raise no alert, and do not resolve one from before the run.
	Planned []Condition
	// Unanswered names the controllers whose own conditions are unknown.
	Unanswered []string
}

// Source returns the current conditions of one feature. Type and Resource together identify a condition over time, so
// they must not contain counts or times.
type Source func(ctx context.Context) ([]Condition, error)

// Sources holds the sources of all features. It is complete before the controller serves requests.
type Sources struct {
	// Logger gets the stack of a source that panics.
	Logger *slog.Logger

	local, slow []Source
}

// Add adds the sources of one feature. Either may be nil. See feature.Feature for their difference.
func (s *Sources) Add(conditions, diagnose Source) {
	if conditions != nil {
		s.local = append(s.local, conditions)
	}
	if diagnose != nil {
		s.slow = append(s.slow, diagnose)
	}
}

// Conditions returns the conditions that the status shows.
func (s *Sources) Conditions(ctx context.Context) []Condition { return s.collect(ctx, s.local) }

type forPeerKey struct{}

// ConditionsForPeer is like Conditions, but skips each source that is SameEverywhere.
func (s *Sources) ConditionsForPeer(ctx context.Context) []Condition {
	return s.Conditions(context.WithValue(ctx, forPeerKey{}, true))
}

// SameEverywhere marks a costly source that another controller need not ask for, because its own copy of the state gives the same result.
func SameEverywhere(source Source) Source {
	return func(ctx context.Context) ([]Condition, error) {
		if ctx.Value(forPeerKey{}) != nil {
			return nil, nil
		}
		return source(ctx)
	}
}

// diagnoseTimeout limits the checks that ask other controllers.
const diagnoseTimeout = 10 * time.Second

// Diagnose is like Conditions for the slower checks, which only the doctor and alerts use.
func (s *Sources) Diagnose(ctx context.Context) []Condition {
	ctx, cancel := context.WithTimeout(ctx, diagnoseTimeout)
	defer cancel()
	return s.collect(ctx, s.slow)
}

// CheckFailed is the type of the condition that stands in for those of a source that failed.
const CheckFailed = "check-failed"

var checkFailed = Define(Kind{Type: CheckFailed, Scope: System, Severity: Warning, Check: CheckControllers,
	Doc: "A health check failed, so other problems may be missing."})

// Failure returns the condition CheckFailed.
func Failure(err error) Condition {
	return checkFailed.On("system", "a health check failed, so problems may be missing: %v", err).
		Do("try again; if this lasts, read the controller's log")
}

// collect asks all sources at once, and keeps their order in the result.
func (s *Sources) collect(ctx context.Context, sources []Source) []Condition {
	found := make([][]Condition, len(sources))
	var wg sync.WaitGroup
	for i, source := range sources {
		wg.Go(func() {
			err := panics.Catch(s.Logger, "health check", func() (err error) {
				found[i], err = source(ctx)
				return err
			})
			if err != nil {
				found[i] = append(found[i], Failure(err))
			}
		})
	}
	wg.Wait()
	return slices.Concat(found...)
}

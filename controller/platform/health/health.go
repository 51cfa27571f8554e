// Package health defines conditions: the one judgement of what is wrong, shared by csm, alerts and the web interface.
//
// Each feature judges its own resources. Conditions are computed on demand and are not stored. Package ops/system/doctor
// ranks them for people, and ops/notify/alert turns their changes into events.
package health

import (
	"context"
	"slices"
	"sync"
	"time"
)

// The severities of a condition. Info needs no action.
const (
	Error   = "error"
	Warning = "warning"
	Info    = "info"
)

// Condition is a current fact about a resource that an operator should know.
type Condition struct {
	// Type is a stable kebab-case word.
	Type     string `json:"type" doc:"agent-away, agent-suspended, held, not-managed, store-failed, store-contested, store-rolled-back, leaf-expires, leaf-revoked, expires-frozen, removal-proposed, copied-state, the code of an obstacle, or the code of a finding"`
	Severity string `json:"severity" enum:"error,warning,info"`
	// Resource is the name of the affected resource.
	Resource string    `json:"resource"`
	Message  string    `json:"message"`
	Remedy   string    `json:"remedy,omitempty"`
	Since    time.Time `json:"since,omitzero"`
	// Affected is how many things the message counts, if it counts any. An alert is sent again when it grows.
	Affected int `json:"-"`
}

// Observation holds every condition of the system at one time.
type Observation struct {
	// Nodes holds the conditions of nodes, and Conditions all others.
	Conditions, Nodes []Condition
	// Unanswered names the controllers whose own conditions are unknown.
	Unanswered []string
}

// Source returns the current conditions of one feature. Type and Resource together identify a condition over time, so
// they must not contain counts or times.
type Source func(ctx context.Context) ([]Condition, error)

// Sources holds the sources of all features. It is complete before the controller serves requests.
type Sources struct{ local, slow []Source }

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
func (s *Sources) Conditions(ctx context.Context) []Condition { return collect(ctx, s.local) }

// diagnoseTimeout limits the checks that ask other controllers.
const diagnoseTimeout = 10 * time.Second

// Diagnose is like Conditions for the slower checks, which only the doctor and alerts use.
func (s *Sources) Diagnose(ctx context.Context) []Condition {
	ctx, cancel := context.WithTimeout(ctx, diagnoseTimeout)
	defer cancel()
	return collect(ctx, s.slow)
}

// CheckFailed is the type of the condition that stands in for those of a source that failed.
const CheckFailed = "check-failed"

// Failure returns the condition CheckFailed.
func Failure(err error) Condition {
	return Condition{Type: CheckFailed, Severity: Warning, Resource: "system",
		Message: "a health check failed, so problems may be missing: " + err.Error(),
		Remedy:  "try again; if this lasts, read the controller's log"}
}

// collect asks all sources at once, and keeps their order in the result.
func collect(ctx context.Context, sources []Source) []Condition {
	found := make([][]Condition, len(sources))
	var wg sync.WaitGroup
	for i, source := range sources {
		wg.Go(func() {
			var err error
			if found[i], err = source(ctx); err != nil {
				found[i] = append(found[i], Failure(err))
			}
		})
	}
	wg.Wait()
	return slices.Concat(found...)
}

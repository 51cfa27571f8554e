package rolloutapi

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// plans declares the operations that need a confirmation. Pause needs none, and the body of start carries the hash of
// rollouts:plan.
func (s *api) plans() {
	versioned := rest.Versioned(func(ctx context.Context, name string) (string, error) {
		r, err := s.Rollouts.Get(ctx, name)
		return fmt.Sprint(r.State, r.StateTime.UnixMilli()), err // not the revision: each step of a node changes that
	})
	for operation, effects := range map[string][]string{
		"resumeRollout": {"further nodes start as planned", "nodes that failed are retried"},
		"abortRollout":  {"nodes that have not started are left unchanged", "nodes that have changed keep their new certificate"},
		"rollbackRollout": {"nodes that have not started are left unchanged",
			"nodes that have changed get a new key and a certificate of the previous CA, in reverse order",
			"previous keys are not reused"},
	} {
		s.Dangerous(rest.Danger{Effects: effects, Describe: versioned}, operation)
	}
}

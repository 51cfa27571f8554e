package systemcaapi

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// plans declares the operations that need a confirmation. The bodies of start and retire carry the hashes of their own plans.
func (s *api) plans() {
	versioned := rest.Versioned(func(ctx context.Context, name string) (string, error) {
		r, err := s.SystemCA.Get(ctx, name)
		return fmt.Sprint(r.Phase, r.PhaseTime.UnixMilli()), err // not the revision: each step changes that
	})
	s.Dangerous(rest.Danger{Describe: versioned, Effects: []string{"controllers and agents continue when their checks pass"}},
		"resumeSystemRotation")
	s.Dangerous(rest.Danger{Describe: versioned, Effects: []string{
		"controllers, then agents, get identities of the previous root again",
		"when all are verified, the new root is no longer trusted"}}, "rollbackSystemRotation")
}

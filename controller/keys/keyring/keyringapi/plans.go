package keyringapi

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// registerPlans leaves the plan of shredTenant to package tenantapi, which knows the tenant's CAs.
func (s *api) registerPlans() {
	s.Dangerous(rest.Danger{Effects: []string{"the current recovery share opens only backups that were made until now"}},
		"replaceRecoveryKey")
	s.Dangerous(rest.Danger{Effects: []string{"you receive the secret that opens every backup, and every key in it"}}, "downloadRecoveryKey")
	s.Dangerous(rest.Danger{Describe: func(ctx context.Context, _ *rest.Call, p *plan.Plan) error {
		old, _, err := s.Keyring.NamedCustodians(ctx)
		if old.Set != "" {
			p.Add("the shares of the set %.8s no longer open any controller", old.Set)
		}
		return err
	}}, "replaceCustodians")
}

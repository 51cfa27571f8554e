package trustruleapi

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/access/accessapi"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// plans treats a changed rule as a grant too, because other pipelines then hold its roles.
func (s *api) plans() {
	s.Dangerous(rest.Danger{Verb: "add a rule to", Action: plan.GrantRole, Unconfirmed: true,
		Effects: []string{"pipelines whose ID token matches get the role"},
		Describe: func(ctx context.Context, c *rest.Call, p *plan.Plan) error {
			return accessapi.DescribeGrant(ctx, s.authorizer, c, p)
		}}, "createTrustRule")
	s.Dangerous(rest.Approvable(plan.GrantRole, "update", "pipelines whose ID token matches get the rule's roles"), "updateTrustRule")
}

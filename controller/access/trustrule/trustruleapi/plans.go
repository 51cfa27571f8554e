package trustruleapi

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/access/accessapi"
	"github.com/cassandra-security-manager/csm/controller/access/trustrule"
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
	s.Dangerous(rest.Danger{Verb: "update", Action: plan.GrantRole, Unconfirmed: true, Describe: s.describeUpdate,
		Effects: []string{"pipelines whose ID token matches get the rule's roles"}}, "updateTrustRule")
}

// describeUpdate binds the plan to the rule's roles, which the request does not name.
func (s *api) describeUpdate(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	rule, err := s.view(ctx, trustrule.Rule{Name: c.Name})
	if err != nil {
		return err
	}
	for _, r := range rule.Roles {
		p.Add("the rule has the role %s on %s", r.Role, r.Scope)
	}
	p.Version = fmt.Sprint(rule.Roles)
	return rest.DescribeBody(ctx, c, p)
}

package accessapi

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (s *api) grantPlans() {
	s.Dangerous(rest.Danger{Verb: "grant a role in", Action: plan.GrantRole, Unconfirmed: true, Describe: s.describeGrant},
		"grantTenantRole", "grantClusterRole")
	s.Dangerous(rest.Approvable(plan.GrantRole, "update", "all holders of the role get exactly these permissions"), "updateTenantRole")
}

func (s *api) describeGrant(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	p.Name = scopeOf(ctx)
	return DescribeGrant(ctx, s.authorizer, c, p)
}

// DescribeGrant describes a request whose body names a role. It binds the plan to the permissions of a custom role,
// which could be deleted and created again with more.
func DescribeGrant(ctx context.Context, authorizer *access.Authorizer, c *rest.Call, p *plan.Plan) error {
	var b struct{ Role string }
	body, err := c.Body()
	if err := cmp.Or(err, json.Unmarshal(body, &b), rest.DescribeBody(ctx, c, p)); err != nil {
		return err
	}
	if b.Role == "" {
		p.Action = ""
		return nil
	}
	rights, err := authorizer.RightsOf(ctx, rest.PrincipalOf(ctx))
	if err != nil {
		return err
	}
	role, err := FindRole(rights.Policy, resource.Tenant(c.Tenant), b.Role)
	if err == nil && !rbac.IsBuiltIn(role.Name) {
		p.Version = fmt.Sprintf("%s has the permissions %v, and on own applications %v", role.Name, role.Permissions, role.OwnerPermissions)
		p.Add("%s", p.Version)
	}
	return err
}

package rulesapi

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/aymanbagabas/go-udiff"

	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// registerPlan declares the operation dangerous. Setting a template counts as a change of policy too, because both
// decide what a certificate may contain.
func (s *api) registerPlan(k rules.Kind, operation string) {
	describe := func(ctx context.Context, c *rest.Call, p *plan.Plan) error {
		p.Name = strings.TrimSuffix(c.Name, "/versions")
		old, err := s.Rules.Get(ctx, c.Tenant, k, resource.Last(p.Name), 0)
		if err != nil && !fault.Is(err, fault.NotFound) {
			return err
		}
		b := rest.BodyOf[SetBody](c)
		p.Version = fmt.Sprintf("%d %x", old.Version, sha256.Sum256([]byte(b.Text)))
		p.Add("version %d applies to all new certificates", old.Version+1)
		if b.Force {
			p.Add("it is set even if nodes can no longer renew")
		}
		diff := udiff.Unified(fmt.Sprint("version ", old.Version), fmt.Sprint("version ", old.Version+1), old.Text, b.Text)
		p.Effects = append(p.Effects, strings.FieldsFunc(diff, func(r rune) bool { return r == '\n' })...)
		return nil
	}
	s.Dangerous(rest.Danger{Verb: "set", Action: plan.ChangePolicy, Describe: describe}, operation)
}

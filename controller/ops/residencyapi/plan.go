package residencyapi

import (
	"context"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access/residency"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// change is what new regions mean for the controllers.
type change struct {
	before, after keyring.Binding
	// inside are the controllers in the new regions. Those in gain could not read the tenant before, and those in lose could.
	inside, gain, lose []string
}

func (s *api) changeOf(ctx context.Context, tenant string, regions []string) (change, error) {
	return state.Read(ctx, s.env.Store, func(ctx context.Context, q state.Querier) (c change, err error) {
		c.after.Regions = slices.Compact(slices.Sorted(slices.Values(regions)))
		if c.before.Regions, err = keyring.RegionsOf(ctx, q, tenant); err != nil {
			return c, err
		}
		controllers, err := keyring.Controllers(ctx, q)
		for _, x := range controllers {
			was, is := c.before.Allows(x.Region), c.after.Allows(x.Region)
			if is {
				c.inside = append(c.inside, x.Name)
			}
			if is && !was {
				c.gain = append(c.gain, x.Name)
			} else if was && !is {
				c.lose = append(c.lose, x.Name)
			}
		}
		return c, err
	})
}

func (s *api) describe(ctx context.Context, tenant string, regions []string, p *plan.Plan) error {
	c, err := s.changeOf(ctx, tenant, regions)
	if err != nil {
		return err
	}
	p.Version = strings.Join([]string{list(c.before.Regions), list(c.after.Regions), list(c.gain), list(c.lose)}, ";")
	if len(c.after.Regions) == 0 {
		p.Add("the tenant is not bound: every controller, also a future one, can read all its data")
	} else {
		p.Add("only controllers in %s can open the tenant's keys: %s", list(c.after.Regions), list(c.inside))
		p.Add("while none of them runs, the tenant gets no certificates, revocation lists or OCSP responses")
		p.Add("names of clusters, nodes and applications, and more, stay readable everywhere: see `csm tenant residency %s`", tenant)
	}
	if len(c.gain) > 0 {
		p.Add("the keys go to %s, which can then read the tenant's earlier data too; this cannot be taken back", list(c.gain))
	}
	if len(c.lose) == 0 {
		return nil
	}
	return s.env.Store.View(ctx, func(ctx context.Context, q state.Querier) error { return s.describeExposure(ctx, q, tenant, c.lose, p) })
}

// describeExposure says what the controllers that lose the keys could read, and what to replace.
func (s *api) describeExposure(ctx context.Context, q state.Querier, tenant string, lose []string, p *plan.Plan) error {
	p.Add("the keys are taken from %s, and a new data key replaces the known one; no data is deleted", list(lose))
	p.Add("all that the tenant has now was readable there, and stays so in their logs, snapshots and earlier backups")
	readable, err := ledger.CountReadable(ctx, q, tenant)
	if err != nil {
		return err
	}
	if readable > 0 {
		p.Add("application certificates that stay readable everywhere until they are archived: %d", readable)
	}
	exposed, err := residency.ExposedIssuers(ctx, q, tenant, s.env.Clock.Now())
	for _, i := range exposed {
		p.Add("the key of %s/%s was readable there; to replace it afterwards: %s", resource.Segment(i.Name, "authorities"),
			resource.Last(i.Name), i.Remedy)
	}
	p.Add("also replace its database passwords, SSH keys, ACME binding keys and channel secrets, if it has any")
	return err
}

func list(names []string) string { return strings.Join(names, ", ") }

package bundleapi

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// RevokeBundleBody says what to revoke.
type RevokeBundleBody struct {
	Version uint32 `json:"version,omitempty" doc:"default: all versions"`
}

func (s *api) revoke(ctx context.Context, in *struct {
	BundlePath
	rest.Created
	Body RevokeBundleBody
}) (*rest.One[Bundle], error) {
	b, err := s.latest(ctx, "bundle:revoke", in.name())
	if err == nil {
		err = rest.Effect(s.bundles.RevokeVersion(ctx, b.Name, in.Body.Version, "", rest.Actor(ctx)))
	}
	if err != nil {
		return nil, err
	}
	return s.one(ctx, b.Name)
}

func (s *api) describeRevoke(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	b, err := s.latest(ctx, "bundle:revoke", c.Name)
	if err != nil {
		return err
	}
	if b.Temporary() {
		p.Action = ""
	}
	number := rest.BodyOf[RevokeBundleBody](c).Version
	if number != 0 {
		if _, err := b.Version(number); err != nil {
			return err
		}
	}
	for _, v := range b.Live() {
		if number != 0 && number != v.Number {
			continue
		}
		p.Version += fmt.Sprintln(v.Role)
		if v.Unrevocable != "" {
			p.Add("the certificate of version %d is revoked, but its access may not end: %s", v.Number, v.Unrevocable)
		} else {
			p.Add("version %d stops working within seconds, also on open sessions", v.Number)
		}
	}
	if p.Version == "" {
		p.Add("nothing changes: it has already been ended")
	} else {
		p.Add("this cannot be undone")
	}
	return nil
}

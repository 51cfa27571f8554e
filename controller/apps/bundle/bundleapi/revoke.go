package bundleapi

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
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

	ending := slices.DeleteFunc(b.Live(), func(v bundle.Version) bool { return number != 0 && number != v.Number })
	if len(ending) == 0 {
		p.Add("nothing changes: it has already been ended")
		return nil
	}

	sessions, mayBeInUse := s.bundles.Database.OpenSessions(ctx, b.Cluster), false
	for _, v := range ending {
		p.Version += fmt.Sprintln(v.Role)
		if v.Unrevocable != "" {
			p.Add("the certificate of version %d is revoked, but its access may not end: %s", v.Number, v.Unrevocable)
			continue
		}

		p.Add("version %d stops working within seconds, with all its copies and self-renewals; it has %s", v.Number, sessions.Describe(v.Role))
		mayBeInUse = mayBeInUse || !sessions.IsIdle(v.Role)
	}
	p.Add("this cannot be undone")

	switch id := resource.Last(b.Name); {
	case b.Application == "":
		return nil
	case !mayBeInUse:
	case len(ending) < len(b.Live()):
		p.Add("to avoid an outage, first restart the application with a version that stays")
	default:
		p.Add("to avoid an outage, run `csm bundle renew %s --leaked` instead, and deploy the new file; the old one then ends in %s",
			id, overlapAfterLeak)
	}
	return s.describeOtherLogins(ctx, b, p)
}

func (s *api) describeLeak(ctx context.Context, name, overlap string, p *plan.Plan) error {
	b, err := s.bundles.Get(ctx, name)
	if err != nil {
		return err
	}

	p.Version += " leaked"
	sessions := s.bundles.Database.OpenSessions(ctx, b.Cluster)
	for _, v := range b.Live() {
		if v.Unrevocable != "" {
			p.Add("version %d and its copies stop renewing now, but their access may not end: %s", v.Number, v.Unrevocable)
			continue
		}
		p.Add("version %d and its copies stop renewing now, and end within %s; it has %s", v.Number, overlap, sessions.Describe(v.Role))
	}
	p.Add("deploy the new file before then; until the old ones have ended, the cluster is at risk")
	return s.describeOtherLogins(ctx, b, p)
}

// describeOtherLogins names the roles of a bundle that have a password of their own. That password is not in the bundle's file, so it
// does not end with it. But it works with any certificate of the cluster's CA, because Cassandra reads no revocation list.
func (s *api) describeOtherLogins(ctx context.Context, b bundle.Bundle, p *plan.Plan) error {
	return s.bundles.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		owned, err := database.ReadOwnedRoles(ctx, q, b.Cluster)
		for _, r := range owned {
			if r.Login && r.Declaration().FromSecuring && slices.Contains(b.Roles, r.Name) {
				p.Add("the password of %s in the passwords file is a separate secret; if it leaked too, run `csm db change-passwords -c %s --role %s`",
					r.Name, resource.Last(b.Cluster), shell.Join(r.Name))
			}
		}
		return err
	})
}

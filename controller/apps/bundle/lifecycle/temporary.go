package lifecycle

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/apps/jit"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CreateTemporary makes a person's bundle for an approved request. A repeat returns the same bundle.
func (s *Service) CreateTemporary(ctx context.Context, t jit.Temporary, actor string) (jit.Bundle, error) {
	name := bundle.Name(resource.Segment(t.Cluster, "tenants"), t.ID)
	b, err := s.Get(ctx, name)
	if fault.Is(err, fault.NotFound) || err == nil && b.Newest().Outcome == bundle.Failed {
		b, err = s.makeTemporary(ctx, Order{Name: name, Actor: actor,
			Spec: bundle.Spec{Cluster: t.Cluster, Owner: t.Owner, Roles: t.MemberOf, Until: t.Expires}})
	}
	if err != nil {
		return jit.Bundle{}, err
	}
	if !b.Temporary() || b.Owner != t.Owner || b.Cluster != t.Cluster {
		return jit.Bundle{}, fault.New(fault.Conflict, "bundle-exists", "another bundle has the ID %s", t.ID).Do("request access again")
	}
	if v := b.Newest(); v.State == bundle.Creating {
		return jit.Bundle{}, b.CheckDownload(v, s.Clock.Now())
	}
	return jit.Bundle{Name: name, Role: b.Newest().Role}, nil
}

func (s *Service) makeTemporary(ctx context.Context, o Order) (bundle.Bundle, error) {
	d, err := s.Check(ctx, o)
	if err == nil {
		err = s.Make(ctx, d)
	}
	if err != nil {
		return bundle.Bundle{}, err
	}
	return s.Get(ctx, o.Name)
}

package review

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Losses names each login that loses access if the review revokes an item that CSM owns.
func (s Service) Losses(ctx context.Context, name string, item Login) (lines []string, err error) {
	if item.Source != database.FromBundle {
		return s.Database.Losses(ctx, resource.Parent(name), item.Role, nil)
	}
	versions, _, err := s.versionsToEnd(ctx, name, item)
	for _, v := range versions {
		lines = append(lines, fmt.Sprintf("version %d of the bundle %s, with the login %q, is revoked",
			v.Number, resource.Last(item.Holder), v.Role))
	}
	return lines, err
}

// versionsToEnd returns the live versions that end with a bundle's login. whole is set if the bundle ends, so that a renewal
// cannot bring the access back. It does not end while a newer version has an item of its own in the review.
func (s Service) versionsToEnd(ctx context.Context, name string, item Login) (versions []bundle.Version, whole bool, err error) {
	r, err := s.Get(ctx, name)
	if err != nil {
		return nil, false, err
	}
	b, err := s.Bundles.Get(ctx, item.Holder)
	switch {
	case fault.Is(err, fault.NotFound), err == nil && b.CreateTime.After(r.CreateTime): // another bundle may have its name
		return nil, false, nil
	case err != nil:
		return nil, false, err
	}
	own := slices.IndexFunc(b.Versions, func(v bundle.Version) bool { return v.Role == item.Role })
	for _, newer := range b.Versions[own+1:] {
		if _, err := s.Item(ctx, name, newer.Role); !fault.Is(err, fault.NotFound) {
			return slices.DeleteFunc(b.Live(), func(v bundle.Version) bool { return v.Role != item.Role }), false, err
		}
	}
	return b.Live(), true, nil
}

func (s Service) revokeBundle(ctx context.Context, name string, item Login, actor string) error {
	versions, whole, err := s.versionsToEnd(ctx, name, item)
	if err != nil || len(versions) == 0 {
		return err
	}
	number := versions[0].Number
	if whole {
		number = 0
	}
	return s.Bundles.RevokeVersion(ctx, item.Holder, number, "revoked in "+name, actor)
}

// checkManaged refuses to revoke a role of the file that was handed back after the review began. Its outcome would read as ended.
func (s Service) checkManaged(ctx context.Context, cluster string, item Login) error {
	r, err := s.Database.Role(ctx, cluster, item.Role)
	if !fault.Is(err, fault.NotFound) && !r.HandingBack() {
		return err
	}
	if _, err := s.Database.Connection(ctx, cluster); fault.HasReason(err, database.NotConnected) { // the outcome is manual
		return nil
	}
	return fault.New(fault.Conflict, "role-unmanaged", "CSM no longer manages the role %q", item.Role).
		Do("have an administrator of the cluster drop it, or start a new review")
}

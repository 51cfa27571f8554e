package fleetapi

import (
	"context"
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// allExist refuses a tenant or cluster that does not exist, and suggests a similar name. It skips an empty tenant.
func (s *api) allExist(ctx context.Context, tenant string, clusters []string) error {
	if tenant != "" {
		if err := s.tenantExists(ctx, tenant); err != nil {
			return err
		}
	}
	for _, c := range clusters {
		if err := s.clusterExists(ctx, c); err != nil {
			return err
		}
	}
	return nil
}

// tenantExists refuses an unknown tenant. A tenant exists once it has an authority or a cluster.
func (s *api) tenantExists(ctx context.Context, tenant string) error {
	if tenant == "-" || tenant == resource.DefaultTenant {
		return nil
	}
	_, err := s.Fleet.GetTenant(ctx, resource.Tenant(tenant))
	if !fault.Is(err, fault.NotFound) {
		return err
	}
	if all, err := s.Authorities.List(ctx, tenant); err != nil || len(all) > 0 {
		return err
	}
	clusters, _, err := s.Fleet.ListClusters(ctx, "-", fleet.Page{Size: rest.MaxPage})
	if err != nil {
		return err
	}
	names := []string{resource.DefaultTenant}
	for _, c := range clusters {
		names = append(names, resource.Segment(c.Name, "tenants"))
	}
	return fault.New(fault.NotFound, "no-tenant", "there is no tenant %.80q", tenant).Do("%s`csm cluster list -T -` shows the clusters of all tenants", meant(tenant, names))
}

func (s *api) clusterExists(ctx context.Context, name string) error {
	if held, err := s.Fleet.HasCluster(ctx, name); err != nil || held {
		return err
	}
	clusters, _, err := s.Fleet.ListClusters(ctx, resource.Segment(name, "tenants"), fleet.Page{Size: rest.MaxPage})
	if err != nil {
		return err
	}
	var names []string
	for _, c := range clusters {
		names = append(names, resource.Last(c.Name))
	}
	short := resource.Last(name)
	return fault.New(fault.NotFound, "no-cluster", "there is no cluster %.80q in %.80s", short, strings.TrimSuffix(name, "/clusters/"+short)).
		Do("%s`csm cluster list` shows them", meant(short, names))
}

func meant(word string, names []string) string {
	if best := config.Nearest(word, names); best != "" {
		return fmt.Sprintf("did you mean %q? ", best)
	}
	return ""
}

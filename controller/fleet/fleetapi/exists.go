package fleetapi

import (
	"context"
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// clustersExist refuses a cluster that does not exist, and suggests a similar name. Package tenantapi checks the tenant.
func (s *api) clustersExist(ctx context.Context, _ string, clusters []string) error {
	for _, c := range clusters {
		if err := s.clusterExists(ctx, c); err != nil {
			return err
		}
	}
	return nil
}

func (s *api) clusterExists(ctx context.Context, name string) error {
	if held, err := s.Fleet.HasCluster(ctx, name); err != nil || held {
		return err
	}
	clusters, _, err := s.Fleet.ListClusters(ctx, resource.Segment(name, "tenants"), registry.Page{Size: rest.MaxPage})
	if err != nil {
		return err
	}
	var names []string
	for _, c := range clusters {
		names = append(names, resource.Last(c.Name))
	}
	short := resource.Last(name)
	return fault.New(fault.NotFound, "no-cluster", "there is no cluster %.80q in %.80s", short,
		strings.TrimSuffix(name, "/clusters/"+short)).
		Do("%s`csm cluster list` shows them", didYouMean(short, names))
}

func didYouMean(word string, names []string) string {
	if best := config.Nearest(word, names); best != "" {
		return fmt.Sprintf("did you mean %q? ", best)
	}
	return ""
}

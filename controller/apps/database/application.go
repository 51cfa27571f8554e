package database

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ClusterAccess is what an application's role may use in one cluster.
type ClusterAccess struct {
	Cluster  string            `json:"cluster"`
	Grants   []roles.DataGrant `json:"grants,omitempty" doc:"as declared"`
	MemberOf []string          `json:"memberOf,omitempty" doc:"it also has the permissions of these roles"`
	Differs  bool              `json:"differs,omitempty" doc:"the ring does not have the role as declared"`
	Unknown  bool              `json:"unknown,omitempty" doc:"only the ring knows the role's grants, and it does not answer"`
}

// AccessOf returns the live roles that have an application's name, in the clusters of its tenant.
func (s *Service) AccessOf(ctx context.Context, tenant, application string) ([]ClusterAccess, error) {
	err := s.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		_, err := access.ReadApplication(ctx, q, access.ApplicationName(tenant, application))
		return err
	})
	if err != nil {
		return nil, err
	}

	connections, err := s.Connections(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the connected clusters: %w", err)
	}

	out := []ClusterAccess{}
	for _, c := range connections {
		if resource.Segment(c.Cluster, "tenants") != tenant {
			continue
		}

		switch r, err := s.OwnedRole(ctx, RoleName(c.Cluster, application)); {
		case fault.Is(err, fault.NotFound):
		case err != nil && r.Live(): // the ring has the grants, and does not answer
			out = append(out, ClusterAccess{Cluster: c.Cluster, Unknown: true})
		case err != nil:
			return nil, fmt.Errorf("read the role %s of %s: %w", application, c.Cluster, err)
		case r.Live():
			out = append(out, ClusterAccess{c.Cluster, r.Grants, r.MemberOf, r.State != Active || r.Problem != "" || len(r.Drift) > 0, false})
		}
	}

	slices.SortFunc(out, func(a, b ClusterAccess) int { return strings.Compare(a.Cluster, b.Cluster) })
	return out, nil
}

// Keyspaces reads the keyspaces of a ring that are not Cassandra's own.
func (s *Service) Keyspaces(ctx context.Context, cluster string) ([]string, error) {
	r, err := s.open(ctx, cluster)
	if err != nil {
		return nil, err
	}

	actual, _, err := r.read(ctx, r.contactPoints, nil)
	if err != nil {
		return nil, err
	}
	return append([]string{}, actual.ApplicationKeyspaces()...), nil
}

// checkParents refuses a login whose roles the ring lacks, as it does for an application without a grant.
func checkParents(cluster string, actual *roles.Ring, parents []string) error {
	for _, name := range parents {
		if _, exists := actual.Roles[name]; !exists {
			return fault.New(fault.Refused, "role-impossible", "the role %q does not exist in %s, so it has no access yet",
				name, resource.Last(cluster)).
				Do("an operator grants it a keyspace with `csm db grant -c %s --role '%s' --keyspace KEYSPACE -T %s`",
					resource.Last(cluster), name, resource.Segment(cluster, "tenants")).
				Via("createDatabaseRole", cluster)
		}
	}
	return nil
}

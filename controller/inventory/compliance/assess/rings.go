package assess

import (
	"context"
	"time"

	ringreadiness "github.com/cassandra-security-manager/csm/controller/fleet/nodes/readiness"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const pageSize = 1000

var holdsData = []compliance.RiskReason{{Points: 10, Reason: "it protects the data of a ring"}}

// eachPage calls take for each item of a paged list.
func eachPage[T any](list func(token string) ([]T, string, error), take func(*T) error) error {
	for token := ""; ; {
		page, next, err := list(token)
		for i := 0; err == nil && i < len(page); i++ {
			err = take(&page[i])
		}
		if token = next; err != nil || token == "" {
			return err
		}
	}
}

func eachCluster(ctx context.Context, f *registry.Fleet, tenant string, take func(*registry.Cluster) error) error {
	return eachPage(func(token string) ([]registry.Cluster, string, error) {
		return f.ListClusters(ctx, tenant, registry.Page{Size: pageSize, Token: token})
	}, take)
}

func eachStore(ctx context.Context, f *registry.Fleet, cluster string, take func(registry.Store)) error {
	return eachPage(func(token string) ([]registry.Node, string, error) {
		return f.ListNodes(ctx, cluster, registry.Page{Size: pageSize, Token: token})
	}, func(n *registry.Node) error {
		for _, s := range n.Stores {
			if n.State != "revoked" {
				take(s)
			}
		}
		return nil
	})
}

// Rings is the source of rings and their nodes.
func Rings(f *registry.Fleet, reports ringreadiness.Sources, roles RoleReader) Source {
	return func(ctx context.Context, tenant string, now time.Time, take func(*Subject)) error {
		return eachCluster(ctx, f, tenant, func(c *registry.Cluster) error {
			nodes, err := f.Facts(ctx, c.Name)
			if err != nil {
				return err
			}
			report, err := reports.Cluster(ctx, c.Name, now)
			if err != nil {
				return err
			}
			members, err := f.Members(ctx, c.Name)
			if err != nil {
				return err
			}
			unknown := ""
			for _, s := range memberSubjects(c.Name, nodes, report, members, now) {
				if take(&s); unknown == "" && s.Kind == catalog.Node && s.Unknown != "" {
					unknown = s.Label + ": " + s.Unknown
				}
			}
			unmanaged, overdue := 0, 0
			err = eachStore(ctx, f, c.Name, func(s registry.Store) {
				if s.State == "foreign" {
					unmanaged++
				} else if !s.RenewAt.IsZero() && now.Sub(s.RenewAt) > 24*time.Hour {
					overdue++
				}
			})
			s := &Subject{Kind: catalog.Ring, Resource: c.Name, Label: resource.Last(c.Name), Exposure: holdsData,
				Source: compliance.FromRecords, Unknown: unknown, Targets: map[string]string{compliance.Rollout: c.Name},
				Facts: catalog.Facts{"name": resource.Last(c.Name), "authority": resource.Last(c.Authority), "nodes": c.Nodes,
					"unmanaged_stores": unmanaged, "overdue_stores": overdue}}
			roles.addFacts(ctx, s, nodes, now)
			take(s)
			return err
		})
	}
}

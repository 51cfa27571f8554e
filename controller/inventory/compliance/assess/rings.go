package assess

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	ringreadiness "github.com/cassandra-security-manager/csm/controller/fleet/readiness"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/shared/readiness"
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

func eachCluster(ctx context.Context, f *fleet.Fleet, tenant string, take func(*fleet.Cluster) error) error {
	return eachPage(func(token string) ([]fleet.Cluster, string, error) {
		return f.ListClusters(ctx, tenant, fleet.Page{Size: pageSize, Token: token})
	}, take)
}

func eachStore(ctx context.Context, f *fleet.Fleet, cluster string, take func(fleet.Store)) error {
	return eachPage(func(token string) ([]fleet.Node, string, error) {
		return f.ListNodes(ctx, cluster, fleet.Page{Size: pageSize, Token: token})
	}, func(n *fleet.Node) error {
		for _, s := range n.Stores {
			if n.State != "revoked" {
				take(s)
			}
		}
		return nil
	})
}

// Rings is the source of rings and their nodes.
func Rings(f *fleet.Fleet, reports ringreadiness.Sources) Source {
	return func(ctx context.Context, tenant string, now time.Time, take func(*Subject)) error {
		return eachCluster(ctx, f, tenant, func(c *fleet.Cluster) error {
			nodes, err := f.Facts(ctx, c.Name)
			if err != nil || len(nodes) == 0 {
				return err
			}
			report, err := reports.Cluster(ctx, c.Name, now)
			if err != nil {
				return err
			}
			byNode := map[string]*readiness.NodeReport{}
			for i, r := range report.Nodes {
				byNode[r.Node] = &report.Nodes[i]
			}
			for _, n := range nodes {
				if n.State == "revoked" {
					continue
				}
				take(&Subject{Kind: catalog.Node, Resource: n.Name, Label: resource.Short(n.Name), Exposure: holdsData,
					Facts: nodeFacts(n, byNode[n.Name])})
				// Scans skip managed nodes, and agents report no versions or suites. Rules about those must stay unknown.
				if n.Instance.GetInternode().GetEnabled() || n.Instance.GetClient().GetEnabled() {
					take(&Subject{Kind: catalog.Endpoint, Resource: n.Name, Label: "TLS ports of " + resource.Short(n.Name),
						Exposure: holdsData, Facts: catalog.Facts{"tls": true, "service": ""}})
				}
			}
			unmanaged, overdue := 0, 0
			err = eachStore(ctx, f, c.Name, func(s fleet.Store) {
				if s.State == "foreign" {
					unmanaged++
				} else if !s.RenewAt.IsZero() && now.Sub(s.RenewAt) > 24*time.Hour {
					overdue++
				}
			})
			take(&Subject{Kind: catalog.Ring, Resource: c.Name, Label: resource.Last(c.Name), Exposure: holdsData,
				Targets: map[string]string{compliance.Rollout: c.Name},
				Facts: catalog.Facts{"name": resource.Last(c.Name), "authority": resource.Last(c.Authority), "nodes": c.Nodes,
					"unmanaged_stores": unmanaged, "overdue_stores": overdue}})
			return err
		})
	}
}

// standardFactories are Cassandra's own TLS factories. They use the JVM's validator, which ignores a second signature.
var standardFactories = []string{"", "DefaultSslContextFactory", "PEMBasedSslContextFactory"}

// nodeFacts leaves out what the agent has not reported.
func nodeFacts(n fleet.NodeFacts, report *readiness.NodeReport) catalog.Facts {
	f := catalog.Facts{"name": resource.Last(n.Name), "cluster": resource.Segment(n.Name, "clusters")}
	version := n.Instance.GetCassandraVersion()
	if major, err := strconv.Atoi(strings.Split(version, ".")[0]); err == nil {
		f["version"], f["major_version"] = version, major
	}
	if s := n.Instance.GetInternode(); s != nil { // an agent that reports the section also reports the authenticator
		f["authenticator"] = cmp.Or(n.Instance.Authenticator, "AllowAllAuthenticator")
		f["internode_encryption"], f["internode_optional"] = s.Mode, s.Optional
		f["internode_client_auth"], f["endpoint_verification"] = s.ClientAuth == "true", s.EndpointVerification
		if slices.Contains(standardFactories, s.Factory) {
			f["verifies_post_quantum"] = false
		}
	}
	if s := n.Instance.GetClient(); s != nil {
		f["client_encryption"], f["client_optional"], f["client_auth"] = s.Enabled, s.Optional, s.ClientAuth
	}
	if report == nil || n.Instance == nil {
		return f
	}
	concerns := []string{}
	for _, c := range report.Findings {
		concerns = append(concerns, c.Code)
	}
	seen := func(what string) bool {
		return !slices.ContainsFunc(report.Unseen, func(u readiness.Unseen) bool { return u.What == what })
	}
	if seen("certificates") {
		f["concerns"] = slices.Compact(slices.Sorted(slices.Values(concerns)))
	}
	if seen("JMX") {
		f["jmx_protected"] = !slices.Contains(concerns, "jmx-open") && !slices.Contains(concerns, "jmx-plaintext")
	}
	return f
}

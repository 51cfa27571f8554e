package systemapi

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/ops/notify"
	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/ops/system/summary"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Diagnosis is the doctor's result. With the parameter summary, it also has the status of each cluster and the waits.
type Diagnosis struct {
	doctor.Diagnosis
	Outdated bool                     `json:"outdated,omitempty" doc:"the responding controller reaches no quorum or is behind, so the counts and findings may have changed"`
	Clusters []summary.ClusterSummary `json:"clusters,omitempty"`
	Waits    []doctor.Finding         `json:"waits,omitempty" doc:"the findings that wait for a person, one for each kind and cluster or other resource"`
}

// summarise takes the whole diagnosis, before it is made brief.
func (s *api) summarise(ctx context.Context, in *diagnosisRequest, clusters []summary.Facts, d *Diagnosis) error {
	d.Waits = distinctWaits(d.Findings)

	for _, f := range clusters {
		f.Findings = d.Findings
		sum := summary.Of(f)
		if resource.Last(f.Cluster.Name) != in.Cluster {
			sum.Findings, sum.Verdict.Cause = nil, nil
		} else if err := s.addDetails(ctx, f, &sum); err != nil {
			return err
		}
		d.Clusters = append(d.Clusters, sum)
	}
	return nil
}

func (s *api) addDetails(ctx context.Context, f summary.Facts, sum *summary.ClusterSummary) error {
	protections, err := s.protections(ctx, f.Cluster.Name, f.Current)
	if err != nil {
		return err
	}
	sum.AddProtections(protections)

	authorities, err := s.Fleet.ServedAuthorities(ctx, f.Cluster.Name)
	if err != nil {
		return fmt.Errorf("read the CAs that %s serves: %w", f.Cluster.Name, err)
	}
	sum.AddAuthorities(f.Nodes, authorities)

	paged, err := notify.WouldPage(ctx, s.Env.Store, doctor.ProtectionLost, f.Cluster.Name)
	sum.Unpaged = !paged
	return err
}

// protections lists the settings, and the further protections that agents try. They are unknown unless the state is current.
func (s *api) protections(ctx context.Context, cluster string, current bool) ([]protection.Protection, error) {
	c, err := state.Read(ctx, s.Migrations.Store, func(ctx context.Context, q state.Querier) (protection.Cluster, error) {
		return protection.ReadCluster(ctx, q, cluster, s.Migrations.Clock.Now())
	})
	for i := range c.Nodes {
		c.Nodes[i].Connected = c.Nodes[i].Connected && current
	}

	return slices.DeleteFunc(c.Protections(), func(p protection.Protection) bool {
		return p.Proof == "" || !p.Required && !slices.Contains(nodeconfig.SettingProtections, p.Name)
	}), err
}

func anyCheckFailed(conditions []health.Condition) bool {
	return slices.ContainsFunc(conditions, func(c health.Condition) bool { return c.Type == health.CheckFailed })
}

func distinctWaits(findings []doctor.Finding) (out []doctor.Finding) {
	listed := map[[2]string]bool{}
	for _, f := range findings {
		owner, _, _ := strings.Cut(f.Resource, "/nodes/")
		if key := [2]string{f.Type, owner}; f.WaitsFor != "" && !listed[key] {
			out, listed[key] = append(out, f), true
		}
	}
	return out
}

func (s *api) selectedClusters(ctx context.Context, in *diagnosisRequest) (all []registry.Cluster, err error) {
	for page := (registry.Page{Size: 1000}); ; {
		var clusters []registry.Cluster
		if clusters, page.Token, err = s.Fleet.ListClusters(ctx, in.Tenant, page); err != nil {
			return nil, err
		}

		for _, c := range clusters {
			if cmp.Or(in.Cluster, "-") == "-" || resource.Last(c.Name) == in.Cluster {
				all = append(all, c)
			}
		}
		if page.Token == "" {
			return all, nil
		}
	}
}

package systemapi

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/ops/system/summary"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// clusterFacts reads the clusters that the request asks for and the caller may see.
func (s *api) clusterFacts(ctx context.Context, in *diagnosisRequest, reach rest.Reach, current bool, steps health.Steps) (
	all []summary.Facts, _ error,
) {
	clusters, err := s.selectedClusters(ctx, in)
	if err != nil {
		return nil, fmt.Errorf("list clusters: %w", err)
	}
	outlines, err := s.Fleet.Outlines(ctx, reach.Covers)
	if err != nil {
		return nil, fmt.Errorf("read nodes: %w", err)
	}
	withDefaultPassword, err := compliance.ResourcesFailing(ctx, s.Env.Store, safety.DefaultPassword)
	if err != nil {
		return nil, fmt.Errorf("read the findings about default passwords: %w", err)
	}
	work, err := s.workByCluster(ctx)
	if err != nil {
		return nil, err
	}

	nodes := map[string][]registry.Outline{}
	for _, n := range outlines {
		cluster := resource.Parent(n.Name)
		nodes[cluster] = append(nodes[cluster], n)
	}

	for _, c := range clusters {
		if !reach.Covers(c.Name) {
			continue
		}

		ring, err := s.Fleet.Members(ctx, c.Name)
		if err != nil {
			return nil, fmt.Errorf("read the members of %s: %w", c.Name, err)
		}

		var declared protection.Declared
		err = s.Env.Store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
			declared, err = protection.Read(ctx, q, c.Name)
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("read the accepted ports of %s: %w", c.Name, err)
		}

		all = append(all, summary.Facts{Cluster: c, Nodes: nodes[c.Name], Members: len(ring.Members), Current: current,
			HasDefaultPassword: slices.Contains(withDefaultPassword, c.Name), Declared: declared, Work: work[c.Name], Steps: steps})
	}
	return all, nil
}

// addExposures gives each cluster the conditions that name a credential which should not work.
func addExposures(clusters []summary.Facts, conditions []health.Condition) {
	conditions = slices.DeleteFunc(conditions, func(c health.Condition) bool { return !c.Kind().Exposes })
	for i, f := range clusters {
		for _, c := range conditions {
			if c.Exposes(f.Cluster.Name) {
				clusters[i].Exposures = append(clusters[i].Exposures, c)
			}
		}
	}
}

// safetyConditions reports no unknown verdict for a cluster that no agent has observed, because its nodes say why.
func safetyConditions(clusters []summary.Facts) (out []health.Condition) {
	for _, f := range clusters {
		verdict, worst := f.Safety()
		isObserved := slices.ContainsFunc(f.Nodes, func(n registry.Outline) bool { return n.Safety.Observed })
		if verdict == nil || worst == nil && !isObserved {
			continue
		}

		var ofNodes []health.Condition
		for _, n := range f.Nodes {
			if ofNodes = append(ofNodes, n.Conditions...); n.Pending {
				out = append(out, doctor.JudgeInvited(n.Name))
			}
		}
		for _, c := range doctor.JudgeSafety(f.Cluster.Name, *verdict, worst, ofNodes) {
			if len(verdict.Failed) == 0 && len(f.Exposures) > 0 {
				c.CausedBy, c.Remedy, c.Command = f.Exposures[0].Type, f.Exposures[0].Remedy, f.Exposures[0].Command
			}
			if f.IsBeingSecured() {
				c = doctor.WhileSecuring(c)
			}
			out = append(out, c)
		}
	}
	return out
}

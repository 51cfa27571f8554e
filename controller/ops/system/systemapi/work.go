package systemapi

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/ops/system/summary"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

func (s *api) workByCluster(ctx context.Context) (map[string][]summary.ClusterWork, error) {
	work := map[string][]summary.ClusterWork{}

	rotations, err := s.Rotations.Unfinished(ctx, func(string) bool { return true })
	if err != nil {
		return nil, fmt.Errorf("list rotations: %w", err)
	}
	for _, r := range rotations {
		work[r.Cluster] = append(work[r.Cluster], summary.ClusterWork{Name: r.Name, Title: r.Title(), State: r.State,
			CreateTime: r.CreateTime, Activity: summary.Rotating, Step: r.DescribeStep()})
	}

	rollouts, err := s.Rollouts.Unfinished(ctx)
	if err != nil {
		return nil, fmt.Errorf("list rollouts: %w", err)
	}
	for _, r := range rollouts {
		work[r.Spec.Cluster] = append(work[r.Spec.Cluster], summary.ClusterWork{Name: r.Name, Title: "rollout", State: r.State,
			CreateTime: r.CreateTime, Activity: summary.Renewing, Step: firstMessage(r.Awaits)})
	}

	migrations, err := s.Migrations.Live(ctx)
	if err != nil {
		return nil, fmt.Errorf("list migrations: %w", err)
	}
	for _, m := range migrations {
		work[m.Cluster] = append(work[m.Cluster], summary.ClusterWork{Name: m.Name, Title: titleOf(m), State: m.State,
			CreateTime: m.CreateTime, Activity: activityOf(m), Step: firstMessage(m.Awaits)})
	}
	return work, nil
}

func titleOf(m securing.Migration) string {
	if m.Back {
		return "rollback of the " + m.Title()
	}
	return m.Title()
}

func activityOf(m securing.Migration) summary.Activity {
	switch {
	case m.Back:
		return summary.RollingBack
	case m.Goal == securing.Restart:
		return summary.Restarting
	case m.Goal == securing.Secure:
		return summary.Securing
	}
	return summary.Migrating
}

func firstMessage(reasons []rollout.Reason) string {
	if len(reasons) == 0 {
		return ""
	}
	return reasons[0].Message
}

// workConditions tells the doctor's reader of the work that goes on by itself. Other work has its condition among known.
func workConditions(clusters []summary.Facts, known []health.Condition) (out []health.Condition) {
	for _, f := range clusters {
		for _, w := range f.Work {
			isItsWait := func(c health.Condition) bool { return c.Resource == f.Cluster.Name && w.IsResumedBy(c.Kind().WaitsFor) }
			if !f.Current || w.State == securing.Halted {
				continue
			}
			if slices.ContainsFunc(known, isItsWait) {
				continue
			}

			out = append(out, doctor.WorkInProgress.On(f.Cluster.Name, "%s", w.Describe(f.Cluster.Name)).Run(w.StatusCommand()).
				Via(health.OpenCluster))
		}
	}
	return out
}

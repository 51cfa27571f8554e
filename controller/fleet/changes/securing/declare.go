package securing

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// milestones are the points of a run at which the required protections change.
type milestones struct{ back, lastRestart, finished bool }

func (r *run) milestones() milestones {
	return milestones{r.Back, r.Secure != nil && r.Secure.Finishing, r.State == Done || r.State == RolledBack}
}

// declare makes the cluster's required protections follow the run.
func (r *run) declare(out *result, f facts, before milestones) {
	now := r.milestones()
	if now == before || r.Spec.Goal == Restart || len(r.members) == 0 {
		return
	}
	if now.back && !before.back {
		out.Lowering = &resultsv1.MigrationResult_Lowering{Names: slices.Compact(slices.Sorted(slices.Values(r.undone())))}
		return
	}

	names := f.cluster.Available(r.promised())
	if r.Back {
		names = nil
	} else if !now.finished { // the role cassandra is retired last, which may be days later
		names = slices.DeleteFunc(names, func(name string) bool { return name == nodeconfig.NoDefaultPassword })
	}
	if len(names)+len(f.required) > 0 {
		r.raise(out, names) // without names, it updates only the values that a repair writes
	}
}

func (r *run) raise(out *result, names []string) {
	out.Raisings = append(out.Raisings,
		&resultsv1.MigrationResult_Raising{Names: names, Model: toJSON(r.model()), Actor: r.Creator, Reason: r.Reason})
}

// undone returns the protections that a rollback gives up.
func (r *run) undone() (names []string) {
	for _, m := range r.members {
		lacked := m.Origin.Lacks(nodeconfig.SettingProtections)
		if m.LocalLoginsFrom == 0 { // the run has not given it that level
			lacked = protection.OutsideSmallDatacenters(lacked)
		}
		names = append(names, lacked...)
	}
	for i := range stages {
		if x := &stages[i]; x.set == nil && r.adds(x) {
			names = append(names, x.protections...)
		}
	}
	return names
}

// undeclaredClusters selects the clusters that have a finished run of securing, but no declared protections.
const undeclaredClusters = `SELECT DISTINCT m.cluster FROM ring_migrations m JOIN clusters c ON c.name = m.cluster
	WHERE m.end_ms >= c.created_ms AND m.cluster NOT IN (SELECT cluster FROM protections WHERE json_extract(declared, '$.Time') > 0)
	AND json_extract(m.run, '$.Spec.Goal') = 'secure' AND json_extract(m.run, '$.State') = 'done'
	AND EXISTS (SELECT 1 FROM migration_members WHERE migration = m.name) ORDER BY 1`

// InheritProtections gives each secured cluster without a declaration the protections of its run. The leader calls it.
func (m Migrations) InheritProtections(ctx context.Context) error {
	clusters, err := state.Read(ctx, m.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return state.Collect(ctx, q, state.Text, undeclaredClusters)
	})
	if err != nil {
		return fmt.Errorf("list secured clusters: %w", err)
	}

	for _, cluster := range clusters {
		if _, err := m.propose(ctx, cluster, "migration watch", "", &clusterv1.InheritProtections{Cluster: cluster}); err != nil {
			return fmt.Errorf("declare the protections of %s: %w", cluster, err)
		}
	}
	return nil
}

func decideInherit(in *state.Deciding, c *clusterv1.InheritProtections) (*result, error) {
	out := &result{Cluster: c.Cluster}
	declared, err := protection.Read(in.Context(), in.Querier(), c.Cluster)
	if err != nil || declared.Time != 0 {
		return out, err
	}

	runs, err := readHistory(in.Context(), in.Querier(), c.Cluster)
	if err != nil {
		return nil, err
	}

	secured := false // a later run may have changed the authenticator
	for _, r := range slices.Backward(runs) {
		if r.State != Done || r.Spec.Goal == Restart || len(r.members) == 0 || r.Secure == nil && !secured {
			continue
		}

		secured = true
		r.raise(out, r.promised())
	}
	return out, nil
}

package migration

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/health/older"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// ownRetentions holds the nodes whose audit log has another retention than the one that CSM gives.
type ownRetentions map[string]bool

func readOwnRetentions(ctx context.Context, q state.Querier, cluster string) (ownRetentions, error) {
	nodes, err := state.Collect(ctx, q, scanReportedNode, `SELECT name, names, instance FROM nodes WHERE cluster = ?`, cluster)
	if err != nil {
		return nil, fmt.Errorf("read the findings of the nodes: %w", err)
	}

	own := ownRetentions{}
	for _, n := range nodes {
		if doors := n.GetMigration().GetDoors(); doors != nil && doors.OwnAuditRetention != nil {
			own[n.name] = *doors.OwnAuditRetention
			continue
		}

		for _, f := range n.GetFindings() {
			if f.Code == "audit-retention" && !older.KeepsDailyAuditFiles(f.Message) {
				own[n.name] = true
			}
		}
	}
	return own, nil
}

// withDailyFiles adds the key that an agent writes when it turns the audit log on. A template without it would shorten the retention.
func (own ownRetentions) withDailyFiles(node string, keys []tlschange.KeyChange) []tlschange.KeyChange {
	last := slices.IndexFunc(keys, func(k tlschange.KeyChange) bool {
		return k.Section == tlschange.AuditSection && k.Key == "included_categories" // only a log that CSM turns on has it
	})
	if last < 0 || own[node] {
		return keys
	}
	return slices.Insert(keys, last+1, tlschange.DailyAuditFiles)
}

// addDailyFiles completes a plan after its hash is fixed.
func (p *MigrationPlan) addDailyFiles(ctx context.Context, q state.Querier) error {
	own, err := readOwnRetentions(ctx, q, p.Cluster)
	if err != nil {
		return err
	}

	for _, pass := range p.Passes {
		for i, n := range pass.Nodes {
			pass.Nodes[i].Changes = own.withDailyFiles(n.Node, n.Changes)
		}
	}
	return nil
}

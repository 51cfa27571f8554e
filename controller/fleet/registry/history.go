package registry

import (
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// keepAlarms is how many alarms stay in the state. The audit log has all of them.
const keepAlarms = 1000

// historySchema counts the pruned alarms, so that the metric of alarms never decreases. A decrease would look like a restart.
const historySchema = `
CREATE TABLE pruned_alarms (
  kind TEXT PRIMARY KEY,
  count INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
`

// PruneHistory is the fleet's archive.Pruner. It deletes old alarms, and the scan results of forgotten nodes.
func PruneHistory(a *state.Apply) (int64, error) {
	forgotten, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT node FROM found_scans s
		WHERE node LIKE 'tenants/%/clusters/%/nodes/%' AND NOT EXISTS (SELECT 1 FROM nodes WHERE name = s.node)
		ORDER BY node LIMIT 10`)
	if err != nil {
		return 0, err
	}
	for _, node := range forgotten {
		if err := ledger.ForgetFound(a, node); err != nil {
			return 0, err
		}
	}
	const oldest = `SELECT idx FROM fleet_alarms WHERE idx <= (SELECT idx FROM fleet_alarms ORDER BY idx DESC LIMIT 1 OFFSET ?)
		ORDER BY idx LIMIT 1000`
	if _, err := a.Exec(`INSERT INTO pruned_alarms (kind, count) SELECT kind, count(*) FROM fleet_alarms
		WHERE idx IN (`+oldest+`) GROUP BY kind ON CONFLICT DO UPDATE SET count = count + excluded.count`, keepAlarms); err != nil {
		return 0, err
	}
	alarms, err := state.Affected(a.Exec(`DELETE FROM fleet_alarms WHERE idx IN (`+oldest+`)`, keepAlarms))
	return alarms + int64(len(forgotten)), err
}

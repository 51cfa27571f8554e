package outbox

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// NotConfigured is the problem of a controller without Cassandra's address. Such a controller reports nothing.
const NotConfigured = "ledger-not-configured"

// Access is what a controller last reported about its connection to Cassandra.
type Access struct {
	Controller string
	// Problem is the reason of a fault, or empty if the controller can read the ledger.
	Problem string
	Since   time.Time
}

// ReadAccess returns one Access for each of the controllers.
func ReadAccess(ctx context.Context, q state.Querier, controllers ...string) ([]Access, error) {
	all := make([]Access, len(controllers))
	for i, name := range controllers {
		a, since := Access{Controller: name, Problem: NotConfigured}, int64(0)
		row := q.QueryRowContext(ctx, `SELECT problem, since_ms FROM ledger_access WHERE controller = ?`, name)
		if _, err := state.Found(row.Scan(&a.Problem, &since)); err != nil {
			return nil, err
		}
		a.Since = state.Time(since)
		all[i] = a
	}
	return all, nil
}

func reportAccess(a *state.Apply, c *clusterv1.ReportLedgerAccess) (*clusterv1.Empty, error) {
	_, err := a.Exec(`INSERT OR REPLACE INTO ledger_access (controller, problem, since_ms) VALUES (?,?,?)`,
		c.Controller, c.Problem, a.Now.UnixMilli())
	return &clusterv1.Empty{}, err
}

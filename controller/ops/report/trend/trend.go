// Package trend stores one set of figures for each tenant and day. It keeps DaysKept days.
package trend

import (
	"context"
	"encoding/json"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// DaysKept covers two audit periods of twelve months.
const DaysKept = 800

const schema = `
CREATE TABLE daily_figures (tenant TEXT NOT NULL, day TEXT NOT NULL, body BLOB NOT NULL, PRIMARY KEY (tenant, day)) STRICT;`

// DailyFigures are the last figures that were measured on one day.
type DailyFigures struct {
	Day          string `json:"day" example:"2026-12-24" doc:"in UTC"`
	Certificates int    `json:"certificates" doc:"in the inventory, without those that nodes have replaced"`
	Unmanaged    int    `json:"unmanaged"`
	Expired      int    `json:"expired" doc:"expired and still in use"`
	Expiring     int    `json:"expiring" doc:"within 30 days"`
	Classical    int    `json:"classical" doc:"neither hybrid nor post-quantum"`

	Findings map[string]int              `json:"findings" doc:"open findings by level of risk"`
	Accepted int                         `json:"accepted" doc:"findings with an exception"`
	Profiles map[string]compliance.Tally `json:"profiles" doc:"results of the controls, by profile"`
}

// Module returns the table and the command of this package.
func Module() state.Module {
	return state.Module{
		Name:       "trend",
		Migrations: []state.Migration{{Number: 1021, SQL: schema}},
		Commands:   func(r *state.Registry) { state.Handle(r, applyRecord) },
		TenantData: []state.TenantData{{Tables: "daily_figures.tenant", Readable: "Daily figures for trends"}},
	}
}

func applyRecord(a *state.Apply, c *clusterv1.RecordDailyFigures) (*clusterv1.Empty, error) {
	a.Routine()
	// The tenant may have been deleted while the leader measured it.
	stored, err := state.Affected(a.Exec(`INSERT OR REPLACE INTO daily_figures SELECT ?1, ?2, ?3
		WHERE NOT EXISTS (SELECT 1 FROM tenants WHERE id = ?1 AND state = 'deleted')`, c.Tenant, c.Day, c.Body))
	if err != nil || stored == 0 {
		return &clusterv1.Empty{}, err
	}
	a.Touch(state.Signalled, resource.Tenant(c.Tenant)+"/dailyFigures")
	_, err = a.Exec(`DELETE FROM daily_figures WHERE tenant = ?1
		AND day <= (SELECT day FROM daily_figures WHERE tenant = ?1 ORDER BY day DESC LIMIT 1 OFFSET ?2)`, c.Tenant, DaysKept)
	return &clusterv1.Empty{}, err
}

// Read returns a tenant's figures from a day on, oldest first. Days on which no leader ran are missing.
func Read(ctx context.Context, store state.Viewer, tenant, from string) ([]DailyFigures, error) {
	scan := func(r state.Scanner) (f DailyFigures, err error) {
		body, err := state.Bytes(r)
		if err != nil {
			return f, err
		}
		err = json.Unmarshal(body, &f)
		return f, err
	}
	return state.Select(ctx, store, scan, `SELECT body FROM daily_figures WHERE tenant = ? AND day >= ? ORDER BY day`, tenant, from)
}

// Record stores the figures of a day. It proposes nothing if they are stored already.
func Record(ctx context.Context, store state.Viewer, log state.Log, tenant string, f DailyFigures) error {
	body, err := json.Marshal(f)
	if err != nil {
		return err
	}
	same, err := state.Read(ctx, store, func(ctx context.Context, q state.Querier) (same bool, err error) {
		err = q.QueryRowContext(ctx, `SELECT count(*) FROM daily_figures WHERE tenant = ? AND day = ? AND body = ?`,
			tenant, f.Day, body).Scan(&same)
		return same, err
	})
	if err != nil || same {
		return err
	}
	command := &clusterv1.RecordDailyFigures{Tenant: tenant, Day: f.Day, Body: body}
	_, err = log.Propose(ctx, state.Proposal{Command: command, Actor: "system", Tenant: tenant})
	return err
}

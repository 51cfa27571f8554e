package approval

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

var (
	approvalPending = health.Define(health.Kind{Type: "approval-pending", Scope: health.Tenant, Severity: health.Info,
		Check: health.CheckRules, Alerting: health.AdvanceNotice, WaitsFor: "approval:approve", Doc: "A request waits for a second person."})
	approvalUnused = health.Define(health.Kind{Type: "approval-unused", Scope: health.Tenant, Severity: health.Info,
		Check: health.CheckRules, Alerting: health.AdvanceNotice, WaitsFor: "approval:cancel",
		Doc: "A request is approved, and waits for its requester to complete it."})
)

// maxWaits limits the conditions of one tenant to its newest requests. The oldest of these counts the rest.
const maxWaits = 20

// Waits reports the open approvals. It leaves out who asks for what, because only reviewers may read that.
func (s *Approvals) Waits(ctx context.Context) ([]health.Condition, error) {
	return state.Select(ctx, s.store, scanWait, `SELECT name, state, create_ms, expire_ms, iif(position = ?2, total - ?2, 0) FROM (
		SELECT name, state, create_ms, expire_ms, row_number() OVER (PARTITION BY tenant ORDER BY seq DESC) AS position,
		count(*) OVER (PARTITION BY tenant) AS total
		FROM approvals WHERE state IN ('pending', 'approved') AND expire_ms > ?1) WHERE position <= ?2 ORDER BY name`,
		s.clock.Now().UnixMilli(), maxWaits)
}

func scanWait(row state.Scanner) (health.Condition, error) {
	var a Approval
	var unlisted int
	if err := row.Scan(&a.Name, &a.State, state.Millis(&a.CreateTime), state.Millis(&a.ExpireTime), &unlisted); err != nil {
		return health.Condition{}, fmt.Errorf("read an open approval: %w", err)
	}

	c := waitOf(a)
	if unlisted > 0 {
		c.Message += fmt.Sprintf("; older open requests that are not listed here: %d", unlisted)
		c.Remedy += health.Qualify(a.Name, "; `csm approval list` shows all requests")
	}
	return c, nil
}

func waitOf(a Approval) health.Condition {
	id := resource.Last(a.Name)
	if a.State == Approved {
		return approvalUnused.On(a.Name, "request %s is approved, and waits for its requester", id).From(a.CreateTime).
			Fix("only the requester can complete it, with {}", "csm approval fetch "+id).Via(health.OpenApprovals)
	}
	return approvalPending.On(a.Name, "request %s waits for approval by a security officer until %s",
		id, duration.FormatTime(a.ExpireTime)).From(a.CreateTime).
		Fix("review it with {}, then approve or deny it", "csm approval get "+id).Via(health.OpenApprovals)
}

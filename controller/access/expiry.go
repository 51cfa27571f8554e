package access

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// expired selects one batch of the bindings that have ended at the time ?1.
const expired = `(subject, role, scope) IN (SELECT subject, role, scope FROM role_bindings WHERE expire_time BETWEEN 1 AND ?1
	ORDER BY 1, 2, 3 LIMIT 100)`

// setExpiry stores the expiry of an existing binding, and reports whether it differed.
func setExpiry(a *state.Apply, b rbac.Binding) (bool, error) {
	n, err := state.Affected(a.Exec(`UPDATE role_bindings SET expire_time = ?1
		WHERE subject = ?2 AND role = ?3 AND scope = ?4 AND expire_time <> ?1`,
		max(b.ExpireTime.UnixMilli(), 0), b.Subject, b.Role, b.Scope))
	return n > 0, err
}

// RemoveExpired deletes expired bindings, which puts their end into the audit log. They give no right even before that.
func RemoveExpired(ctx context.Context, store *state.Store, log state.Log, now time.Time) error {
	due, err := state.Select(ctx, store, state.Text, `SELECT subject FROM role_bindings WHERE `+expired, now.UnixMilli())
	if len(due) > 0 {
		_, err = log.Propose(ctx, state.Proposal{Actor: "system", Reason: "expired", Command: &clusterv1.ExpireRoleBindings{}})
	}
	return err
}

func applyExpiry(a *state.Apply, _ *clusterv1.ExpireRoleBindings) (*clusterv1.Empty, error) {
	return &clusterv1.Empty{}, unbind(a, expired, a.SteadyNow().UnixMilli())
}

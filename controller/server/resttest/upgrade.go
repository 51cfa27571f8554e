package resttest

import (
	"context"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Upgrades sets the upgrade status.
func (q *Quorum) Upgrades(u consensus.Upgrade) { q.set(func() { q.up = u }) }

// Upgrade returns the status that Upgrades set.
func (q *Quorum) Upgrade(context.Context) (consensus.Upgrade, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	u := q.up
	if u.Phase == "" {
		u.Phase = consensus.UpgradeNone
	}
	return u, nil
}

// FinalizeUpgrade refuses while a controller is behind, as the real one does.
func (q *Quorum) FinalizeUpgrade(ctx context.Context, _, _ string) (consensus.Upgrade, error) {
	u, err := q.Upgrade(ctx)
	if err != nil || u.Phase == consensus.UpgradeNone || state.OnlyTries(ctx) && len(u.Behind) == 0 {
		return u, err
	}
	if len(u.Behind) > 0 {
		return u, fault.New(fault.Refused, "controllers-behind", "the upgrade cannot be finalized: an older release runs on %s",
			strings.Join(u.Behind, ", ")).Do("install the new release there")
	}
	u.Phase = consensus.UpgradeFinalizing
	q.Upgrades(u)
	return u, nil
}

package fleetapi

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// replaceCompromisedLoop returns the loop that replaces certificates which were revoked for key compromise. After any other
// revocation an operator decides whether to run `csm node renew`.
func (d Deps) replaceCompromisedLoop() feature.Loop {
	return feature.Loop{Name: "replace certificates with compromised keys", AfterRestore: feature.Live, Leader: true,
		Every: 5 * time.Second,
		Run: func(ctx context.Context) error {
			var leaves []registry.Leaf
			err := d.Env.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
				found, err := lookup.CompromisedLeaves(ctx, q, d.Env.Clock.Now())
				for _, c := range found {
					leaves = append(leaves, registry.Leaf{Node: c.Node, Store: c.Store, SHA256: c.SHA256})
				}
				return err
			})
			if err != nil {
				return err
			}
			asked, err := d.Fleet.ReplaceLeaves(ctx, leaves, "the key of its certificate was revoked as compromised", "system")
			if len(asked) > 0 {
				d.Env.Logger.Warn("nodes replace certificates with compromised keys", "nodes", asked)
			}
			return err
		}}
}

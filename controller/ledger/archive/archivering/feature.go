package archivering

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger/keyspace"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

// tooManyWaiting is the number of waiting audit events from which an operator is warned.
const tooManyWaiting = 25 * fullBatch

// Feature returns the leader's loops, and what operators see of them.
func Feature(env feature.Env, m Mover, k *keyspace.Keyspace) feature.Feature {
	store := Store{Keyspace: k, Clock: env.Clock}
	// The connection reports its own problems, so the loops do not repeat them in the log.
	whileReady := func(run func(context.Context) error) func(context.Context) error {
		return func(ctx context.Context) error {
			if k.Ready() != nil || !m.Archive.Keys.Unsealed() {
				return nil
			}
			return run(ctx)
		}
	}
	return feature.Feature{
		Loops: []feature.Loop{
			{Name: "move audit events to Cassandra", Prunes: true, AfterRestore: feature.Held, Leader: true, Every: 10 * time.Second,
				Run: whileReady(m.Maintain)},
			{Name: "delete old segments on Cassandra", Prunes: true, AfterRestore: feature.Held, Leader: true, Every: 10 * time.Minute,
				Run: whileReady(func(ctx context.Context) error {
					return store.Sweep(ctx, m.Archive, env.Quorum.Linearize)
				})},
		},
		Conditions: m.conditions,
		Metrics:    []feature.Metrics{m.metrics()},
	}
}

var ledgerAuditBehind = health.Define(health.Kind{Type: "ledger-audit-behind", Scope: health.System,
	Severity: health.Warning, Check: health.CheckControllers, OfRecords: true,
	Doc: "Many audit events wait to be moved to Cassandra."})

func (m Mover) conditions(ctx context.Context) ([]health.Condition, error) {
	w, err := m.due(ctx)
	if err != nil || w.events < tooManyWaiting {
		return nil, err
	}
	return []health.Condition{ledgerAuditBehind.On(events.Name, "%d audit events wait in the state for Cassandra", w.events).
		Do(`this is normal during a migration; otherwise look for "move audit events to Cassandra" in the leader's log`)}, nil
}

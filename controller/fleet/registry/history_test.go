package registry_test

import (
	"context"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/ledgertest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func TestPruningBoundsAlarmsKeepsTheirCountAndForgetsScans(t *testing.T) {
	t.Parallel()
	commands := state.Module{Name: "history", Commands: func(r *state.Registry) {
		state.Handle(r, func(a *state.Apply, _ *clusterv1.TermStart) (*clusterv1.Empty, error) {
			return &clusterv1.Empty{}, fleetdb.RaiseAlarm(a, "token-reused", cluster, "")
		})
		state.Handle(r, func(a *state.Apply, _ *clusterv1.PruneHistory) (*clusterv1.Empty, error) {
			_, err := registry.PruneHistory(a)
			return &clusterv1.Empty{}, err
		})
	}}
	w := worldOf(t, registry.Module(), ledger.Module(ledgertest.AnyIssuer{}), commands)
	m := w.joined("n1")
	propose := func(p state.Proposal) {
		p.Actor = ann
		_, err := w.log.Propose(ctx, p)
		m.must(err)
	}
	for _, source := range []string{m.name, cluster + "/nodes/forgotten", "tenants/default/imports/legacy"} {
		propose(state.Proposal{Command: &clusterv1.UpsertFound{Node: source, Scan: []byte("scan"), Last: true,
			Found: []*clusterv1.FoundRecord{{Der: []byte(source), Path: "/etc/node.p12"}}}})
	}
	for range 1005 {
		propose(state.Proposal{Command: &clusterv1.TermStart{}})
	}
	propose(state.Proposal{Command: &clusterv1.PruneHistory{}})

	counts, err := w.Count(ctx)
	m.must(err)
	var alarms, bodies int
	m.must(w.log.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx, `SELECT (SELECT count(*) FROM fleet_alarms), count(*) FROM found_bodies`).Scan(&alarms, &bodies)
	}))
	if alarms != 1000 || counts.Alarms["token-reused"] != 1005 || bodies != 2 {
		t.Errorf("%d alarms, counted as %v; %d found certificates", alarms, counts.Alarms, bodies)
	}
}

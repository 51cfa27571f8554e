package handover

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// HandedOver is the audit event of a hand-over.
var HandedOver = events.Type{Name: "cluster.hand-over", Severity: events.Medium, Security: true,
	Doc: "CSM deleted its records of the roles and bundles of a released cluster. They keep their access."}

// Module returns the command of this package, which owns no table.
func Module() state.Module {
	return state.Module{Name: "handover", Commands: func(r *state.Registry) {
		state.HandleSince(r, state.Release13, applyHandOver)
		r.Audit(&clusterv1.HandOverCluster{}, HandedOver)
	}}
}

// applyHandOver deletes the bundles too, because a revocation would claim an end of access that CSM can no longer bring about.
func applyHandOver(a *state.Apply, c *clusterv1.HandOverCluster) (*clusterv1.Empty, error) {
	h, err := readHoldings(a.Context(), a.Querier(), c.Cluster)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(h.checkReleased(), h.checkNoLeak(), h.checkAllEnded()); err != nil {
		return nil, err
	}

	bundles, err := bundle.ForgetCluster(a, c.Cluster)
	if err != nil {
		return nil, err
	}
	if err := holder.ForgetBundles(a, bundles); err != nil {
		return nil, err
	}
	if h.isConnected() {
		if err := database.Forget(a, c.Cluster); err != nil {
			return nil, err
		}
	}

	a.Record(HandedOver.On(c.Cluster).With("superuser", c.Superuser).With("dropped", strings.Join(c.DroppedRoles, ", ")).
		With("bundles", strconv.Itoa(len(bundles))))
	return &clusterv1.Empty{}, nil
}

// Package refresh lets the holder of an application's certificate renew it, with no other credential.
//
// A renewal keeps the subject and the names, so it gives nothing but time and a new key. The application must allow it.
// Package holder stores who renews what.
package refresh

import (
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Module returns the command that extends a bundle's version together with its role.
func Module() state.Module {
	return state.Module{Name: "refresh", Commands: func(r *state.Registry) {
		r.Audit(&clusterv1.ExtendBundleVersion{}, bundle.Extended)
		state.Handle(r, applyExtend)
	}}
}

func applyExtend(a *state.Apply, c *clusterv1.ExtendBundleVersion) (*clusterv1.Empty, error) {
	cluster, role, err := bundle.Extend(a, c)
	if err != nil {
		return nil, err
	}
	return &clusterv1.Empty{}, database.SetExpiry(a, cluster, role, c.NotAfterMs)
}

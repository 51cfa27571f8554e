package registry

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// ClusterUpdated is the audit event of UpdateCluster.
var ClusterUpdated = events.Type{Name: "cluster.update", Severity: events.Low,
	Doc: "The Cassandra name or the preferred region of a cluster changed."}

// UpdateCluster changes the cluster_name that joining agents must report, and the region whose issuers are preferred. nil
// keeps a value. A cluster without a Cassandra name takes that of the next agent that joins.
func (f *Fleet) UpdateCluster(ctx context.Context, name string, cassandraName, region *string, actor string) error {
	_, err := f.propose(ctx, name, actor, "", &clusterv1.UpdateCluster{Name: name, CassandraName: cassandraName, Region: region})
	return err
}

func applyUpdateCluster(a *state.Apply, c *clusterv1.UpdateCluster) (*clusterv1.Empty, error) {
	n, err := state.Affected(a.Exec(`UPDATE clusters SET cassandra_name = coalesce(?, cassandra_name), region = coalesce(?, region),
		updated_ms = ?, revision = ? WHERE name = ?`, c.CassandraName, c.Region, a.Now.UnixMilli(), a.Index, c.Name))
	if err == nil && n == 0 {
		err = fleetdb.NoCluster(c.Name)
	}
	a.Touch(state.Updated, c.Name)
	return &clusterv1.Empty{}, err
}

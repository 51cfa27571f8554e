package nodenames

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// SharedSchema holds the names under which clients reach any node of a cluster. owner is the resource that needs the name.
const SharedSchema = `
CREATE TABLE shared_names (owner TEXT PRIMARY KEY, cluster TEXT NOT NULL, dns TEXT NOT NULL) STRICT, WITHOUT ROWID;
CREATE INDEX shared_names_cluster ON shared_names (cluster);`

// Share adds a DNS name to the next certificates of a cluster's nodes. It moves no store.
func Share(a *state.Apply, owner, cluster, dns string) error {
	_, err := a.Exec(`INSERT INTO shared_names VALUES (?,?,?)`, owner, cluster, dns)
	return err
}

// Unshare undoes Share.
func Unshare(a *state.Apply, owner string) error {
	_, err := a.Exec(`DELETE FROM shared_names WHERE owner = ?`, owner)
	return err
}

// Sharers returns the owners of a cluster's shared names, sorted.
func Sharers(ctx context.Context, q state.Querier, cluster string) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT owner FROM shared_names WHERE cluster = ? ORDER BY owner`, cluster)
}

// Shared returns the DNS names that the nodes of a cluster share, sorted.
func Shared(ctx context.Context, q state.Querier, cluster string) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT dns FROM shared_names WHERE cluster = ? ORDER BY dns`, cluster)
}

// WithShared returns the names of a store's certificate: the node's own, and those that its cluster shares. The
// internode store gets no shared name.
func (n Names) WithShared(ctx context.Context, q state.Querier, cluster, store string) (Names, error) {
	if store == "internode" || nodeconfig.PeerTrustOfStore(store) != nodeconfig.NoPeerCA {
		return n, nil
	}
	shared, err := Shared(ctx, q, cluster)
	if err != nil || len(shared) == 0 {
		return n, err
	}
	return Names{DNS: append(shared, n.DNS...), IPs: n.IPs}.Normalise()
}

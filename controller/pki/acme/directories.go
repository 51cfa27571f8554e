package acme

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Directory is one ACME endpoint of a tenant.
type Directory struct {
	Name, Tenant string
	Spec
	CreateTime, UpdateTime time.Time
	Revision               uint64
}

// Directories declares directories.
var Directories = &stored.Kind[Directory]{
	Noun: "ACME directory", Collection: "acmeDirectories", Hint: "`csm acme list` shows them",
	Table: "acme_directories", Max: 100, Readable: "ACME directories, and accounts with their contacts",
	Columns: func(d *Directory) stored.Columns {
		return stored.Columns{"name": &d.Name, "tenant": &d.Tenant, "spec": state.JSON(&d.Spec), "revision": &d.Revision,
			"create_ms": state.Millis(&d.CreateTime), "update_ms": state.Millis(&d.UpdateTime)}
	},
	Dependents: "acme_keys.directory acme_accounts.directory", OnDelete: expireOrders,
	Created: directorySet, Updated: directorySet, Deleted: directoryDeleted,
	Reasons: stored.Reasons{Missing: "no-acme-directory"},
}

// Path returns the path on the API port below which the directory's resources are.
func (d Directory) Path() string { return "/acme/" + d.Tenant + "/" + resource.Last(d.Name) }

// Reader reads the state of ACME.
type Reader struct {
	Store state.Viewer
	// Open decrypts the names and failures in the orders of a tenant that is bound to regions. It may be nil.
	Open func(ctx context.Context, text string) (string, error)
	// ClusterAuthority returns the authority that a cluster uses now.
	ClusterAuthority func(ctx context.Context, q state.Querier, cluster string) (string, error)
}

// Authority returns the full name of the authority that signs for a directory now.
func (r Reader) Authority(ctx context.Context, s Spec) (string, error) {
	if s.Cluster == "" {
		return s.Authority, nil
	}
	return state.Read(ctx, r.Store, func(ctx context.Context, q state.Querier) (string, error) {
		return r.ClusterAuthority(ctx, q, s.Cluster)
	})
}

func setDirectory(a *state.Apply, c *clusterv1.SetAcmeDirectory) error {
	return Directories.Save(a, stored.Change{Name: c.Name, Revision: c.Revision, Set: stored.Columns{"spec": c.Spec},
		Details: events.Values{"settings": string(c.Spec)}})
}

// expireOrders leaves the orders of a deleted directory to prune. Without their accounts, no request can use them.
func expireOrders(a *state.Apply, directory string) error {
	_, err := a.Exec(`UPDATE acme_orders SET delete_ms = 0 WHERE directory = ?`, directory)
	return err
}

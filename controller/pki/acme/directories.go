package acme

import (
	"context"
	"encoding/json"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxDirectories is the limit for each tenant.
const maxDirectories = 100

// Directory is one ACME endpoint of a tenant.
type Directory struct {
	Name, Tenant string
	Spec
	CreateTime, UpdateTime time.Time
	Revision               uint64
}

// DirectoryName returns the full name of a directory.
func DirectoryName(tenant, id string) string {
	return resource.Tenant(tenant) + "/acmeDirectories/" + id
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

func collect[T any](ctx context.Context, r Reader, scan func(state.Scanner) (T, error), query string, args ...any) ([]T, error) {
	return state.Read(ctx, r.Store, func(ctx context.Context, q state.Querier) ([]T, error) {
		return state.Collect(ctx, q, scan, query, args...)
	})
}

const selectDirectory = `SELECT name, tenant, spec, create_ms, update_ms, revision FROM acme_directories WHERE `

func scanDirectory(row state.Scanner) (d Directory, err error) {
	var spec []byte
	var created, updated int64
	if err := row.Scan(&d.Name, &d.Tenant, &spec, &created, &updated, &d.Revision); err != nil {
		return d, err
	}
	d.CreateTime, d.UpdateTime = state.Time(created), state.Time(updated)
	err = json.Unmarshal(spec, &d.Spec)
	return d, err
}

// Directory returns a directory by its full name.
func (r Reader) Directory(ctx context.Context, name string) (Directory, error) {
	found, err := collect(ctx, r, scanDirectory, selectDirectory+`name = ?`, name)
	return one(found, err, func() error { return noDirectory(name) })
}

// Directories returns the directories of a tenant, or of all tenants for "-".
func (r Reader) Directories(ctx context.Context, tenant string) ([]Directory, error) {
	return collect(ctx, r, scanDirectory, selectDirectory+`? IN (tenant, '-')`, tenant)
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

// directoryRevision returns 0 if there is no such directory.
func directoryRevision(a *state.Apply, name string) (revision uint64, err error) {
	_, err = state.Found(a.QueryRow(`SELECT revision FROM acme_directories WHERE name = ?`, name).Scan(&revision))
	return revision, err
}

func checkDirectory(a *state.Apply, name string) error {
	revision, err := directoryRevision(a, name)
	if err == nil && revision == 0 {
		return noDirectory(name)
	}
	return err
}

func setDirectory(a *state.Apply, c *clusterv1.SetAcmeDirectory) (*clusterv1.Empty, error) {
	tenant, verb := events.TenantOf(c.Name), state.Updated
	revision, err := directoryRevision(a, c.Name)
	switch {
	case err != nil:
	case revision != 0 && c.Revision == 0:
		err = fault.New(fault.Conflict, "exists", "the ACME directory %s exists", resource.Last(c.Name)).
			Do("update it, or choose another name")
	case revision != c.Revision:
		err = Changed(c.Name)
	case revision == 0:
		verb, err = state.Created, checkRoom(a, "acme_directories", "tenant", tenant, maxDirectories, "ACME directories in a tenant")
	}
	if err != nil {
		return nil, err
	}
	_, err = a.Exec(`INSERT INTO acme_directories VALUES (?1,?2,?3,?4,?4,?5)
		ON CONFLICT DO UPDATE SET spec = ?3, update_ms = ?4, revision = ?5`, c.Name, tenant, c.Spec, a.Now.UnixMilli(), int64(a.Index))
	a.Touch(verb, c.Name)
	a.Record(directorySet.On(c.Name).With("settings", string(c.Spec)))
	return &clusterv1.Empty{}, err
}

func deleteDirectory(a *state.Apply, c *clusterv1.DeleteAcmeDirectory) (*clusterv1.Empty, error) {
	if err := checkDirectory(a, c.Name); err != nil {
		return nil, err
	}
	a.Record(directoryDeleted.On(c.Name))
	return &clusterv1.Empty{}, removeDirectory(a, c.Name)
}

// removeDirectory leaves the orders to prune. Without their accounts, no request can use them.
func removeDirectory(a *state.Apply, name string) error {
	for _, rows := range []string{`acme_keys WHERE directory`, `acme_accounts WHERE directory`, `acme_directories WHERE name`} {
		if _, err := a.Exec(`DELETE FROM `+rows+` = ?`, name); err != nil {
			return err
		}
	}
	a.Touch(state.Deleted, name)
	_, err := a.Exec(`UPDATE acme_orders SET delete_ms = 0 WHERE directory = ?`, name)
	return err
}

// deleteTenant deletes a tenant's directories. It runs in Apply.
func deleteTenant(a *state.Apply, tenant string) error {
	names, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT name FROM acme_directories WHERE tenant = ? ORDER BY name`, tenant)
	for _, name := range names {
		if err == nil {
			err = removeDirectory(a, name)
		}
	}
	return err
}

// Changed returns the fault for a directory that has another revision than the caller has read.
func Changed(name string) error {
	return fault.New(fault.Stale, "etag", "%s has changed since you read it", name).Do("read it again, then decide")
}

func noDirectory(name string) error {
	return fault.New(fault.NotFound, "no-acme-directory", "there is no ACME directory %.100q", resource.Last(name)).
		Do("`csm acme list` shows them")
}

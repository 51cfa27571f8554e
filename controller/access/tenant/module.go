package tenant

import (
	"strings"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// changed is signalled whenever a row of tenants changes.
	changed = "system/tenants"
	// maxTenants bounds the table, which every controller keeps in memory.
	maxTenants = 10_000
)

const tables = `
CREATE TABLE tenants (
  id TEXT PRIMARY KEY,
  display_name TEXT NOT NULL DEFAULT '',
  state TEXT NOT NULL DEFAULT 'active',
  actor TEXT NOT NULL DEFAULT '',
  reason TEXT NOT NULL DEFAULT '',
  since_ms INTEGER NOT NULL DEFAULT 0,
  max_clusters INTEGER NOT NULL DEFAULT 0,
  max_nodes INTEGER NOT NULL DEFAULT 0,
  max_authorities INTEGER NOT NULL DEFAULT 0,
  max_certificates_per_day INTEGER NOT NULL DEFAULT 0,
  max_requests_per_second INTEGER NOT NULL DEFAULT 0,
  create_ms INTEGER NOT NULL,
  revision INTEGER NOT NULL DEFAULT 0
) STRICT, WITHOUT ROWID;
CREATE TABLE tenant_issue_counts (
  tenant TEXT PRIMARY KEY,
  day INTEGER NOT NULL,
  count INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
`

// implied selects the tenants of a state without their table, where a tenant is only a part of other resources' names.
const implied = `SELECT id, coalesce(min(at), 0) AS create_ms FROM (
  SELECT 'default' AS id, NULL AS at
  UNION ALL SELECT tenant, create_time FROM authorities WHERE name LIKE 'tenants/%'
  UNION ALL SELECT substr(name, 9, instr(substr(name, 9), '/') - 1), created_ms FROM clusters
  UNION ALL SELECT tenant, create_time FROM rules WHERE version = 1
) GROUP BY id`

// Module returns the tables and commands. It needs the tables of authorities, clusters and rules in the same state.
func Module() state.Module {
	return state.Module{
		Name:       "tenant",
		Migrations: []state.Migration{{Number: 910, SQL: tables}},
		Alterations: []state.Alteration{
			{Number: 911, SQL: `INSERT INTO tenants (id, create_ms) ` + implied},
			{Number: 9400},
			{Number: 9451},
		},
		Commands: func(r *state.Registry) {
			state.Handle(r, applyCreate)
			state.Handle(r, applyQuota)
			state.Handle(r, applyUpdate)
			state.Handle(r, func(a *state.Apply, c *clusterv1.SetTenantState) (*clusterv1.Empty, error) {
				return &clusterv1.Empty{}, applyState(a, c)
			})
			r.Audit(&clusterv1.CreateTenant{}, eventCreate)
			r.Audit(&clusterv1.UpdateTenant{}, eventUpdate)
			r.Audit(&clusterv1.SetTenantQuota{}, eventQuota)
			r.Audit(&clusterv1.SetTenantState{}, eventState)
			r.OnCreate(checkCreation)
		},
		TenantData: []state.TenantData{
			{Tables: "tenants", Readable: "The tenant: name, display name, state with its reason, and quota",
				Kept: "the name is never used again"},
			{Tables: "tenant_issue_counts.tenant", Readable: "Daily counts of certificates"},
		},
		AccessTables: "tenants",
	}
}

const selectTenants = `SELECT id, display_name, state, actor, reason, since_ms, max_clusters, max_nodes, max_authorities,
  max_certificates_per_day, max_requests_per_second, create_ms, revision FROM tenants `

func scanTenant(r state.Scanner) (t Tenant, err error) {
	q := &t.Quota
	err = r.Scan(&t.ID, &t.DisplayName, &t.State, &t.Actor, &t.Reason, state.Millis(&t.Since), &q.Clusters, &q.Nodes, &q.Authorities,
		&q.CertificatesPerDay, &q.RequestsPerSecond, state.Millis(&t.CreateTime), &t.Revision)
	return t, err
}

// read returns a tenant's row, or the zero Tenant if there is none.
func read(a *state.Apply, id string) (Tenant, error) {
	t, err := scanTenant(a.QueryRow(selectTenants+`WHERE id = ?`, id))
	if found, err := state.Found(err); !found {
		return Tenant{}, err
	}
	return t, nil
}

// readLive returns a tenant that exists and is not deleted.
func readLive(a *state.Apply, id string) (Tenant, error) {
	t, err := read(a, id)
	switch {
	case err != nil:
		return t, err
	case t.ID == "":
		return t, NotFound(id)
	case t.State == Deleted:
		return t, t.Refusal()
	}
	return t, nil
}

func touch(a *state.Apply, verb state.Verb, id string) {
	a.Touch(verb, resource.Tenant(id))
	a.Touch(state.Signalled, changed)
}

func applyCreate(a *state.Apply, c *clusterv1.CreateTenant) (*clusterv1.Empty, error) {
	t, err := read(a, c.Tenant)
	switch {
	case err != nil:
		return nil, err
	case t.State == Deleted:
		return nil, fault.New(fault.Conflict, "tenant-deleted", "the name %s belongs to a deleted tenant", t.ID).
			Do("choose another name; certificates and audit events still carry this one")
	case t.ID != "":
		return nil, fault.New(fault.Conflict, "tenant-exists", "tenant %s already exists", t.ID).Do("see `csm tenant get %s`", t.ID)
	}
	event := eventCreate.On(resource.Tenant(c.Tenant)).With("displayName", c.DisplayName)
	if len(c.Regions) > 0 {
		if err := keyring.BindNewTenant(a, c.Tenant, c.Regions); err != nil {
			return nil, err
		}
		event = event.With("regions", strings.Join(c.Regions, ","))
	}
	a.Record(event.Changed(nil, quotaOf(c.Quota).values()))
	return &clusterv1.Empty{}, insert(a, c.Tenant, c.DisplayName, quotaOf(c.Quota))
}

func insert(a *state.Apply, id, displayName string, q Quota) error {
	var n int
	if err := a.QueryRow(`SELECT count(*) FROM tenants`).Scan(&n); err != nil {
		return err
	}
	if n >= maxTenants {
		return fault.New(fault.Exhausted, "too-many-tenants", "a system can have at most %d tenants", maxTenants).
			Do("use an existing tenant")
	}
	_, err := a.Exec(`INSERT INTO tenants (id, display_name, create_ms) VALUES (?,?,?)`, id, displayName, a.Now.UnixMilli())
	if err != nil {
		return err
	}
	touch(a, state.Created, id)
	return writeQuota(a, id, q)
}

func applyState(a *state.Apply, c *clusterv1.SetTenantState) error {
	t, err := readLive(a, c.Tenant)
	if err != nil {
		return err
	}
	to, verb := State(c.State), state.Updated
	switch to {
	case t.State:
		return nil
	case Active, Suspended:
	case Deleted:
		verb = state.Deleted
		if err := applyDelete(a, t); err != nil {
			return err
		}
	default:
		return fault.New(fault.Invalid, "bad-state", "%.40q is not a state of tenants", c.State)
	}
	_, err = a.Exec(`UPDATE tenants SET state = ?, actor = ?, reason = ?, since_ms = ?, revision = ? WHERE id = ?`,
		c.State, a.Envelope.GetActor(), a.Envelope.GetReason(), a.Now.UnixMilli(), a.Index, t.ID)
	touch(a, verb, t.ID)
	a.Record(eventOfState[to].On(t.Name()).Changed(events.Values{"state": string(t.State)}, events.Values{"state": c.State}))
	return err
}

func applyDelete(a *state.Apply, t Tenant) error {
	if t.ID == resource.DefaultTenant {
		return fault.New(fault.Refused, "default-tenant", "the tenant default cannot be deleted").Do("suspend it instead")
	}
	// A stored cluster may use a CA of another tenant.
	from, to := below(t.ID)
	clusters, err := state.Collect(a.Context(), a.Querier(), state.Text,
		`SELECT name FROM clusters WHERE name > ?1 AND name < ?2 OR authority > ?1 AND authority < ?2 ORDER BY name`, from, to)
	switch {
	case err != nil:
		return err
	case len(clusters) > 0:
		return fault.New(fault.Refused, "tenant-has-clusters", "tenant %s is still used by %s (clusters in all: %d)",
			t.ID, clusters[0], len(clusters)).
			Do("remove and forget the nodes of each cluster, then run `csm cluster delete CLUSTER --reason ...`")
	case t.State != Suspended:
		return fault.New(fault.Refused, "tenant-not-suspended", "tenant %s is active", t.ID).
			Do("suspend it first, and see whether anything still needs it: `csm tenant suspend %s --reason ...`", t.ID)
	}
	return a.DeleteTenant(t.ID)
}

// below returns the bounds between which the names of a tenant's resources sort.
func below(id string) (from, to string) { return resource.Tenant(id) + "/", resource.Tenant(id) + "0" }

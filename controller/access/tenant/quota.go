package tenant

import (
	"context"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Quota limits a tenant. 0 means no limit.
type Quota struct {
	Clusters    uint32 `json:"clusters,omitempty" maximum:"1000000" example:"5" doc:"most clusters"`
	Nodes       uint32 `json:"nodes,omitempty" maximum:"1000000" example:"200" doc:"most nodes in all clusters"`
	Authorities uint32 `json:"authorities,omitempty" maximum:"1000000" example:"3" doc:"most CAs"`
	// CertificatesPerDay counts only certificates of applications.
	CertificatesPerDay uint32 `json:"certificatesPerDay,omitempty" maximum:"1000000000" example:"1000" doc:"most application certificates in a UTC day"`
	RequestsPerSecond  uint32 `json:"requestsPerSecond,omitempty" maximum:"1000000" example:"50" doc:"REST requests of all callers, on each controller"`
}

func (q Quota) message() *clusterv1.TenantQuota {
	return &clusterv1.TenantQuota{Clusters: q.Clusters, Nodes: q.Nodes, Authorities: q.Authorities,
		CertificatesPerDay: q.CertificatesPerDay, RequestsPerSecond: q.RequestsPerSecond}
}

func quotaOf(m *clusterv1.TenantQuota) Quota {
	return Quota{m.GetClusters(), m.GetNodes(), m.GetAuthorities(), m.GetCertificatesPerDay(), m.GetRequestsPerSecond()}
}

// Usage is what a tenant has.
type Usage struct {
	Clusters          uint32 `json:"clusters"`
	Nodes             uint32 `json:"nodes"`
	Authorities       uint32 `json:"authorities"`
	CertificatesToday uint32 `json:"certificatesToday" doc:"application certificates; counted only while they have a quota"`
}

func readUsage(ctx context.Context, q state.Querier, id string, now time.Time) (u Usage, err error) {
	from, to := below(id)
	err = q.QueryRowContext(ctx, `SELECT
		(SELECT count(*) FROM clusters WHERE name > ?1 AND name < ?2),
		(SELECT count(*) FROM nodes WHERE name > ?1 AND name < ?2),
		(SELECT count(*) FROM authorities WHERE name > ?1 AND name < ?2),
		(SELECT coalesce(max(count), 0) FROM tenant_issue_counts WHERE tenant = ?3 AND day = ?4)`, from, to, id, day(now)).
		Scan(&u.Clusters, &u.Nodes, &u.Authorities, &u.CertificatesToday)
	return u, err
}

// day numbers the UTC days.
func day(t time.Time) int64 { return t.Unix() / (24 * 3600) }

func applyQuota(a *state.Apply, c *clusterv1.SetTenantQuota) (*clusterv1.Empty, error) {
	t, err := readLive(a, c.Tenant)
	if err != nil {
		return nil, err
	}
	touch(a, state.Updated, t.ID)
	a.Record(eventQuota.On(t.Name()).Changed(t.Quota.values(), quotaOf(c.Quota).values()))
	return &clusterv1.Empty{}, writeQuota(a, t.ID, quotaOf(c.Quota))
}

func writeQuota(a *state.Apply, id string, q Quota) error {
	_, err := a.Exec(`UPDATE tenants SET max_clusters = ?, max_nodes = ?, max_authorities = ?, max_certificates_per_day = ?,
		max_requests_per_second = ?, revision = ? WHERE id = ?`,
		q.Clusters, q.Nodes, q.Authorities, q.CertificatesPerDay, q.RequestsPerSecond, a.Index, id)
	return err
}

// checkCreation runs for each resource that any command creates. It creates the tenant of its first resource, and
// enforces the quotas of clusters, nodes and authorities.
func checkCreation(a *state.Apply, name string) error {
	parts := strings.Split(name, "/")
	if len(parts) < 4 || parts[0] != "tenants" {
		return nil
	}
	id, collection := parts[1], parts[len(parts)-2]
	if collection == "certificates" { // see Guard
		return nil
	}
	t, err := read(a, id)
	switch {
	case err != nil:
		return err
	case t.ID == "":
		if err := resource.CheckID("tenant", id); err != nil {
			return err
		}
		a.RecordAlso(eventCreate.On(resource.Tenant(id)).With("createdBy", name))
		return insert(a, id, "", Quota{})
	case t.State == Deleted:
		return t.Refusal()
	}
	limit := map[string]uint32{"clusters": t.Quota.Clusters, "nodes": t.Quota.Nodes, "authorities": t.Quota.Authorities}[collection]
	if limit == 0 {
		return nil
	}
	u, err := readUsage(a.Context(), a.Querier(), id, a.Now)
	if err != nil {
		return err
	}
	if map[string]uint32{"clusters": u.Clusters, "nodes": u.Nodes, "authorities": u.Authorities}[collection] > limit {
		return quotaReached(id, collection, limit)
	}
	return nil
}

func quotaReached(id, what string, limit uint32) error {
	return fault.New(fault.Exhausted, "tenant-quota", "tenant %s has reached its quota of %s (%d)", id, what, limit).
		Do("ask an administrator of the system to raise it with `csm tenant set-quota %s`", id)
}

// Guard runs in Apply before a certificate is recorded. It applies the tenant's state and daily quota to certificates
// of applications. Certificates of nodes and of controllers always pass.
func Guard(a *state.Apply, c *clusterv1.RecordCertificate) error {
	if c.Tenant == "" || c.Node != "" {
		return nil
	}
	t, err := state.Recall(a, "tenant "+c.Tenant, func() (Tenant, error) { return read(a, c.Tenant) })
	if err != nil {
		return err
	}
	if t.State != Suspended && t.State != Deleted && t.Quota.CertificatesPerDay == 0 {
		return nil
	}
	if id, err := identity.Parse(a.Envelope.GetActor()); err == nil && id.Kind == identity.Controller {
		return nil // the certificate of its API port
	}
	if err := t.Refusal(); err != nil {
		return err
	}
	// At the quota the statement writes nothing and returns no row, so a flood of refusals costs no rollback.
	var n uint32
	counted, err := state.Found(a.QueryRow(`INSERT INTO tenant_issue_counts (tenant, day, count) VALUES (?1, ?2, 1)
		ON CONFLICT (tenant) DO UPDATE SET count = CASE WHEN day = ?2 THEN count + 1 ELSE 1 END, day = ?2
		WHERE day <> ?2 OR count < ?3 RETURNING count`, t.ID, day(a.Now), t.Quota.CertificatesPerDay).Scan(&n))
	if err != nil || counted {
		return err
	}
	return quotaReached(t.ID, "certificates per day", t.Quota.CertificatesPerDay)
}

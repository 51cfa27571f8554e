package jit

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// keepFor is how long a request stays listed. The audit log keeps the history.
const keepFor = 90 * 24 * time.Hour

const tables = `
CREATE TABLE access_requests (
  name TEXT PRIMARY KEY,
  cluster TEXT NOT NULL,
  requester TEXT NOT NULL,
  role TEXT NOT NULL,
  login_role TEXT NOT NULL,
  reason TEXT NOT NULL,
  approval TEXT NOT NULL,
  bundle TEXT NOT NULL,
  create_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX access_requests_cluster ON access_requests (cluster, create_ms);`

var eventGrant = events.Type{Name: "access-request.grant", Severity: events.Medium, Security: true,
	Doc: "A person got temporary access to a ring."}

// Events lists the types of this package's audit events.
var Events = []events.Type{eventGrant}

// Module returns the table and the command.
func Module() state.Module {
	return state.Module{
		Name:       "jit",
		Migrations: []state.Migration{{Number: 1121, SQL: tables}},
		Commands: func(r *state.Registry) {
			state.Handle(r, applyRecord)
			r.Audit(&clusterv1.RecordAccessRequest{}, eventGrant)
		},
		TenantData: []state.TenantData{{Tables: "access_requests.cluster", Readable: "Requests for temporary access"}},
	}
}

// Name returns the full name of a request. It has the ID of its approval.
func Name(cluster, id string) string { return cluster + "/accessRequests/" + id }

func applyRecord(a *state.Apply, c *clusterv1.RecordAccessRequest) (*clusterv1.Empty, error) {
	cluster := resource.Parent(c.Name)
	added, err := state.Affected(a.Exec(`INSERT OR IGNORE INTO access_requests VALUES (?,?,?,?,?,?,?,?,?)`,
		c.Name, cluster, c.Requester, c.Role, c.LoginRole, c.Reason, c.Approval, c.Bundle, a.Now.UnixMilli()))
	if err != nil || added == 0 {
		a.Routine()
		return &clusterv1.Empty{}, err
	}
	event := eventGrant.On(c.Name).With("requester", c.Requester).With("role", c.Role).With("purpose", c.Reason)
	event.Related = []string{c.Approval, c.Bundle, database.RoleName(cluster, c.LoginRole)}
	a.Touch(state.Created, c.Name)
	a.Record(event)
	_, err = a.Exec(`DELETE FROM access_requests WHERE cluster = ? AND create_ms < ?`, cluster, a.SteadyNow().Add(-keepFor).UnixMilli())
	return &clusterv1.Empty{}, err
}

// AccessRequest is temporary access that was approved and granted.
type AccessRequest struct {
	Name      string `json:"name" example:"tenants/default/clusters/prod-eu/accessRequests/k3m7q2xw4d"`
	Requester string `json:"requester" example:"user:alice"`
	Role      string `json:"role" example:"shop_reader"`
	Reason    string `json:"reason"`
	Approval  string `json:"approval"`
	Bundle    string `json:"bundle" doc:"the requester downloads it"`
	LoginRole string `json:"loginRole" doc:"the name under which Cassandra logs the sessions"`
	State     string `json:"state" enum:"pending,active,ending,ended,unknown" doc:"unknown: CSM no longer has a record of the login role"`
	database.Progress
	EndReason   string    `json:"endReason,omitempty"`
	CreateTime  time.Time `json:"createTime"`
	ExpireTime  time.Time `json:"expireTime,omitzero"`
	EndTime     time.Time `json:"endTime,omitzero" doc:"when the end was proved on the last node"`
	LastUseTime time.Time `json:"lastUseTime,omitzero"`
}

// List returns the requests of a cluster.
func (s Service) List(ctx context.Context, cluster string) ([]AccessRequest, error) {
	return s.read(ctx, `cluster = ?`, cluster)
}

// Get returns a request by its full name.
func (s Service) Get(ctx context.Context, name string) (AccessRequest, error) {
	found, err := s.read(ctx, `name = ?`, name)
	if err != nil {
		return AccessRequest{}, err
	}
	if len(found) == 0 {
		return AccessRequest{}, NotFound(name)
	}
	return found[0], nil
}

// NotFound returns the error for a request that does not exist, or that the caller may not see.
func NotFound(name string) error {
	return fault.New(fault.NotFound, "no-access-request", "there is no access request %.80q", resource.Last(name)).
		Do("see `csm db access list`; a request that waits for approval is in `csm approval list`")
}

func (s Service) read(ctx context.Context, condition, value string) ([]AccessRequest, error) {
	return state.Read(ctx, s.Database.Store, func(ctx context.Context, q state.Querier) ([]AccessRequest, error) {
		all, err := state.Collect(ctx, q, func(row state.Scanner) (r AccessRequest, err error) {
			err = row.Scan(&r.Name, &r.Requester, &r.Role, &r.LoginRole, &r.Reason, &r.Approval, &r.Bundle, state.Millis(&r.CreateTime))
			r.State = "unknown"
			return r, err
		}, `SELECT name, requester, role, login_role, reason, approval, bundle, create_ms FROM access_requests WHERE `+condition, value)
		for i := range all {
			r := &all[i]
			role, err := database.ReadRole(ctx, q, resource.Parent(r.Name), r.LoginRole)
			if fault.Is(err, fault.NotFound) {
				continue
			} else if err != nil {
				return nil, err
			}
			r.State, r.Progress, r.EndReason = role.State, role.Progress, role.EndReason
			r.ExpireTime, r.EndTime, r.LastUseTime = role.ExpireTime, role.EndTime, role.LastUseTime
		}
		return all, err
	})
}

package database

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The states of a role.
const (
	// Pending means that the ring does not yet have the role as declared.
	Pending = "pending"
	Active  = "active"
	// Ending means that the role may still have access on some node.
	Ending = "ending"
	Ended  = "ended"

	// dropped is the second half of Ending: DROP ROLE succeeded, and the proofs are missing. Only the table has it.
	dropped = "dropped"
)

// The sources of a role. Only its source changes a role.
const (
	FromFile   = "file"
	FromGroup  = "group"
	FromAPI    = "api"
	FromBundle = "bundle"
	// FromShell is an administrator's personal superuser.
	FromShell = "shell"
)

// Role is a Cassandra role that CSM owns.
type Role struct {
	// FullName is the resource name. Name, in Spec, is the name in Cassandra.
	FullName string `json:"name" example:"tenants/default/clusters/prod-eu/databaseRoles/shop_reader"`
	roles.Spec
	Source string `json:"source" enum:"file,group,api,bundle,shell"`
	Holder string `json:"holder,omitempty" doc:"the bundle or the person that the role is for"`
	State  string `json:"state" enum:"pending,active,ending,ended"`
	Progress
	EndReason   string    `json:"endReason,omitempty"`
	RevokedBy   string    `json:"revokedBy,omitempty" doc:"the access review that keeps the role from being created again"`
	CreateTime  time.Time `json:"createTime"`
	ActiveTime  time.Time `json:"activeTime,omitzero" doc:"when the ring first had the role"`
	ExpireTime  time.Time `json:"expireTime,omitzero"`
	EndTime     time.Time `json:"endTime,omitzero" doc:"when the end was proved on the last node"`
	LastUseTime time.Time `json:"lastUseTime,omitzero" doc:"when a survey last saw an open session, to within five minutes"`
	Revision    uint64    `json:"revision"`

	desired roles.Role
	// phase is State, or dropped. generation changes whenever the role needs other statements.
	phase      string
	generation uint64
	// spec and progress are the stored JSON.
	spec, progress string
}

// Progress is what the leader last found out about a role.
type Progress struct {
	Problem string     `json:"problem,omitempty" doc:"why the role is still pending or ending, or a difference that apply cannot undo"`
	Drift   []string   `json:"drift,omitempty" doc:"what was changed outside CSM, as the statements that would restore it"`
	Proofs  []EndProof `json:"proofs,omitempty"`

	Revived      string    `json:"revived,omitempty" doc:"why the role may give access that CSM has ended, as after a restore of Cassandra"`
	PasswordTime time.Time `json:"passwordTime,omitzero" doc:"the newest write to the role's password or login that CSM has seen"`
}

// EndProof is the end of a role on one node.
type EndProof struct {
	Node       string    `json:"node" example:"10.0.0.7:9042"`
	Datacenter string    `json:"datacenter"`
	EndTime    time.Time `json:"endTime,omitzero" doc:"when the node's caches have forgotten the role at the latest; absent while unproved"`
}

// Live reports whether the role should exist.
func (r Role) Live() bool { return r.State == Pending || r.State == Active }

// PasswordHash returns the hash that the role must have, or "" if CSM does not set its password.
func (r Role) PasswordHash() string { return r.desired.PasswordHash }

// RoleName returns the resource name of a role. A role name that is no valid ID is replaced by its hash.
func RoleName(cluster, role string) string {
	if resource.CheckID("role", role) != nil {
		sum := sha256.Sum256([]byte(role))
		role = hex.EncodeToString(sum[:12])
	}
	return cluster + "/databaseRoles/" + role
}

const selectRoles = `SELECT name, source, holder, state, generation, revision, create_ms, active_ms, expire_ms, end_ms, end_reason,
  revoked_by, status, spec, coalesce(last_ms, 0) FROM database_roles LEFT JOIN database_uses USING (cluster, role) WHERE `

func scanRole(row state.Scanner) (r Role, err error) {
	if err := row.Scan(&r.FullName, &r.Source, &r.Holder, &r.phase, &r.generation, &r.Revision, state.Millis(&r.CreateTime),
		state.Millis(&r.ActiveTime), state.Millis(&r.ExpireTime), state.Millis(&r.EndTime),
		&r.EndReason, &r.RevokedBy, &r.progress, &r.spec, state.Millis(&r.LastUseTime)); err != nil {
		return r, err
	}
	if r.State = r.phase; r.phase == dropped {
		r.State = Ending
	}
	if err := json.Unmarshal([]byte(r.spec), &r.desired); err != nil {
		return r, err
	}
	if r.Spec = r.desired.Spec; r.State != Pending { // the change is made, and what the role creates from now on is no drift
		r.desired.Narrowed = nil
	}
	return r, json.Unmarshal([]byte(r.progress), &r.Progress)
}

func findRole(ctx context.Context, q state.Querier, condition string, args ...any) (r Role, found bool, err error) {
	r, err = scanRole(q.QueryRowContext(ctx, selectRoles+condition, args...))
	found, err = state.Found(err)
	return r, found, err
}

func noRole(name string) error {
	return fault.New(fault.NotFound, "no-database-role", "CSM owns no role %.200q", name).Do("see `csm db roles`")
}

// ReadRole returns a role by its name in Cassandra.
func ReadRole(ctx context.Context, q state.Querier, cluster, role string) (Role, error) {
	r, found, err := findRole(ctx, q, `cluster = ? AND role = ?`, cluster, role)
	if err == nil && !found {
		err = noRole(role)
	}
	return r, err
}

// Role is ReadRole on this controller's state.
func (s *Service) Role(ctx context.Context, cluster, role string) (Role, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (Role, error) { return ReadRole(ctx, q, cluster, role) })
}

// RoleByName returns a role by its resource name.
func (s *Service) RoleByName(ctx context.Context, name string) (Role, error) {
	found, err := s.roles(ctx, `name = ?`, name)
	if err != nil {
		return Role{}, err
	}
	if len(found) == 0 {
		return Role{}, noRole(resource.Last(name))
	}
	return found[0], nil
}

// ReadRoles returns all roles of a cluster, ended ones included.
func ReadRoles(ctx context.Context, q state.Querier, cluster string) ([]Role, error) {
	return state.Collect(ctx, q, scanRole, selectRoles+`cluster = ? ORDER BY role`, cluster)
}

// Roles is ReadRoles on this controller's state.
func (s *Service) Roles(ctx context.Context, cluster string) ([]Role, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]Role, error) { return ReadRoles(ctx, q, cluster) })
}

// SharedRoles returns the active roles in a tenant's clusters, without the logins of single bundles and people.
func (s *Service) SharedRoles(ctx context.Context, tenant string) ([]Role, error) {
	return s.roles(ctx, `cluster > ?1 || '/' AND cluster < ?1 || '0' AND state = ?2 AND source IN (?3, ?4)`,
		resource.Tenant(tenant), Active, FromFile, FromAPI)
}

func (s *Service) rolesIn(ctx context.Context, cluster, phase string) ([]Role, error) {
	return s.roles(ctx, `cluster = ? AND state = ?`, cluster, phase)
}

func (s *Service) roles(ctx context.Context, condition string, args ...any) ([]Role, error) {
	return state.Select(ctx, s.Store, scanRole, selectRoles+condition+` ORDER BY role`, args...)
}

// LastUses returns when each role of a cluster last had an open session, regardless of its owner.
func (s *Service) LastUses(ctx context.Context, cluster string) (map[string]time.Time, error) {
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (map[string]time.Time, error) {
		uses := map[string]time.Time{}
		_, err := state.Collect(ctx, q, func(row state.Scanner) (role string, err error) {
			var ms int64
			err = row.Scan(&role, &ms)
			uses[role] = state.Time(ms)
			return role, err
		}, `SELECT role, last_ms FROM database_uses WHERE cluster = ?`, cluster)
		return uses, err
	})
}

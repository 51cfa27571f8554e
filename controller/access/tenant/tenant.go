// Package tenant owns the list of tenants, their state and their quotas.
//
// It refuses a resource that would exceed a quota or belong to a deleted tenant, and an application's certificate in a
// suspended tenant. It never refuses a node's certificate: no state of a tenant lets a running ring expire.
package tenant

import (
	"context"
	"time"

	"github.com/jonboulle/clockwork"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Config is the section tenants of controller.yaml.
type Config struct {
	// `true`: a write that names an unknown tenant creates it, with a warning. `false`: only `csm tenant create` does.
	CreateOnWrite bool `yaml:"create_on_write"`
}

// State is the state of a tenant.
type State string

// The states. A deleted tenant keeps its row, so that its name is never used again.
const (
	Active    State = "active"
	Suspended State = "suspended"
	Deleted   State = "deleted"
)

// Tenant owns CAs, keys, templates, policies and clusters.
type Tenant struct {
	// ID is the last segment of the tenant's name.
	ID, DisplayName string
	State           State
	// Actor, Reason and Since describe the last change of State.
	Actor, Reason string
	Since         time.Time
	Quota         Quota
	// CreateTime is zero if it is not known.
	CreateTime time.Time
	Revision   uint64
}

// Name returns the tenant's full name.
func (t Tenant) Name() string { return resource.Tenant(t.ID) }

// Tenants reads and changes tenants.
type Tenants struct {
	store *state.Store
	log   state.Log
	clock clockwork.Clock

	cached watched.Value[map[string]Tenant]
}

// New returns the tenants of a state.
func New(store *state.Store, log state.Log, clock clockwork.Clock) *Tenants {
	return &Tenants{store: store, log: log, clock: clock}
}

// Create creates a tenant, bound to regions if there are any.
func (s *Tenants) Create(ctx context.Context, id, displayName string, q Quota, actor string, regions ...string) error {
	return s.propose(ctx, id, actor, "", &clusterv1.CreateTenant{Tenant: id, DisplayName: displayName, Quota: q.message(), Regions: regions})
}

// SetQuota replaces a tenant's quota. Resources above the new quota stay.
func (s *Tenants) SetQuota(ctx context.Context, id string, q Quota, actor string) error {
	return s.propose(ctx, id, actor, "", &clusterv1.SetTenantQuota{Tenant: id, Quota: q.message()})
}

// SetState suspends, resumes or deletes a tenant. Only a suspended tenant without clusters can be deleted.
func (s *Tenants) SetState(ctx context.Context, id string, to State, reason, actor string) error {
	if reason == "" {
		return fault.NoReason()
	}
	return s.propose(ctx, id, actor, reason, &clusterv1.SetTenantState{Tenant: id, State: string(to)})
}

func (s *Tenants) propose(ctx context.Context, id, actor, reason string, command proto.Message) error {
	if err := resource.CheckID("tenant", id); err != nil {
		return err
	}
	_, err := s.log.Propose(ctx, state.Proposal{Command: command, Actor: actor, Tenant: id, Reason: reason})
	return err
}

// List returns all tenants by name, deleted ones included.
func (s *Tenants) List(ctx context.Context) ([]Tenant, error) {
	return state.Select(ctx, s.store, scanTenant, selectTenants+`ORDER BY id`)
}

// Find returns a tenant, even a deleted one. It serves every request, so it answers from memory when it can.
func (s *Tenants) Find(ctx context.Context, id string) (t Tenant, found bool, err error) {
	all, err := s.recent(ctx)
	t, found = all[id]
	return t, found, err
}

// recent returns all tenants, and reads them again only after one has changed.
func (s *Tenants) recent(ctx context.Context) (map[string]Tenant, error) {
	return s.cached.Get(s.store, []string{changed}, func(map[string]Tenant) (map[string]Tenant, error) {
		list, err := s.List(ctx)

		byID := make(map[string]Tenant, len(list))
		for _, t := range list {
			byID[t.ID] = t
		}
		return byID, err
	})
}

// Usage counts what a tenant has.
func (s *Tenants) Usage(ctx context.Context, id string) (Usage, error) {
	return state.Read(ctx, s.store, func(ctx context.Context, q state.Querier) (Usage, error) {
		return readUsage(ctx, q, id, s.clock.Now())
	})
}

// NotFound returns the error for a tenant that does not exist.
func NotFound(id string) *fault.Error {
	return fault.New(fault.NotFound, "no-tenant", "there is no tenant %.80q", id).Do("`csm tenant list` shows the tenants")
}

// Refusal returns the error for a request that the tenant's state does not allow, or nil if the tenant is active.
func (t Tenant) Refusal() error {
	switch since := t.Since.Format(time.RFC3339); t.State {
	case Suspended:
		return fault.New(fault.Refused, "tenant-suspended", "tenant %s was suspended at %s: %s", t.ID, since, t.Reason).
			Do("ask an administrator of the system to run `csm tenant resume %s --reason ...`", t.ID)
	case Deleted:
		return fault.New(fault.NotFound, "tenant-deleted", "tenant %s was deleted at %s: %s", t.ID, since, t.Reason).
			Do("use another tenant; the name of a deleted tenant is never used again")
	}
	return nil
}

package keyring

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The column regions is a space-separated list. It is empty after unbinding, until the tenant's keys are wrapped to
// every controller.
const residencySchema = `
CREATE TABLE tenant_bindings (
  tenant TEXT PRIMARY KEY,
  regions TEXT NOT NULL,
  since_ms INTEGER NOT NULL,
  narrowed_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
`

const (
	// BindingsChanged is signalled when the regions of a tenant change.
	BindingsChanged = "system/tenantBindings"
	// ReasonElsewhere is the fault reason when this controller may not open a tenant's keys.
	ReasonElsewhere = "resident-elsewhere"
)

// Binding lists the regions in which a tenant's data encryption keys may be opened, and the controllers that have them.
type Binding struct {
	Tenant string
	// Regions is sorted. It is empty after unbinding, until the last wrap is added.
	Regions []string
	// Since is when Regions last changed. Narrowed is when a change last took the keys from a controller, or zero.
	Since, Narrowed time.Time
	// Holders are the controllers in Regions that have all the keys, and Waiting are those that lack some. Strays are
	// controllers outside Regions that still have a key. Each list is sorted.
	Holders, Waiting, Strays []string
	// Active is the key for new data. It is empty until a holder has made one.
	Active string
	// StaleKeys counts the signing keys that are not yet sealed under Active.
	StaleKeys int
	Shredded  bool
}

// Allows reports whether controllers of a region may open the keys.
func (b Binding) Allows(region string) bool {
	return len(b.Regions) == 0 || slices.Contains(b.Regions, region)
}

// Settled reports whether the holders have nothing left to do.
func (b Binding) Settled() bool {
	return b.Shredded || len(b.Regions) > 0 && b.Active != "" && b.StaleKeys+len(b.Waiting)+len(b.Strays) == 0
}

func (b Binding) scope() string { return resource.Tenant(b.Tenant) }

// RegionsOf returns the regions that a tenant is bound to, or none. It may be called in Apply.
func RegionsOf(ctx context.Context, q state.Querier, tenant string) ([]string, error) {
	var regions string
	_, err := state.Found(q.QueryRowContext(ctx, `SELECT regions FROM tenant_bindings WHERE tenant = ?`, tenant).Scan(&regions))
	return strings.Fields(regions), err
}

// Bindings returns all bindings, sorted by tenant.
func Bindings(ctx context.Context, q state.Querier) ([]Binding, error) {
	all, err := state.Collect(ctx, q, scanBinding, selectBindings+` ORDER BY tenant`)
	for i := 0; err == nil && i < len(all); i++ {
		err = all[i].readKeys(ctx, q)
	}
	return all, err
}

// BindingOf returns the binding of a tenant, or nil.
func BindingOf(ctx context.Context, q state.Querier, tenant string) (*Binding, error) {
	b, err := scanBinding(q.QueryRowContext(ctx, selectBindings+` WHERE tenant = ?`, tenant))
	if found, err := state.Found(err); !found {
		return nil, err
	}
	return &b, b.readKeys(ctx, q)
}

const selectBindings = `SELECT tenant, regions, since_ms, narrowed_ms FROM tenant_bindings`

func scanBinding(row state.Scanner) (b Binding, err error) {
	var regions string
	err = row.Scan(&b.Tenant, &regions, state.Millis(&b.Since), state.Millis(&b.Narrowed))
	b.Regions = strings.Fields(regions)
	return b, err
}

// readKeys fills in the fields that derive from the tenant's keys and their wraps.
func (b *Binding) readKeys(ctx context.Context, q state.Querier) error {
	var usable int
	err := q.QueryRowContext(ctx, `SELECT coalesce(max(iif(state = 'active', id, '')), ''), count(*) FILTER (WHERE state <> 'shredded'),
		count(*) FILTER (WHERE state = 'shredded') > 0 FROM deks WHERE zone = ?`, b.scope()).Scan(&b.Active, &usable, &b.Shredded)
	if err != nil {
		return err
	}
	err = q.QueryRowContext(ctx, `SELECT count(*) FROM keys WHERE name > ?1 || '/' AND name < ?1 || '0' AND kind = 'software' AND dek <> ?2`,
		b.scope(), b.Active).Scan(&b.StaleKeys)
	if err != nil {
		return err
	}
	controllers, err := Controllers(ctx, q)
	if err != nil {
		return err
	}
	for _, c := range controllers {
		missing, err := missingDEKs(ctx, q, b.scope(), c.Name)
		switch {
		case err != nil:
			return err
		case b.Allows(c.Region) && len(missing) == 0:
			b.Holders = append(b.Holders, c.Name)
		case b.Allows(c.Region):
			b.Waiting = append(b.Waiting, c.Name)
		case len(missing) < usable:
			b.Strays = append(b.Strays, c.Name)
		}
	}
	return nil
}

// Controller is a member that can open the system's data encryption key.
type Controller struct {
	Recipient
	Region string
}

// Controllers returns the members that can open the system's data encryption key, sorted by name.
func Controllers(ctx context.Context, q state.Querier) ([]Controller, error) {
	return state.Collect(ctx, q, func(row state.Scanner) (c Controller, err error) { return c, row.Scan(&c.Name, &c.Public, &c.Region) },
		`SELECT m.name, w.recipient_public, m.region FROM members m JOIN dek_wraps w ON w.recipient = m.name
		JOIN deks d ON d.id = w.dek WHERE d.zone = '' AND d.state = 'active' ORDER BY m.name`)
}

// missingDEKs returns the keys of a scope that are not wrapped to a recipient.
func missingDEKs(ctx context.Context, q state.Querier, scope, recipient string) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT id FROM deks d WHERE zone = ? AND state <> 'shredded'
		AND NOT EXISTS (SELECT 1 FROM dek_wraps WHERE dek = d.id AND recipient = ?) ORDER BY id`, scope, recipient)
}

// mayReceive enforces residency: a bound key may be wrapped only to the recovery share and to members in its regions.
func mayReceive(ctx context.Context, q state.Querier, dek, recipient string) (bool, error) {
	var scope string
	if _, err := state.Found(q.QueryRowContext(ctx, `SELECT zone FROM deks WHERE id = ?`, dek).Scan(&scope)); err != nil {
		return false, err
	}
	return mayHold(ctx, q, scope, recipient)
}

func mayHold(ctx context.Context, q state.Querier, scope, recipient string) (bool, error) {
	regions, err := RegionsOf(ctx, q, resource.Segment(scope, "tenants"))
	if err != nil || len(regions) == 0 || recipient == RecoveryRecipient {
		return err == nil, err
	}
	var region string
	_, err = state.Found(q.QueryRowContext(ctx, `SELECT region FROM members WHERE name = ?`, recipient).Scan(&region))
	return slices.Contains(regions, region), err
}

func (k *Keyring) mayHold(ctx context.Context, scope, recipient string) (allowed bool, err error) {
	err = k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		allowed, err = mayHold(ctx, q, scope, recipient)
		return err
	})
	return allowed, err
}

// SetRegion sets the region in which the keyring runs. Call it before first use. The keyring then opens no key that is
// bound to other regions, even one that is wrapped to it. Such wraps exist after a controller moves, or when the
// recovery share restores a backup in another region.
func (k *Keyring) SetRegion(region string) { k.region = region }

// isHolder reports whether this keyring is both allowed and able to open all keys of a bound tenant.
func (k *Keyring) isHolder(b Binding) bool {
	return (k.region == "" || b.Allows(k.region)) && (k.recipient == RecoveryRecipient || slices.Contains(b.Holders, k.recipient))
}

// foreignScopes returns the scopes that are bound to other regions than this keyring's.
func (k *Keyring) foreignScopes(ctx context.Context, q state.Querier) (map[string]bool, error) {
	all, err := state.Collect(ctx, q, scanBinding, selectBindings)
	foreign := map[string]bool{}
	for _, b := range all {
		foreign[b.scope()] = k.region != "" && !b.Allows(k.region)
	}
	return foreign, err
}

func (k *Keyring) readBindings(ctx context.Context) (all []Binding, err error) {
	err = k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		all, err = Bindings(ctx, q)
		return err
	})
	return all, err
}

func (k *Keyring) bindingOf(ctx context.Context, tenant string) (b *Binding, err error) {
	err = k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		b, err = BindingOf(ctx, q, tenant)
		return err
	})
	return b, err
}

// CheckResident returns a fault with ReasonElsewhere if a tenant is bound and this controller cannot open its keys.
func (k *Keyring) CheckResident(ctx context.Context, tenant string) error {
	b, err := k.bindingOf(ctx, tenant)
	if err != nil || b == nil || k.isHolder(*b) {
		return err
	}
	return b.Unreachable()
}

// Unreachable returns the error for a request that needs the tenant's keys and reached no holder.
func (b Binding) Unreachable() *fault.Error {
	regions := strings.Join(b.Regions, ", ")
	switch {
	case len(b.Regions) == 0:
		return fault.New(fault.Unavailable, ReasonElsewhere, "this controller has not yet received the keys of tenant %s", b.Tenant).
			Do("try again")
	case len(b.Holders) == 0:
		return fault.New(fault.Unavailable, ReasonElsewhere, "tenant %s is bound to %s, and no controller there has its keys",
			b.Tenant, regions).
			Do("on a controller there, run `csm tenant bind %s --regions %s --recovery-share FILE --reason ...`", b.Tenant, strings.Join(b.Regions, ","))
	}
	return fault.New(fault.Unavailable, ReasonElsewhere, "tenant %s is bound to %s, and this request reached no controller there",
		b.Tenant, regions).
		Do("start or unseal %s, or send the request there", strings.Join(b.Holders, " or "))
}

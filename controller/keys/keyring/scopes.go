package keyring

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A scope is what one data encryption key encrypts: a tenant, "tenants/NAME", or the system, "". Shredding the key of a tenant makes its
// content unreadable and leaves the others alone.

// scopeOf is the scope of a key by its name.
func scopeOf(name string) string {
	if tenant := resource.Segment(name, "tenants"); tenant != "" {
		return resource.Tenant(tenant)
	}
	return ""
}

const shredded = "shredded"

func wasShredded(scope string) error {
	return fault.New(fault.Refused, "shredded", "the data encryption key of %s was shredded", scope).Do("use another tenant")
}

// checkAvailable tells a data encryption key that was destroyed on purpose, or is bound to other regions, from one that
// is damaged.
func (k *Keyring) checkAvailable(ctx context.Context, id string) error {
	var scope, status string
	err := k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		_, err := state.Found(q.QueryRowContext(ctx, `SELECT zone, state FROM deks WHERE id = ?`, id).Scan(&scope, &status))
		return err
	})
	switch {
	case err != nil:
		return err
	case status == shredded:
		return wasShredded(scope)
	}
	return k.CheckResident(ctx, resource.Segment(scope, "tenants"))
}

// DataKey is one data encryption key.
type DataKey struct {
	ID string
	// Scope is what it encrypts: "tenants/NAME", or empty for the system.
	Scope string
	// State is "active", "retired" (it opens older content) or "shredded".
	State      string
	CreateTime time.Time
	// Recipients can open it: controllers, and the recovery share.
	Recipients int
	// Keys counts the signing keys that it encrypts.
	Keys int
}

// DataKeys lists the data encryption keys, the newest first.
func (k *Keyring) DataKeys(ctx context.Context) (out []DataKey, err error) {
	err = k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		rows, err := q.QueryContext(ctx,
			`SELECT id, zone, state, create_time, (SELECT count(*) FROM dek_wraps w WHERE w.dek = d.id), (SELECT count(*) FROM keys k WHERE k.dek = d.id)
			FROM deks d ORDER BY create_time DESC, id`)
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			var d DataKey
			var created int64
			if err := rows.Scan(&d.ID, &d.Scope, &d.State, &created, &d.Recipients, &d.Keys); err != nil {
				return err
			}
			d.CreateTime = time.UnixMilli(created).UTC()
			out = append(out, d)
		}
		return rows.Err()
	})
	return out, err
}

// activeFor returns the data encryption key for new data in a scope. A tenant gets its own with its first key, once all
// controllers support that. Until then it uses the system's.
func (k *Keyring) activeFor(ctx context.Context, scope string) (string, dek, error) {
	if scope == "" {
		return k.active(ctx, "")
	}
	var last string
	var known bool
	err := k.store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		if known, err = state.InForce(ctx, q, schemaProtections); err != nil {
			return err
		}
		err = q.QueryRowContext(ctx, `SELECT state FROM deks WHERE zone = ? ORDER BY state`, scope).Scan(&last)
		if errors.Is(err, sql.ErrNoRows) {
			return nil
		}
		return err
	})
	switch {
	case err != nil:
		return "", dek{}, err
	case last == "active":
		return k.active(ctx, scope)
	case last == shredded:
		return "", dek{}, wasShredded(scope)
	case !known:
		return k.active(ctx, "")
	}
	if err := again(func() error { return k.addScope(ctx, scope) }); err != nil {
		return "", dek{}, err
	}
	return k.active(ctx, scope)
}

// SealFor is Seal under the data encryption key of the tenant that a resource belongs to by its name: shredding that key makes the blob
// unreadable too. Open reverses it.
func (k *Keyring) SealFor(ctx context.Context, name, aad string, plaintext Secret) ([]byte, error) {
	id, d, err := k.activeFor(ctx, scopeOf(name))
	if err != nil {
		return nil, err
	}
	return d.seal(id, aad, plaintext.b())
}

func (k *Keyring) addScope(ctx context.Context, scope string) error {
	if err := k.CheckResident(ctx, resource.Segment(scope, "tenants")); err != nil {
		return err
	}
	system, _, err := k.active(ctx, "")
	if err != nil {
		return err
	}
	recipients, err := k.recipients(ctx, system)
	if err != nil {
		return err
	}
	id, raw, err := newDEK()
	if err != nil {
		return err
	}
	defer raw.Zero()
	cmd := &clusterv1.AddDek{Dek: id, Scope: scope}
	if cmd.Canary, err = sealCanary(id, raw); err != nil {
		return err
	}
	for _, r := range recipients {
		if allowed, err := k.mayHold(ctx, scope, r.Recipient); err != nil {
			return err
		} else if !allowed {
			continue
		}
		w, err := wrap(id, raw, r.Recipient, r.RecipientPublic)
		if err != nil {
			return err
		}
		cmd.Wraps = append(cmd.Wraps, w)
	}
	err = k.propose(ctx, state.Proposal{Command: cmd, Actor: "system", Tenant: resource.Segment(scope, "tenants"),
		Reason: "this tenant has no active key"})
	if err != nil && !fault.HasReason(err, "dek-exists") { // another controller was faster
		return err
	}
	return k.Unseal(ctx)
}

// Shred destroys a tenant's data encryption keys for every controller and for the recovery share. It cannot be undone.
// Earlier copies of the state, such as backups, still hold the keys.
func (k *Keyring) Shred(ctx context.Context, tenant, actor, reason string) error {
	if _, _, err := k.activeFor(ctx, resource.Tenant(tenant)); err != nil && !fault.HasReason(err, ReasonElsewhere) {
		return err
	}
	// Keys that are older than the tenant's own data encryption key are under the system's.
	if _, err := k.reseal(ctx, Rotation{}, actor, reason); err != nil {
		return err
	}
	if err := k.propose(ctx,
		state.Proposal{Command: &clusterv1.ShredScope{Scope: resource.Tenant(tenant)}, Actor: actor, Tenant: tenant,
			Reason: reason}); err != nil {
		return err
	}
	return k.Unseal(ctx)
}

func addDEK(a *state.Apply, c *clusterv1.AddDek) (*clusterv1.Empty, error) {
	if c.Scope == "" || scopeOf(c.Scope) != c.Scope {
		return nil, fault.New(fault.Invalid, "bad-dek", "%.80q is not a tenant", c.Scope)
	}
	if b, err := BindingOf(a.Context(), a.Querier(), resource.Segment(c.Scope, "tenants")); err != nil {
		return nil, err
	} else if b != nil {
		return &clusterv1.Empty{}, addBoundDEK(a, *b, c)
	}
	var n int
	if err := a.QueryRow(`SELECT count(*) FROM deks WHERE zone = ?`, c.Scope).Scan(&n); err != nil {
		return nil, err
	}
	if n > 0 {
		return nil, fault.New(fault.Conflict, "dek-exists", "%s has a data encryption key", c.Scope)
	}
	system, err := activeDEK(a, "")
	if err != nil {
		return nil, err
	}
	if err := checkAllRecipients(a, system, c.Wraps); err != nil {
		return nil, err
	}
	return &clusterv1.Empty{}, insertDEK(a, c.Dek, c.Scope, c.Canary, c.Wraps)
}

func shredScope(a *state.Apply, c *clusterv1.ShredScope) (*clusterv1.Empty, error) {
	ids, err := state.Collect(a.Context(), a.Querier(), state.Text,
		`SELECT id FROM deks WHERE zone = ? AND state != 'shredded' ORDER BY id`, c.Scope)
	if err != nil {
		return nil, err
	}
	if c.Scope == "" || len(ids) == 0 {
		return nil, fault.New(fault.NotFound, "no-dek", "%.80q has no data encryption key", c.Scope).Do("see `csm key list`")
	}
	var elsewhere int
	err = a.QueryRow(`SELECT count(*) FROM keys WHERE kind = 'software' AND tenant = ? AND dek NOT IN (SELECT id FROM deks WHERE zone = ?)`,
		resource.Segment(c.Scope, "tenants"), c.Scope).
		Scan(&elsewhere)
	if err != nil {
		return nil, err
	}
	if elsewhere > 0 {
		return nil, fault.New(fault.Stale, "not-resealed", "%d keys of %s are encrypted by another data encryption key",
			elsewhere, c.Scope).Do("try again")
	}
	for _, id := range ids {
		if _, err := a.Exec(`DELETE FROM dek_wraps WHERE dek = ?`, id); err != nil {
			return nil, err
		}
		if _, err := a.Exec(`UPDATE deks SET state = 'shredded', canary = x'' WHERE id = ?`, id); err != nil {
			return nil, err
		}
		a.Touch(state.Updated, dekName(id))
	}
	return &clusterv1.Empty{}, nil
}

// KeysOf counts the signing keys of a tenant that are sealed in the state and can be opened.
func (k *Keyring) KeysOf(ctx context.Context, tenant string) (n int, err error) {
	err = k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx,
			`SELECT count(*) FROM keys WHERE kind = ? AND tenant = ? AND dek NOT IN (SELECT id FROM deks WHERE state = 'shredded')`,
			kindSoftware, tenant).Scan(&n)
	})
	return n, err
}

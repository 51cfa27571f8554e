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

// A scope is the data that one data encryption key encrypts: "tenants/NAME" for a tenant, or "" for the system.
// Shredding a tenant's key makes its data unreadable and does not affect other scopes.

// scopeOf returns the scope of the named resource.
func scopeOf(name string) string {
	if tenant := resource.Segment(name, "tenants"); tenant != "" {
		return resource.Tenant(tenant)
	}
	return ""
}

const shredded = "shredded"

func errShredded(scope string) error {
	return fault.New(fault.Refused, "shredded", "the data encryption key of %s was shredded", scope).Do("use another tenant")
}

// checkAvailable returns an error if a data encryption key was shredded or is bound to other regions. Callers use it to
// avoid reporting such a key as damaged.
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
		return errShredded(scope)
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
	// Recipients counts the controllers that can open it, plus the recovery share.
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

// ensureActiveDEK returns the data encryption key for new data in a scope, and creates it if the tenant has none.
func (k *Keyring) ensureActiveDEK(ctx context.Context, scope string) (string, dek, error) {
	if scope == "" {
		return k.loadActiveDEK(ctx, "")
	}
	var last string
	err := k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		err := q.QueryRowContext(ctx, `SELECT state FROM deks WHERE zone = ? ORDER BY state`, scope).Scan(&last)
		if errors.Is(err, sql.ErrNoRows) {
			return nil
		}
		return err
	})
	switch {
	case err != nil:
		return "", dek{}, err
	case last == "active":
		return k.loadActiveDEK(ctx, scope)
	case last == shredded:
		return "", dek{}, errShredded(scope)
	}
	if err := retryIfRotated(func() error { return k.createScopeDEK(ctx, scope) }); err != nil {
		return "", dek{}, err
	}
	return k.loadActiveDEK(ctx, scope)
}

// SealFor is like Seal, but uses the data encryption key of the tenant that owns the named resource. Shredding that key
// makes the blob unreadable too. Open reverses it.
func (k *Keyring) SealFor(ctx context.Context, name, aad string, plaintext Secret) ([]byte, error) {
	id, d, err := k.ensureActiveDEK(ctx, scopeOf(name))
	if err != nil {
		return nil, err
	}
	return d.seal(id, aad, plaintext.bytes())
}

func (k *Keyring) createScopeDEK(ctx context.Context, scope string) error {
	if err := k.CheckResident(ctx, resource.Segment(scope, "tenants")); err != nil {
		return err
	}
	system, _, err := k.loadActiveDEK(ctx, "")
	if err != nil {
		return err
	}
	recipients, err := k.readWraps(ctx, system)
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
		w, err := wrapDEK(id, raw, r.Recipient, r.RecipientPublic)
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
	if _, _, err := k.ensureActiveDEK(ctx, resource.Tenant(tenant)); err != nil && !fault.HasReason(err, ReasonElsewhere) {
		return err
	}
	// Signing keys that predate the tenant's own data encryption key are still sealed under the system's.
	if _, err := k.resealAll(ctx, Rotation{}, actor, reason); err != nil {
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

// CountKeys counts a tenant's software keys that have not been shredded.
func (k *Keyring) CountKeys(ctx context.Context, tenant string) (n int, err error) {
	err = k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx,
			`SELECT count(*) FROM keys WHERE kind = ? AND tenant = ? AND dek NOT IN (SELECT id FROM deks WHERE state = 'shredded')`,
			kindSoftware, tenant).Scan(&n)
	})
	return n, err
}

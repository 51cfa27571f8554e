package keyring

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// WrapFor wraps every DEK for another controller, after an administrator has compared the Fingerprint of kekPublic. It
// is audited, and needs an unsealed controller. A repeat with the same key is harmless. A different key for the same
// name is refused with reason "kek-changed".
func (k *Keyring) WrapFor(ctx context.Context, controllerName string, kekPublic []byte, actor string) error {
	if !k.Unsealed() {
		return errSealed()
	}
	return retryIfRotated(func() error { return k.wrapAll(ctx, controllerName, kekPublic, actor) })
}

// retryIfRotated retries an operation that lost a race with a new data encryption key.
func retryIfRotated(do func() error) (err error) {
	for range 4 {
		if err = do(); !fault.HasReason(err, "dek-rotated") {
			break
		}
	}
	return err
}

// wrapsAtOnce keeps a WrapDeks command far below the size limit, which allows a few hundred wraps.
const wrapsAtOnce = 64

// wrapAll wraps the system's active key first. From then on every new key must be wrapped to the controller too, so a
// second pass finds all keys that were created in between.
func (k *Keyring) wrapAll(ctx context.Context, controllerName string, kekPublic []byte, actor string) error {
	const (
		all     = `SELECT id FROM deks WHERE ? <> '' ORDER BY zone = '' AND state = 'active' DESC, id`
		missing = `SELECT id FROM deks d WHERE NOT EXISTS (SELECT 1 FROM dek_wraps WHERE dek = d.id AND recipient = ?) ORDER BY id`
	)
	reason := fmt.Sprintf("key encryption key of %s, sha256 %s", controllerName, Fingerprint(kekPublic))
	for _, query := range []string{all, missing} {
		ids, err := k.wrappableDEKs(ctx, query, controllerName)
		if err != nil {
			return err
		}
		for some := range slices.Chunk(ids, wrapsAtOnce) {
			cmd := &clusterv1.WrapDeks{}
			if cmd.Wraps, err = k.wrapOpenDEKs(some, controllerName, kekPublic); err != nil {
				return err
			}
			if err := k.propose(ctx, state.Proposal{Command: cmd, Actor: actor, Reason: reason}); err != nil {
				return err
			}
		}
	}
	return nil
}

// wrappableDEKs returns the IDs from query that this controller has opened and the named controller may receive.
func (k *Keyring) wrappableDEKs(ctx context.Context, query, controllerName string) (ids []string, err error) {
	if err := k.Unseal(ctx); err != nil { // load DEKs that other controllers have created
		return nil, err
	}
	opened := k.openDEKIDs()
	err = k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		all, err := state.Collect(ctx, q, state.Text, query, controllerName)
		if err != nil {
			return err
		}
		for _, id := range all {
			allowed, err := mayReceive(ctx, q, id, controllerName)
			if err != nil {
				return err
			}
			if _, open := slices.BinarySearch(opened, id); open && allowed {
				ids = append(ids, id)
			}
		}
		return nil
	})
	return ids, err
}

// openDEKIDs returns the IDs of the data encryption keys in memory, sorted.
func (k *Keyring) openDEKIDs() []string {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return slices.Sorted(maps.Keys(k.deks))
}

// Rotation is the result of Rotate.
type Rotation struct {
	// DEK is the id of the new data encryption key.
	DEK string
	// Resealed counts the signing keys that were re-encrypted.
	Resealed int
	// Exposed names the keys that the removed controller could open. A new DEK does not undo that, so rekey their
	// issuers if the controller may be compromised.
	Exposed []string
}

// Rotate replaces the active DEKs of the system and of each tenant, and re-encrypts every signing key. If removed is
// not empty, that recipient gets no new DEK and loses its old ones. The others keep the old DEKs for older blobs. If
// this controller is not a holder of a bound tenant, the holders do that tenant's part. It is safe to call Rotate again
// after a failure.
func (k *Keyring) Rotate(ctx context.Context, removed, actor, reason string) (Rotation, error) {
	if removed == k.recipient || removed == RecoveryRecipient {
		return Rotation{}, fault.New(fault.Invalid, "bad-recipient", "%q cannot be removed from here", removed).Do("ask another controller")
	}
	if err := k.Unseal(ctx); err != nil {
		return Rotation{}, err
	}
	all, err := k.ActiveDataKeys(ctx)
	if err != nil {
		return Rotation{}, err
	}
	var out Rotation
	if out.Exposed, err = k.keysExposedTo(ctx, removed); err != nil {
		return out, err
	}
	for _, d := range all {
		if err = retryIfRotated(func() error { out.DEK, err = k.rotateOne(ctx, d, removed, actor, reason); return err }); err != nil {
			return out, err
		}
	}
	return k.resealAll(ctx, out, actor, reason)
}

// keysExposedTo returns the software keys that a controller can open. That excludes keys of bound tenants whose DEKs it lacks.
func (k *Keyring) keysExposedTo(ctx context.Context, controller string) (names []string, err error) {
	if controller == "" {
		return nil, nil
	}
	err = k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		names, err = state.Collect(ctx, q, state.Text, `SELECT name FROM keys WHERE kind = ?1
			AND dek NOT IN (SELECT id FROM deks WHERE state = 'shredded')
			AND (tenant NOT IN (SELECT tenant FROM tenant_bindings) OR dek IN (SELECT dek FROM dek_wraps WHERE recipient = ?2))
			ORDER BY name`, kindSoftware, controller)
		return err
	})
	return names, err
}

// RotateTenant is Rotate for the data encryption key of one tenant.
func (k *Keyring) RotateTenant(ctx context.Context, tenant, actor, reason string) (out Rotation, err error) {
	scope := resource.Tenant(tenant)
	id, _, err := k.ensureActiveDEK(ctx, scope)
	elsewhere := fault.HasReason(err, ReasonElsewhere)
	if err != nil && !elsewhere {
		return out, err
	}
	if out.DEK, err = k.rotateOne(ctx, DataKey{ID: id, Scope: scope}, "", actor, reason); err != nil {
		return out, err
	}
	if !elsewhere {
		return k.resealAll(ctx, out, actor, reason)
	}
	if _, err := k.AwaitSettled(ctx, tenant); err != nil {
		return out, err
	}
	out.Resealed, err = k.CountKeys(ctx, tenant)
	return out, err
}

func (k *Keyring) rotateOne(ctx context.Context, old DataKey, removed, actor, reason string) (string, error) {
	switch b, err := k.bindingOf(ctx, resource.Segment(old.Scope, "tenants")); {
	case err != nil:
		return "", err
	case b != nil && removed != "": // rotating the system's key retires this one, if the removed controller had it
		return "", nil
	case b != nil:
		return k.rotateBound(ctx, *b, actor, reason)
	}
	recipients, err := k.readWraps(ctx, old.ID)
	if err != nil {
		return "", err
	}
	id, raw, err := newDEK()
	if err != nil {
		return "", err
	}
	defer raw.Zero()
	canary, err := sealCanary(id, raw)
	if err != nil {
		return "", err
	}
	cmd := &clusterv1.RotateDek{Dek: id, Previous: old.ID, Canary: canary, RemoveRecipient: removed, Zone: old.Scope}
	for _, r := range recipients {
		if r.Recipient == removed {
			continue
		}
		w, err := wrapDEK(id, raw, r.Recipient, r.RecipientPublic)
		if err != nil {
			return "", err
		}
		cmd.Wraps = append(cmd.Wraps, w)
	}
	if err := k.propose(ctx,
		state.Proposal{Command: cmd, Actor: actor, Tenant: resource.Segment(old.Scope, "tenants"), Reason: reason}); err != nil {
		return "", err
	}
	return id, k.Unseal(ctx)
}

func (k *Keyring) readWraps(ctx context.Context, dek string) (out []*clusterv1.DekWrap, err error) {
	err = k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		rows, err := q.QueryContext(ctx, `SELECT recipient, recipient_public FROM dek_wraps WHERE dek = ? ORDER BY recipient`, dek)
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			w := &clusterv1.DekWrap{}
			if err := rows.Scan(&w.Recipient, &w.RecipientPublic); err != nil {
				return err
			}
			out = append(out, w)
		}
		return rows.Err()
	})
	return out, err
}

// A Recipient can open the system's data encryption key, and so everything that is sealed under it.
type Recipient struct {
	// Name is a controller's name, or RecoveryRecipient.
	Name string
	// Public is the public key set in Tink's binary form.
	Public []byte
}

// Recipients returns the recipients of the system's active data encryption key, sorted by name.
func (k *Keyring) Recipients(ctx context.Context) ([]Recipient, error) {
	var id string
	err := k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx, `SELECT id FROM deks WHERE state = 'active' AND zone = ''`).Scan(&id)
	})
	if err != nil {
		return nil, err
	}
	wraps, err := k.readWraps(ctx, id)
	var out []Recipient
	for _, w := range wraps {
		out = append(out, Recipient{w.Recipient, w.RecipientPublic})
	}
	return out, err
}

// resealAll re-encrypts every software key that this controller can open under the active DEK of its scope.
func (k *Keyring) resealAll(ctx context.Context, out Rotation, actor, reason string) (Rotation, error) {
	bindings, err := k.readBindings(ctx)
	if err != nil {
		return out, err
	}
	return k.resealScopes(ctx, out, func(scope string) bool {
		return !slices.ContainsFunc(bindings, func(b Binding) bool { return b.scope() == scope && !k.isHolder(b) })
	}, actor, reason)
}

// resealScopes is like resealAll, for the wanted scopes only. It sends up to 100 keys per command.
func (k *Keyring) resealScopes(ctx context.Context, out Rotation, wanted func(scope string) bool, actor, reason string) (Rotation, error) {
	var old []*clusterv1.SealedKey
	err := k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		rows, err := q.QueryContext(ctx,
			`SELECT name, dek, sealed FROM keys WHERE kind = ? AND dek NOT IN (SELECT id FROM deks WHERE state = 'shredded') ORDER BY name`,
			kindSoftware)
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			s := &clusterv1.SealedKey{}
			if err := rows.Scan(&s.Name, &s.Dek, &s.Sealed); err != nil {
				return err
			}
			if wanted(scopeOf(s.Name)) {
				old = append(old, s)
			}
		}
		return rows.Err()
	})
	if err != nil {
		return out, err
	}
	cmd := &clusterv1.ResealKeys{}
	for i, s := range old {
		id, d, err := k.ensureActiveDEK(ctx, scopeOf(s.Name))
		if err != nil {
			return out, err
		}
		if s.Dek != id {
			plain, err := k.Open(ctx, keyAAD(s.Name), s.Sealed)
			if err != nil {
				return out, err
			}
			blob, err := d.seal(id, keyAAD(s.Name), plain.bytes())
			plain.Zero()
			if err != nil {
				return out, err
			}
			cmd.Keys = append(cmd.Keys, &clusterv1.SealedKey{Name: s.Name, Dek: id, Sealed: blob})
		}
		if len(cmd.Keys) == 100 || (i == len(old)-1 && len(cmd.Keys) > 0) {
			if err := k.propose(ctx, state.Proposal{Command: cmd, Actor: actor, Reason: reason}); err != nil {
				return out, err
			}
			out.Resealed += len(cmd.Keys)
			cmd = &clusterv1.ResealKeys{}
		}
	}
	return out, nil
}

// Holds reports whether a data encryption key is wrapped to a recipient.
func (k *Keyring) Holds(ctx context.Context, recipient string) (held bool, err error) {
	err = k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM dek_wraps WHERE recipient = ?)`, recipient).Scan(&held)
	})
	return held, err
}

package keyring

import (
	"context"
	"fmt"
	"maps"
	"math"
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
		return sealed()
	}
	return again(func() error { return k.wrapAll(ctx, controllerName, kekPublic, actor) })
}

// again retries an operation that lost a race with a new data encryption key.
func again(do func() error) (err error) {
	for range 4 {
		if err = do(); !fault.HasReason(err, "dek-rotated") {
			break
		}
	}
	return err
}

// wrapsAtOnce keeps a WrapDeks far below the size limit of a command, which holds a few hundred.
const wrapsAtOnce = 64

// wrapAll starts with the system's active key. From then on every new key must be wrapped to the controller too, so the
// second pass finds all that were made in between.
func (k *Keyring) wrapAll(ctx context.Context, controllerName string, kekPublic []byte, actor string) error {
	const (
		all     = `SELECT id FROM deks WHERE ? <> '' ORDER BY zone = '' AND state = 'active' DESC, id`
		missing = `SELECT id FROM deks d WHERE NOT EXISTS (SELECT 1 FROM dek_wraps WHERE dek = d.id AND recipient = ?) ORDER BY id`
	)
	many, err := state.Read(ctx, k.store, func(ctx context.Context, q state.Querier) (bool, error) {
		return state.InForce(ctx, q, schemaManyKeys)
	})
	if err != nil {
		return err
	}
	atOnce := wrapsAtOnce
	if !many { // Apply still wants all active keys in one command
		atOnce = math.MaxInt
	}
	reason := fmt.Sprintf("key encryption key of %s, sha256 %s", controllerName, Fingerprint(kekPublic))
	for _, query := range []string{all, missing} {
		ids, err := k.wrappable(ctx, query, controllerName)
		if err != nil {
			return err
		}
		for some := range slices.Chunk(ids, atOnce) {
			cmd := &clusterv1.WrapDeks{}
			if cmd.Wraps, err = k.wrapSome(some, controllerName, kekPublic); err != nil {
				return err
			}
			if err := k.propose(ctx, state.Proposal{Command: cmd, Actor: actor, Reason: reason}); err != nil {
				return err
			}
		}
	}
	return nil
}

// wrappable returns those keys of a query that this controller has opened and the other one may receive.
func (k *Keyring) wrappable(ctx context.Context, query, controllerName string) (ids []string, err error) {
	if err := k.Unseal(ctx); err != nil { // DEKs that others made since
		return nil, err
	}
	opened := k.opened()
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

// opened returns the IDs of the data encryption keys in memory, sorted.
func (k *Keyring) opened() []string {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return slices.Sorted(maps.Keys(k.deks))
}

// Rotation says what Rotate did.
type Rotation struct {
	// DEK is the id of the new data encryption key.
	DEK string
	// Resealed counts the keys put under it.
	Resealed int
	// Exposed names the keys that the removed controller could open. A new DEK does not undo that, so rekey their
	// issuers if the controller may be compromised.
	Exposed []string
}

// Rotate replaces the active DEKs of the system and of each tenant, and re-encrypts every signing key. The recipient
// removed, if not empty, gets no new DEK and loses its old ones. The others keep the old DEKs for older blobs. It is
// safe to call again after a failure. The holders of a bound tenant do its part, if this controller is not one of them.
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
	if out.Exposed, err = k.openedBy(ctx, removed); err != nil {
		return out, err
	}
	for _, d := range all {
		if err = again(func() error { out.DEK, err = k.rotateOne(ctx, d, removed, actor, reason); return err }); err != nil {
			return out, err
		}
	}
	return k.reseal(ctx, out, actor, reason)
}

// openedBy returns the software keys that a controller can open: all but those of bound tenants whose keys it lacks.
func (k *Keyring) openedBy(ctx context.Context, controller string) (names []string, err error) {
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
	id, _, err := k.activeFor(ctx, scope)
	elsewhere := fault.HasReason(err, ReasonElsewhere)
	if err != nil && !elsewhere {
		return out, err
	}
	if out.DEK, err = k.rotateOne(ctx, DataKey{ID: id, Scope: scope}, "", actor, reason); err != nil {
		return out, err
	}
	if !elsewhere {
		return k.reseal(ctx, out, actor, reason)
	}
	if _, err := k.AwaitSettled(ctx, tenant); err != nil {
		return out, err
	}
	out.Resealed, err = k.KeysOf(ctx, tenant)
	return out, err
}

func (k *Keyring) rotateOne(ctx context.Context, old DataKey, removed, actor, reason string) (string, error) {
	switch b, err := k.bindingOf(ctx, resource.Segment(old.Scope, "tenants")); {
	case err != nil:
		return "", err
	case b != nil && removed != "": // the rotation of the system's key retires it, if the removed controller had it
		return "", nil
	case b != nil:
		return k.rotateBound(ctx, *b, actor, reason)
	}
	recipients, err := k.recipients(ctx, old.ID)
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
		w, err := wrap(id, raw, r.Recipient, r.RecipientPublic)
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

func (k *Keyring) recipients(ctx context.Context, dek string) (out []*clusterv1.DekWrap, err error) {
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

// Recipient can open the data encryption key, and with it everything that is sealed.
type Recipient struct {
	// Name of a controller, or RecoveryRecipient.
	Name string
	// Public is its public key set (tink, binary).
	Public []byte
}

// Recipients returns the recipients of the newest data encryption key, sorted by name.
func (k *Keyring) Recipients(ctx context.Context) ([]Recipient, error) {
	var id string
	err := k.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx, `SELECT id FROM deks WHERE state = 'active' AND zone = ''`).Scan(&id)
	})
	if err != nil {
		return nil, err
	}
	wraps, err := k.recipients(ctx, id)
	var out []Recipient
	for _, w := range wraps {
		out = append(out, Recipient{w.Recipient, w.RecipientPublic})
	}
	return out, err
}

// reseal puts every software key that this controller can open under the active DEK of its scope.
func (k *Keyring) reseal(ctx context.Context, out Rotation, actor, reason string) (Rotation, error) {
	bindings, err := k.bindings(ctx)
	if err != nil {
		return out, err
	}
	return k.resealScopes(ctx, out, func(scope string) bool {
		return !slices.ContainsFunc(bindings, func(b Binding) bool { return b.scope() == scope && !k.holds(b) })
	}, actor, reason)
}

// resealScopes is reseal for some scopes. It sends a hundred keys in a command.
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
		id, d, err := k.activeFor(ctx, scopeOf(s.Name))
		if err != nil {
			return out, err
		}
		if s.Dek != id {
			plain, err := k.Open(ctx, keyAAD(s.Name), s.Sealed)
			if err != nil {
				return out, err
			}
			blob, err := d.seal(id, keyAAD(s.Name), plain.b())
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

package keyring

import (
	"context"
	"fmt"
	"sort"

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

func (k *Keyring) wrapAll(ctx context.Context, controllerName string, kekPublic []byte, actor string) error {
	if err := k.Unseal(ctx); err != nil { // DEKs that others made since
		return err
	}
	k.mu.RLock()
	cmd := &clusterv1.WrapDeks{}
	ids := make([]string, 0, len(k.deks))
	for id := range k.deks {
		ids = append(ids, id)
	}
	sort.Strings(ids)
	var err error
	for _, id := range ids {
		var w *clusterv1.DekWrap
		if w, err = wrap(id, k.deks[id].raw, controllerName, kekPublic); err != nil {
			break
		}
		cmd.Wraps = append(cmd.Wraps, w)
	}
	k.mu.RUnlock()
	if err != nil {
		return err
	}
	return k.propose(ctx, state.Proposal{Command: cmd, Actor: actor,
		Reason: fmt.Sprintf("key encryption key of %s, sha256 %s", controllerName, Fingerprint(kekPublic))})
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
// safe to call again after a failure.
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
	for _, d := range all {
		if err = again(func() error { out.DEK, err = k.rotateOne(ctx, d, removed, actor, reason); return err }); err != nil {
			return out, err
		}
	}
	return k.reseal(ctx, out, removed, actor, reason)
}

// RotateTenant is Rotate for the data encryption key of one tenant.
func (k *Keyring) RotateTenant(ctx context.Context, tenant, actor, reason string) (out Rotation, err error) {
	scope := resource.Tenant(tenant)
	id, _, err := k.activeFor(ctx, scope)
	if err != nil {
		return out, err
	}
	if out.DEK, err = k.rotateOne(ctx, DataKey{ID: id, Scope: scope}, "", actor, reason); err != nil {
		return out, err
	}
	return k.reseal(ctx, out, "", actor, reason)
}

func (k *Keyring) rotateOne(ctx context.Context, old DataKey, removed, actor, reason string) (string, error) {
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

// reseal puts every software key under the active DEK of its scope, a hundred to a command.
func (k *Keyring) reseal(ctx context.Context, out Rotation, removed, actor, reason string) (Rotation, error) {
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
			old = append(old, s)
		}
		return rows.Err()
	})
	if err != nil {
		return out, err
	}
	cmd := &clusterv1.ResealKeys{}
	for i, s := range old {
		if removed != "" {
			out.Exposed = append(out.Exposed, s.Name)
		}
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

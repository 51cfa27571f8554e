package keyring

import (
	"bytes"
	"database/sql"
	"errors"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Module registers the keyring's tables and commands. Apply calls the guards before it shreds a key.
func Module(guards ...ShredGuard) state.Module {
	return state.Module{
		Name: "keyring",
		Migrations: []state.Migration{
			{Number: 200, SQL: schema},
			{Number: 210, SQL: protectionSchema},
			{Number: 220, SQL: renewalSchema},
			{Number: 1330, SQL: residencySchema},
			{Number: 10260, SQL: shareSchema, Opens: "a recovery share that waits on the controllers, and a host key outside the data folder"},
		},
		Alterations: []state.Alteration{{Number: 861}, {Number: 1380}},
		Commands: func(r *state.Registry) {
			state.Handle(r, initialiseKeyring)
			state.Handle(r, wrapDeks)
			state.Handle(r, rotateDEK)
			state.Handle(r, resealKeys)
			state.Handle(r, createKey)
			state.Handle(r, holdKey)
			state.Handle(r, addDEK)
			state.Handle(r, guardedShred(guards))
			state.Handle(r, setCustodians)
			state.Handle(r, giveShare)
			state.Handle(r, reportKEK)
			state.Handle(r, askRotation)
			state.Handle(r, replaceRecovery)
			state.Handle(r, rewrapDeks)
			state.Handle(r, rewrapHeldKey)
			state.Handle(r, shareDEKs)
			state.Handle(r, retireDEK)
			registerShares(r)
		},
		TenantData: []state.TenantData{
			{Tables: "keys key_protections deks dek_wraps tenant_bindings",
				Readable: "Public keys, where the private keys are, and the tenant's regions", Kept: "a second command shreds the keys"},
			{Tables: "keys", Protected: "Private keys of CAs, unless an HSM or Vault holds them",
				Kept: "the shredding of the tenant's keys makes them unreadable"},
		},
		SystemTables: "keks custodians recovery_shares",
	}
}

const schema = `
CREATE TABLE deks (
  id TEXT PRIMARY KEY,
  zone TEXT NOT NULL,
  state TEXT NOT NULL,
  canary BLOB NOT NULL,
  create_time INTEGER NOT NULL
) WITHOUT ROWID;
CREATE UNIQUE INDEX deks_active ON deks (zone) WHERE state = 'active';
CREATE TABLE dek_wraps (
  dek TEXT NOT NULL,
  recipient TEXT NOT NULL,
  recipient_public BLOB NOT NULL,
  wrapped BLOB NOT NULL,
  create_time INTEGER NOT NULL,
  PRIMARY KEY (dek, recipient)
) WITHOUT ROWID;
CREATE TABLE keys (
  name TEXT PRIMARY KEY,
  tenant TEXT NOT NULL,
  zone TEXT NOT NULL,
  kind TEXT NOT NULL,
  algorithm TEXT NOT NULL,
  public BLOB NOT NULL,
  dek TEXT NOT NULL,
  sealed BLOB NOT NULL,
  create_time INTEGER NOT NULL,
  revision INTEGER NOT NULL
) WITHOUT ROWID;
`

// activeDEK returns the key that encrypts new data in a scope. The column zone holds the scope.
func activeDEK(a *state.Apply, scope string) (string, error) {
	var id string
	err := a.QueryRow(`SELECT id FROM deks WHERE state = 'active' AND zone = ?`, scope).Scan(&id)
	if errors.Is(err, sql.ErrNoRows) {
		return "", nil
	}
	return id, err
}

func insertDEK(a *state.Apply, id, zone string, canary []byte, wraps []*clusterv1.DekWrap) error {
	if id == "" || len(canary) == 0 || len(wraps) == 0 {
		return fault.New(fault.Invalid, "bad-dek", "a data encryption key needs an id, a canary and a recipient")
	}
	now := a.Now.UnixMilli()
	if _, err := a.Exec(`INSERT INTO deks (id, zone, state, canary, create_time) VALUES (?, ?, 'active', ?, ?)`, id, zone,
		canary, now); err != nil {
		return err
	}
	for _, w := range wraps {
		if w.Dek != id {
			return fault.New(fault.Invalid, "bad-dek", "a wrap names another data encryption key")
		}
		if err := insertAllowedWrap(a, w); err != nil {
			return err
		}
	}
	a.Touch(state.Created, dekName(id))
	return nil
}

func dekName(id string) string { return DEKs + id }

func insertWrap(a *state.Apply, w *clusterv1.DekWrap) error {
	_, err := a.Exec(`INSERT OR REPLACE INTO dek_wraps (dek, recipient, recipient_public, wrapped, create_time) VALUES (?, ?, ?, ?, ?)`,
		w.Dek, w.Recipient, w.RecipientPublic, w.Wrapped, a.Now.UnixMilli())
	return err
}

func initialiseKeyring(a *state.Apply, c *clusterv1.InitialiseKeyring) (*clusterv1.Empty, error) {
	id, err := activeDEK(a, c.Zone)
	if err != nil {
		return nil, err
	}
	if id != "" {
		return nil, fault.New(fault.Conflict, "keyring-initialised", "the keyring has a data encryption key").
			Do("join this controller to the system instead of making a new one")
	}
	return &clusterv1.Empty{}, insertDEK(a, c.Dek, c.Zone, c.Canary, c.Wraps)
}

func wrapDeks(a *state.Apply, c *clusterv1.WrapDeks) (*clusterv1.Empty, error) {
	for _, w := range c.Wraps {
		var n int
		if err := a.QueryRow(`SELECT count(*) FROM deks WHERE id = ?`, w.Dek).Scan(&n); err != nil {
			return nil, err
		}
		if n == 0 {
			return nil, fault.New(fault.Stale, "dek-rotated", "there is no data encryption key %.64q", w.Dek).Do("try again")
		}
		public, err := recipientPublic(a, w.Recipient)
		if err != nil {
			return nil, err
		}
		if public != nil && !bytes.Equal(public, w.RecipientPublic) {
			return nil, fault.New(fault.Refused, "kek-changed", "%s had another key encryption key before", w.Recipient).
				Do("remove that controller first: it may be an impostor under its name")
		}
		if err := insertAllowedWrap(a, w); err != nil {
			return nil, err
		}
		a.Touch(state.Signalled, resource.Controller(w.Recipient))
	}
	return &clusterv1.Empty{}, checkSystemKeyWrapped(a, c.Wraps)
}

// checkSystemKeyWrapped refuses wraps for a recipient that lacks the system's active key, which was replaced after the
// proposer's read.
func checkSystemKeyWrapped(a *state.Apply, wraps []*clusterv1.DekWrap) error {
	for _, w := range wraps {
		if public, err := recipientPublic(a, w.Recipient); err != nil {
			return err
		} else if public == nil {
			return fault.New(fault.Stale, "dek-rotated", "a data encryption key was made meanwhile").Do("try again")
		}
	}
	return nil
}

func rotateDEK(a *state.Apply, c *clusterv1.RotateDek) (*clusterv1.Empty, error) {
	id, err := activeDEK(a, c.Zone)
	if err != nil {
		return nil, err
	}
	if id == "" || id != c.Previous {
		return nil, fault.New(fault.Stale, "dek-rotated", "the active data encryption key is another than the proposer saw").Do("try again")
	}
	for _, w := range c.Wraps {
		if w.Recipient == c.RemoveRecipient {
			return nil, fault.New(fault.Invalid, "bad-recipient", "%s is removed and cannot get the new key", w.Recipient)
		}
	}
	if c.RemoveRecipient != "" && c.Zone == "" {
		if err := deleteBoundWraps(a, c.RemoveRecipient); err != nil {
			return nil, err
		}
	}
	if c.RemoveRecipient != "" {
		// The system's key goes last, so that the remaining wraps reveal an interrupted removal.
		if _, err := a.Exec(`DELETE FROM dek_wraps WHERE recipient = ? AND (? = '' OR dek IN (SELECT id FROM deks WHERE zone = ?))`,
			c.RemoveRecipient, c.Zone, c.Zone); err != nil {
			return nil, err
		}
		if _, err := a.Exec(`DELETE FROM keks WHERE recipient = ?`, c.RemoveRecipient); err != nil {
			return nil, err
		}
	}
	if err := checkAllRecipients(a, id, c.Wraps); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`UPDATE deks SET state = 'retired' WHERE id = ?`, id); err != nil {
		return nil, err
	}
	a.Touch(state.Updated, dekName(id))
	return &clusterv1.Empty{}, insertDEK(a, c.Dek, c.Zone, c.Canary, c.Wraps)
}

// checkAllRecipients refuses a rotation that omits a recipient, which joined or changed its key after the proposer's read.
func checkAllRecipients(a *state.Apply, previous string, wraps []*clusterv1.DekWrap) error {
	rows, err := a.Query(`SELECT recipient, recipient_public FROM dek_wraps WHERE dek = ? ORDER BY recipient`, previous)
	if err != nil {
		return err
	}
	defer rows.Close()
	got := map[string][]byte{}
	for _, w := range wraps {
		got[w.Recipient] = w.RecipientPublic
	}
	for rows.Next() {
		var r string
		var public []byte
		if err := rows.Scan(&r, &public); err != nil {
			return err
		}
		if to, served := got[r]; !served || !bytes.Equal(to, public) {
			return fault.New(fault.Stale, "dek-rotated", "%s would be left without the new data encryption key", r).Do("try again")
		}
	}
	return rows.Err()
}

func resealKeys(a *state.Apply, c *clusterv1.ResealKeys) (*clusterv1.Empty, error) {
	for _, k := range c.Keys {
		if fits, err := isSealedUnderActiveDEK(a, k); err != nil {
			return nil, err
		} else if !fits {
			return nil, fault.New(fault.Stale, "dek-rotated", "keys are put under the active data encryption key only").Do("try again")
		}
		res, err := a.Exec(`UPDATE keys SET dek = ?, sealed = ?, revision = ? WHERE name = ? AND kind = 'software'`, k.Dek,
			k.Sealed, int64(a.Index), k.Name)
		if err != nil {
			return nil, err
		}
		if n, err := res.RowsAffected(); err != nil {
			return nil, err
		} else if n == 0 {
			return nil, fault.New(fault.NotFound, "no-key", "there is no key %.200q", k.Name)
		}
		a.Touch(state.Updated, k.Name)
	}
	return &clusterv1.Empty{}, nil
}

// isSealedUnderActiveDEK reports whether a key is sealed under the active DEK of its tenant. Unless the tenant is
// bound, the system's active DEK also counts.
func isSealedUnderActiveDEK(a *state.Apply, k *clusterv1.SealedKey) (bool, error) {
	regions, err := RegionsOf(a.Context(), a.Querier(), resource.Segment(k.Name, "tenants"))
	if err != nil {
		return false, err
	}
	scopes := []string{scopeOf(k.Name)}
	if len(regions) == 0 {
		scopes = append(scopes, "")
	}
	for _, scope := range scopes {
		id, err := activeDEK(a, scope)
		if err != nil || id != "" && id == k.Dek {
			return err == nil, err
		}
	}
	return false, nil
}

func createKey(a *state.Apply, c *clusterv1.CreateKey) (*clusterv1.Empty, error) {
	k := c.GetKey()
	if c.Kind != kindSoftware || k.GetName() == "" || len(k.GetSealed()) == 0 {
		return nil, fault.New(fault.Invalid, "bad-key", "a key needs a name, a known kind and sealed bytes")
	}
	if fits, err := isSealedUnderActiveDEK(a, k); err != nil {
		return nil, err
	} else if !fits {
		return nil, fault.New(fault.Stale, "dek-rotated", "a key is sealed under the active data encryption key only").Do("try again")
	}
	return insertKey(a, keyRow{name: k.Name, tenant: c.Tenant, zone: c.Zone, kind: c.Kind, algorithm: c.Algorithm,
		public: c.Public, dek: k.Dek, sealed: k.Sealed})
}

// keyRow is a row of keys. sealed holds the key, or the reference of a key in an HSM or Vault.
type keyRow struct {
	name, tenant, zone, kind, algorithm string
	public                              []byte
	dek                                 string
	sealed                              []byte
}

func insertKey(a *state.Apply, k keyRow) (*clusterv1.Empty, error) {
	res, err := a.Exec(`INSERT INTO keys (name, tenant, zone, kind, algorithm, public, dek, sealed, create_time, revision)
		VALUES (?,?,?,?,?,?,?,?,?,?) ON CONFLICT DO NOTHING`, k.name, k.tenant, k.zone, k.kind, k.algorithm, k.public,
		k.dek, k.sealed, a.Now.UnixMilli(), int64(a.Index))
	if err != nil {
		return nil, err
	}
	if n, err := res.RowsAffected(); err != nil {
		return nil, err
	} else if n == 0 {
		return nil, fault.New(fault.Conflict, "key-exists", "there is a key %.200q", k.name).Do("a key's name is used once; take another")
	}
	a.Touch(state.Created, k.name)
	return &clusterv1.Empty{}, nil
}

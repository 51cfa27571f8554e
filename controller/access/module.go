package access

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// roles is the migration that adds roles. Until it is in force, every user is an administrator, because older releases
// would let a viewer do everything.
const roles = 620

// Module returns this package's tables and commands for the state machine.
func Module() state.Module {
	return state.Module{
		Name: "people",
		Migrations: []state.Migration{{Number: 600, SQL: `
CREATE TABLE admins (
	name TEXT NOT NULL PRIMARY KEY,
	uid TEXT NOT NULL,
	state TEXT NOT NULL,
	certificate_sha256 BLOB NOT NULL,
	create_time INTEGER NOT NULL,
	update_time INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
-- Fingerprints that never open again.
CREATE TABLE admin_closed_certificates (
	sha256 BLOB NOT NULL PRIMARY KEY,
	name TEXT NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;`}, {Number: roles, Opens: "users who may only read (role viewer)", SQL: `
-- Who is here is no administrator. Certificates of the key open, and no others.
CREATE TABLE person_roles (
	person TEXT NOT NULL PRIMARY KEY,
	role TEXT NOT NULL,
	key_sha256 BLOB NOT NULL
) STRICT, WITHOUT ROWID;`}},
		Commands: func(r *state.Registry) {
			state.Handle(r, applyAdd)
			state.Handle(r, applyRevoke)
			state.HandleSince(r, roles, applyAddPerson)
			state.HandleSince(r, roles, applyRenew)
		},
	}
}

func applyAdd(a *state.Apply, c *clusterv1.AddAdmin) (*clusterv1.Empty, error) {
	name := resource.Admin(c.Name)
	sum := append([]byte{}, c.CertificateSha256...)
	if len(sum) != 0 && len(sum) != sha256.Size {
		return nil, fault.New(fault.Invalid, "bad-fingerprint", "a fingerprint has %d bytes, not %d", sha256.Size, len(sum))
	}
	old, err := load(a.Context(), a.Querier(), name)
	verb := state.Updated
	switch {
	case fault.Is(err, fault.NotFound):
		verb = state.Created
	case err != nil:
		return nil, err
	case (old.State == Revoked || old.Key != "") && len(sum) == 0:
		why := "the administrator %q was revoked: old certificates must stay shut"
		if old.State != Revoked {
			why = "%q had another role: old certificates must stay shut"
		}
		return nil, fault.New(fault.Refused, "fingerprint-needed", why, c.Name).
			Do("give the fingerprint of the new certificate, or choose another name")
	}
	if shut, err := shut(a, sum); err != nil || shut {
		return nil, cmp.Or(err, error(fault.New(fault.Refused, "admin-revoked", "this certificate of %q was replaced or revoked before", c.Name).Do("make a new one")))
	}
	if hex.EncodeToString(sum) != old.Certificate {
		if err := shutOut(a, old); err != nil {
			return nil, err
		}
	}
	if old.Key != "" {
		if _, err := a.Exec(`DELETE FROM person_roles WHERE person = ?`, name); err != nil {
			return nil, err
		}
	}
	if err := write(a, name, c.Uid, sum); err != nil {
		return nil, err
	}
	a.Touch(verb, name)
	return &clusterv1.Empty{}, nil
}

// write stores a person as active, with the certificate whose SHA-256 is sum.
func write(a *state.Apply, name, uid string, sum []byte) error {
	now := a.Now.UnixMilli()
	_, err := a.Exec(`INSERT INTO admins (name, uid, state, certificate_sha256, create_time, update_time, revision) VALUES (?,?,?,?,?,?,?)
		ON CONFLICT (name) DO UPDATE SET state = excluded.state, certificate_sha256 = excluded.certificate_sha256,
		update_time = excluded.update_time, revision = excluded.revision`,
		name, uid, Active, sum, now, now, int64(a.Index))
	return err
}

func shut(a *state.Apply, sum []byte) (bool, error) {
	var n int
	err := a.QueryRow(`SELECT count(*) FROM admin_closed_certificates WHERE sha256 = ?`, sum).Scan(&n)
	return n > 0, err
}

// shutOut permanently blocks a person's certificate, and the key if one is recorded.
func shutOut(a *state.Apply, old Admin) error {
	for _, held := range []string{old.Certificate, old.Key} {
		sum, err := hex.DecodeString(held)
		if err != nil {
			return err
		}
		if len(sum) == 0 {
			continue
		}
		if _, err := a.Exec(`INSERT OR IGNORE INTO admin_closed_certificates (sha256, name, revision) VALUES (?,?,?)`, sum, old.Name, int64(a.Index)); err != nil {
			return err
		}
	}
	return nil
}

func applyRevoke(a *state.Apply, c *clusterv1.RevokeAdmin) (*clusterv1.Empty, error) {
	name := resource.Admin(c.Name)
	old, err := load(a.Context(), a.Querier(), name)
	if err != nil {
		return nil, err
	}
	if old.State == Revoked {
		return &clusterv1.Empty{}, nil
	}
	if err := shutOut(a, old); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`UPDATE admins SET state = ?, update_time = ?, revision = ? WHERE name = ?`,
		Revoked, a.Now.UnixMilli(), int64(a.Index), name); err != nil {
		return nil, err
	}
	a.Touch(state.Updated, name)
	return &clusterv1.Empty{}, nil
}

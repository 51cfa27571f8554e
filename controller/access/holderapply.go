package access

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"

	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func applyAddPerson(a *state.Apply, c *clusterv1.AddPerson) (*clusterv1.Empty, error) {
	role := Role(c.Role)
	if role == Administrator {
		return nil, fault.New(fault.Invalid, "bad-role", "an administrator is known by a certificate, not by a key")
	} else if role != Viewer {
		return nil, fault.New(fault.Invalid, "bad-role", "there is no role %.40q", c.Role).Do("use admin or viewer")
	}
	if len(c.KeySha256) != sha256.Size || len(c.CertificateSha256) != sha256.Size {
		return nil, fault.New(fault.Invalid, "bad-fingerprint", "a fingerprint has %d bytes", sha256.Size)
	}
	name, verb := resource.Admin(c.Name), state.Updated
	old, err := load(a.Context(), a.Querier(), name)
	if fault.Is(err, fault.NotFound) {
		verb, err = state.Created, nil
	}
	if err != nil {
		return nil, err
	}
	if again, err := isBlocked(a, c.KeySha256); err != nil {
		return nil, err
	} else if again {
		return nil, fault.New(fault.Refused, "admin-revoked", "this key of %q was replaced or revoked before", c.Name).
			Do("make a new one")
	}
	if old.Key != hex.EncodeToString(c.KeySha256) {
		if err := blockCredentials(a, old); err != nil {
			return nil, err
		}
	}
	if err := storeHolder(a, name, c.Uid, c.CertificateSha256); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`INSERT INTO person_roles (person, role, key_sha256) VALUES (?,?,?)
		ON CONFLICT (person) DO UPDATE SET role = excluded.role, key_sha256 = excluded.key_sha256`, name, string(role),
		c.KeySha256); err != nil {
		return nil, err
	}
	a.Touch(verb, name)
	return &clusterv1.Empty{}, bindHolder(a, c.Name, rbac.Viewer, c.KeepRoles)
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
	if blocked, err := isBlocked(a, sum); err != nil || blocked {
		return nil, cmp.Or(err, error(fault.New(fault.Refused, "admin-revoked",
			"this certificate of %q was replaced or revoked before", c.Name).Do("make a new one")))
	}
	if hex.EncodeToString(sum) != old.Certificate {
		if err := blockCredentials(a, old); err != nil {
			return nil, err
		}
	}
	if old.Key != "" {
		if _, err := a.Exec(`DELETE FROM person_roles WHERE person = ?`, name); err != nil {
			return nil, err
		}
	}
	if err := storeHolder(a, name, c.Uid, sum); err != nil {
		return nil, err
	}
	a.Touch(verb, name)
	return &clusterv1.Empty{}, bindHolder(a, c.Name, rbac.Administrator, c.KeepRoles)
}

// bindHolder makes role the holder's only role. It needs no other administrator to remain, because these commands come
// from a controller's local socket, which can always create one.
func bindHolder(a *state.Apply, name, role string, keepRoles bool) error {
	if keepRoles {
		return nil
	}
	subject := rest.CertificateSubject(name)
	if err := unbind(a, `subject = ? AND NOT (role = ? AND scope = ?)`, subject, role, rest.SystemScope); err != nil {
		return err
	}
	if err := leaveGroups(a, subject); err != nil {
		return err
	}
	return Grant(a, subject, role, rest.SystemScope)
}

// storeHolder stores a person as active, with the certificate whose SHA-256 is sum.
func storeHolder(a *state.Apply, name, uid string, sum []byte) error {
	now := a.Now.UnixMilli()
	_, err := a.Exec(`INSERT INTO admins (name, uid, state, certificate_sha256, create_time, update_time, revision) VALUES (?,?,?,?,?,?,?)
		ON CONFLICT (name) DO UPDATE SET state = excluded.state, certificate_sha256 = excluded.certificate_sha256,
		update_time = excluded.update_time, revision = excluded.revision`,
		name, uid, Active, sum, now, now, int64(a.Index))
	if err == nil {
		_, err = a.Exec(`DELETE FROM holder_logins WHERE holder = ?`, name)
	}
	return err
}

func isBlocked(a *state.Apply, sum []byte) (bool, error) {
	var n int
	err := a.QueryRow(`SELECT count(*) FROM admin_closed_certificates WHERE sha256 = ?`, sum).Scan(&n)
	return n > 0, err
}

// blockCredentials permanently blocks a person's certificate, and the key if one is recorded.
func blockCredentials(a *state.Apply, old Admin) error {
	for _, held := range []string{old.Certificate, old.Key} {
		sum, err := hex.DecodeString(held)
		if err != nil {
			return err
		}
		if len(sum) == 0 {
			continue
		}
		if _, err := a.Exec(`INSERT OR IGNORE INTO admin_closed_certificates (sha256, name, revision) VALUES (?,?,?)`, sum,
			old.Name, int64(a.Index)); err != nil {
			return err
		}
	}
	return nil
}

// RevokeCertificate is login.Hooks.RevokeCertificate.
func RevokeCertificate(a *state.Apply, name string) error {
	_, err := applyRevoke(a, &clusterv1.RevokeAdmin{Name: name})
	return err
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
	if err := blockCredentials(a, old); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`UPDATE admins SET state = ?, update_time = ?, revision = ? WHERE name = ?`,
		Revoked, a.Now.UnixMilli(), int64(a.Index), name); err != nil {
		return nil, err
	}
	a.Touch(state.Updated, name)
	return &clusterv1.Empty{}, nil
}

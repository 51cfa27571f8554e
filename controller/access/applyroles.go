package access

import (
	"crypto/sha256"
	"encoding/hex"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func applyAddPerson(a *state.Apply, c *clusterv1.AddPerson) (*clusterv1.Empty, error) {
	role, err := ParseRole(c.Role)
	if err != nil {
		return nil, err
	}
	if role == Administrator {
		return nil, fault.New(fault.Invalid, "bad-role", "an administrator is known by a certificate, not by a key")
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
	if again, err := shut(a, c.KeySha256); err != nil {
		return nil, err
	} else if again {
		return nil, fault.New(fault.Refused, "admin-revoked", "this key of %q was replaced or revoked before", c.Name).Do("make a new one")
	}
	if old.Key != hex.EncodeToString(c.KeySha256) {
		if err := shutOut(a, old); err != nil {
			return nil, err
		}
	}
	if err := write(a, name, c.Uid, c.CertificateSha256); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`INSERT INTO person_roles (person, role, key_sha256) VALUES (?,?,?)
		ON CONFLICT (person) DO UPDATE SET role = excluded.role, key_sha256 = excluded.key_sha256`, name, string(role), c.KeySha256); err != nil {
		return nil, err
	}
	a.Touch(verb, name)
	return &clusterv1.Empty{}, nil
}

func applyRenew(a *state.Apply, c *clusterv1.RenewPerson) (*clusterv1.Empty, error) {
	old, err := load(a.Context(), a.Querier(), resource.Admin(c.Name))
	if err != nil {
		return nil, err
	}
	if err := old.active(); err != nil {
		return nil, err
	}
	if !old.Role.Renews() || old.Key != hex.EncodeToString(c.KeySha256) || len(c.CertificateSha256) != sha256.Size {
		return nil, fault.New(fault.Refused, "admin-certificate-replaced", "another key was given to %q since", c.Name).Do("use the newest one")
	}
	if _, err := a.Exec(`UPDATE admins SET certificate_sha256 = ?, update_time = ?, revision = ? WHERE name = ?`,
		c.CertificateSha256, a.Now.UnixMilli(), int64(a.Index), old.Name); err != nil {
		return nil, err
	}
	a.Touch(state.Updated, old.Name)
	return &clusterv1.Empty{}, nil
}

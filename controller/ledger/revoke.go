package ledger

import (
	"bytes"
	"database/sql"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// MaxRevocations is the largest batch of revocations. A full batch blocks the log for a few milliseconds.
const MaxRevocations = 250

// revocable is what a revocation needs to know of a certificate.
type revocable struct {
	seq, notAfter, revoked int64
	tenant, issuer         string
	template               string
	serial, key            []byte
	state                  State
	reason                 Reason
}

// readRevocable finds a tenant's certificate by its SHA-256. It returns sql.ErrNoRows if there is none.
func readRevocable(a *state.Apply, tenant string, sum []byte) (r revocable, err error) {
	err = a.QueryRow(`SELECT seq, tenant, issuer, template, serial, key_sha256, not_after, state, revoke_time, reason FROM certificates WHERE sha256 = ?`, sum).
		Scan(&r.seq, &r.tenant, &r.issuer, &r.template, &r.serial, &r.key, &r.notAfter, &r.state, &r.revoked, &r.reason)
	if err == nil && r.tenant != tenant {
		err = sql.ErrNoRows
	}
	return r, err
}

// revoke handles RevokeCertificate. A second revocation changes nothing and returns the time of the first. Controllers
// of every release apply this command, so its effect must never change. Use RevokeCertificates to replace a reason.
func revoke(a *state.Apply, c *clusterv1.RevokeCertificate) (*clusterv1.RevokedCertificate, error) {
	if err := Reason(c.Reason).Check(); err != nil {
		return nil, err
	}
	sum, err := fingerprint(c.Name)
	if err != nil {
		return nil, err
	}
	r, err := readRevocable(a, resource.Segment(c.Name, "tenants"), sum)
	if errors.Is(err, sql.ErrNoRows) || (err == nil && Name(r.tenant, sum) != c.Name) {
		return nil, notFound(c.Name)
	}
	if err != nil {
		return nil, err
	}
	if r.state == Revoked {
		return &clusterv1.RevokedCertificate{Name: c.Name, RevokedMs: r.revoked, Already: true, Reason: uint32(r.reason)}, nil
	}
	if err := r.revoke(a, c.Name, Reason(c.Reason)); err != nil {
		return nil, err
	}
	return &clusterv1.RevokedCertificate{Name: c.Name, RevokedMs: a.Now.UnixMilli(), Reason: c.Reason}, nil
}

// revokeBatch handles RevokeCertificates atomically: one unknown certificate fails the whole batch.
func revokeBatch(a *state.Apply, c *clusterv1.RevokeCertificates) (*clusterv1.RevokedCertificates, error) {
	if err := Reason(c.Reason).Check(); err != nil {
		return nil, err
	}
	if len(c.Sha256) > MaxRevocations {
		return nil, fault.New(fault.Invalid, "too-many", "%d certificates cannot be revoked at once", len(c.Sha256)).
			Do("revoke at most %d at once", MaxRevocations)
	}
	sums := slices.Clone(c.Sha256)
	slices.SortFunc(sums, bytes.Compare)
	sums = slices.CompactFunc(sums, bytes.Equal)
	all := make([]revocable, len(sums))
	for i, sum := range sums {
		r, err := readRevocable(a, c.Tenant, sum)
		if errors.Is(err, sql.ErrNoRows) {
			return nil, notFound(Name(c.Tenant, sum))
		}
		if err != nil {
			return nil, err
		}
		all[i] = r
	}
	out := &clusterv1.RevokedCertificates{}
	for i, r := range all {
		name, err := Name(r.tenant, sums[i]), error(nil)
		switch {
		case r.state != Revoked:
			out.Revoked++
			err = r.revoke(a, name, Reason(c.Reason))
		case Reason(c.Reason).Graver(r.reason):
			out.Regraded++
			err = r.regrade(a, name, Reason(c.Reason))
		default:
			out.Unchanged++
		}
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (r revocable) revoke(a *state.Apply, name string, why Reason) error {
	now := a.Now.UnixMilli()
	if _, err := a.Exec(`UPDATE certificates SET state = 'revoked', revoke_time = ?, reason = ?, revision = ? WHERE seq = ?`,
		now, uint32(why), int64(a.Index), r.seq); err != nil {
		return err
	}
	if _, err := a.Exec(`INSERT INTO revocations (issuer, serial, serial_low, revoke_time, reason, not_after, revision) VALUES (?,?,?,?,?,?,?)`,
		r.issuer, r.serial, int64(serialLow(r.serial)), now, uint32(why), r.notAfter, int64(a.Index)); err != nil {
		return err
	}
	r.announceCA(a, name, why)
	return r.settle(a, name, why)
}

// regrade replaces the reason. It keeps the time of the first revocation, because the certificate has been untrusted
// since then.
func (r revocable) regrade(a *state.Apply, name string, why Reason) error {
	if _, err := a.Exec(`UPDATE certificates SET reason = ?, revision = ? WHERE seq = ?`, uint32(why), int64(a.Index), r.seq); err != nil {
		return err
	}
	if _, err := a.Exec(`UPDATE revocations SET reason = ?, revision = ? WHERE issuer = ? AND serial = ?`, uint32(why),
		int64(a.Index), r.issuer, r.serial); err != nil {
		return err
	}
	r.announceCA(a, name, why)
	return r.settle(a, name, why)
}

// serialLow returns the low 32 bits of a serial, which determine its shard for any power-of-two shard count.
func serialLow(serial []byte) uint32 {
	var b [4]byte
	if len(serial) >= 4 {
		copy(b[:], serial[len(serial)-4:])
	} else {
		copy(b[4-len(serial):], serial)
	}
	return binary.BigEndian.Uint32(b[:])
}

package issuance

import (
	"context"
	"encoding/hex"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Revocation is the result of Revoke.
type Revocation struct {
	Name   string
	Time   time.Time
	Reason ledger.Reason
	// Already is true if the certificate was revoked before, at Time. Reason is then the more serious of the two reasons.
	Already bool
	// Note explains the limits of a revocation. Callers should show it to the user.
	Note string
}

// RevocationNote explains the limits of revoking a certificate that Cassandra uses.
const RevocationNote = "The certificate is in the next revocation list, but a default Cassandra checks no revocation list: its nodes go on accepting this " +
	"certificate until it expires. To lock its holder out now, close its database role or identity, or rotate trust away from its issuer. " +
	"CSM closes the role of a bundle by itself, unless the reason is superseded. " +
	"The identity of an agent or administrator is closed by revoking that agent or administrator."

// Revoke revokes a certificate permanently. If it is already revoked, it keeps its time and gets the new reason if that
// is more serious.
func (s *Issuance) Revoke(ctx context.Context, name string, reason ledger.Reason, actor string) (*Revocation, error) {
	if err := reason.Check(); err != nil {
		return nil, err
	}
	tenant := resource.Segment(name, "tenants")
	r, err := state.Reply[*clusterv1.RevokedCertificate](ctx, s.log, state.Proposal{Actor: actor, Tenant: tenant,
		Reason: reason.String(), ReasonIsDefault: true, Command: &clusterv1.RevokeCertificate{Name: name, Reason: uint32(reason)}})
	if err != nil {
		return nil, err
	}
	out := &Revocation{Name: r.Name, Time: time.UnixMilli(r.RevokedMs).UTC(), Reason: ledger.Reason(r.Reason),
		Already: r.Already, Note: RevocationNote}
	if !reason.Graver(out.Reason) {
		return out, nil
	}
	if _, err := s.RevokeAll(ctx, tenant, []string{name}, reason, actor); err != nil {
		return nil, err
	}
	out.Reason = reason
	return out, nil
}

// Revoked counts the certificates of a batch by what happened to them.
type Revoked struct {
	// Revoked counts newly revoked certificates. The others were revoked before: Regraded got a more serious reason, and
	// Unchanged did not.
	Revoked, Regraded, Unchanged int
}

// Add adds another batch.
func (r *Revoked) Add(o Revoked) {
	r.Revoked, r.Regraded, r.Unchanged = r.Revoked+o.Revoked, r.Regraded+o.Regraded, r.Unchanged+o.Unchanged
}

// RevokeAll revokes certificates of one tenant by their full names, in batches of ledger.MaxRevocations. After an error
// some batches may have been applied, and it is safe to retry.
func (s *Issuance) RevokeAll(ctx context.Context, tenant string, names []string, reason ledger.Reason, actor string) (Revoked, error) {
	var out Revoked
	if err := reason.Check(); err != nil {
		return out, err
	}
	for some := range slices.Chunk(names, ledger.MaxRevocations) {
		c := &clusterv1.RevokeCertificates{Tenant: tenant, Reason: uint32(reason)}
		for _, n := range some {
			sum, err := hex.DecodeString(resource.Last(n))
			if err != nil {
				return out, fault.New(fault.Invalid, "bad-name", "%.200q is no name of a certificate", n)
			}
			c.Sha256 = append(c.Sha256, sum)
		}
		r, err := state.Reply[*clusterv1.RevokedCertificates](ctx, s.log,
			state.Proposal{Actor: actor, Tenant: tenant, Reason: reason.String(), ReasonIsDefault: true, Command: c})
		if err != nil {
			return out, err
		}
		out.Add(Revoked{int(r.Revoked), int(r.Regraded), int(r.Unchanged)})
	}
	return out, nil
}

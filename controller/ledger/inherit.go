package ledger

import (
	"context"
	"crypto/x509"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// inherit handles InheritRevocations.
func inherit(a *state.Apply, c *clusterv1.InheritRevocations) (*clusterv1.Empty, error) {
	if len(c.Revocations) > MaxRevocations {
		return nil, fault.New(fault.Invalid, "too-many", "%d revocations cannot be taken over at once", len(c.Revocations)).
			Do("take over at most %d at once", MaxRevocations)
	}
	for _, r := range c.Revocations {
		if err := Reason(r.Reason).Check(); err != nil {
			return nil, err
		}
		if len(r.Serial) == 0 || len(r.Serial) > maxSerial {
			return nil, fault.New(fault.Invalid, "bad-serial", "a serial number has 1 to %d bytes", maxSerial)
		}
		if _, err := a.Exec(`INSERT INTO revocations (issuer, serial, serial_low, revoke_time, reason, not_after, revision) VALUES (?,?,?,?,?,?,?) ON CONFLICT DO NOTHING`,
			c.Issuer, r.Serial, int64(serialLow(r.Serial)), r.TimeMs, r.Reason, c.NotAfterMs, int64(a.Index)); err != nil {
			return nil, err
		}
	}
	a.KeepTime() // revocation lists are dated by it
	a.Touch(state.Signalled, c.Issuer+"/crls")
	return &clusterv1.Empty{}, nil
}

// Inherit imports a CA's revocation list for an issuer. Calling it again adds only new entries.
func Inherit(ctx context.Context, log state.Log, issuer string, ca *x509.Certificate, list *x509.RevocationList, p state.Proposal) error {
	var all []*clusterv1.InheritedRevocation
	for _, e := range list.RevokedCertificateEntries {
		if e.SerialNumber.Sign() <= 0 { // no certificate that CSM or Java reads has such a serial
			continue
		}
		why := Reason(e.ReasonCode)
		if why.Check() != nil { // a hold, or the reason of an attribute certificate: revoked without a reason
			why = Unspecified
		}
		all = append(all, &clusterv1.InheritedRevocation{Serial: e.SerialNumber.Bytes(), TimeMs: e.RevocationTime.UnixMilli(),
			Reason: uint32(why)})
	}
	for some := range slices.Chunk(all, MaxRevocations) {
		p.Command = &clusterv1.InheritRevocations{Issuer: issuer, Revocations: some, NotAfterMs: ca.NotAfter.UnixMilli()}
		if _, err := log.Propose(ctx, p); err != nil {
			return err
		}
	}
	return nil
}

package ledger

import (
	"context"
	"encoding/hex"
	"math/big"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// SerialRevoked holds all that is needed to repeat the revocation after another restore.
var SerialRevoked = events.Type{Name: "certificate.revoke-serial", Severity: events.Medium, Security: true,
	Doc: "A certificate was revoked by its issuer and serial number, or its revocation was repeated after a restore."}

// RowBySerial returns a certificate of the state, without filling its body. It returns nil if there is none.
func RowBySerial(ctx context.Context, q state.Querier, issuer string, serial []byte) (*Certificate, error) {
	return readRow(ctx, q, `c.serial = ? AND c.issuer = ?`, serial, issuer)
}

// RowByFingerprint is like RowBySerial for a SHA-256.
func RowByFingerprint(ctx context.Context, q state.Querier, sum []byte) (*Certificate, error) {
	return readRow(ctx, q, `c.sha256 = ?`, sum)
}

func readRow(ctx context.Context, q state.Querier, where string, args ...any) (*Certificate, error) {
	c, err := scanCertificate(q.QueryRowContext(ctx, `SELECT `+columns+` FROM certificates c WHERE `+where, args...))
	_, err = state.Found(err)
	return c, err
}

// IsCA reports whether the certificate is that of a CA.
func (c *Certificate) IsCA() bool { return slices.Contains(CATemplates, c.Template) }

// LacksRevocation reports whether r would revoke a serial, give it a graver reason, or block a key.
func LacksRevocation(ctx context.Context, q state.Querier, tenant string, r *clusterv1.SerialRevocation) (bool, error) {
	s, err := StandingOf(ctx, q, []string{r.Issuer}, new(big.Int).SetBytes(r.Serial))
	if err != nil || s.Revoked == nil || Reason(r.Reason).Graver(s.Revoked.Reason) {
		return true, err
	}
	var unblocked bool
	if Reason(r.Reason) == KeyCompromise && len(r.KeySha256) > 0 {
		err = q.QueryRowContext(ctx, `SELECT NOT EXISTS (SELECT 1 FROM tenant_compromised_keys WHERE key_sha256 = ? AND tenant = ?)`,
			r.KeySha256, tenant).Scan(&unblocked)
	}
	return unblocked, err
}

func revokeSerials(a *state.Apply, c *clusterv1.RevokeSerials) (*clusterv1.Empty, error) {
	for _, r := range c.Revocations {
		if err := revokeSerial(a, c.Tenant, r); err != nil {
			return nil, err
		}
	}
	return &clusterv1.Empty{}, nil
}

func revokeSerial(a *state.Apply, tenant string, r *clusterv1.SerialRevocation) error {
	if err := Reason(r.Reason).Check(); err != nil {
		return err
	}
	if len(r.Serial) == 0 || r.Serial[0] == 0 {
		return fault.New(fault.Invalid, "bad-serial", "a serial number must be positive")
	}
	row, err := RowBySerial(a.Context(), a.Querier(), r.Issuer, r.Serial)
	if err != nil {
		return err
	}
	name, key, notAfter := r.Issuer, r.KeySha256, r.NotAfterMs
	if row != nil {
		if row.IsCA() || row.Tenant != tenant {
			return fault.New(fault.Refused, "serial-not-revocable", "the serial %x belongs to a CA or to another tenant", r.Serial).
				Do("revoke that certificate by its fingerprint")
		}
		name, notAfter = row.Name, row.NotAfter.UnixMilli()
		key, _ = hex.DecodeString(row.KeySHA256) // scanCertificate encoded it
	}
	listed, err := listSerial(a, r, notAfter)
	if err != nil {
		return err
	}
	if row != nil {
		if _, err := a.Exec(`UPDATE certificates SET state = 'revoked', revoke_time = ?, reason = ?, revision = ? WHERE seq = ?`,
			listed.Time.UnixMilli(), uint32(listed.Reason), int64(a.Index), int64(row.Recorded)); err != nil {
			return err
		}
		a.Touch(state.Updated, name)
	}
	a.Record(SerialRevoked.On(name).With("issuer", r.Issuer).With("serial", hex.EncodeToString(r.Serial)).
		With("crlReason", listed.Reason.String()).With("keySha256", hex.EncodeToString(key)).
		With("revokeTime", listed.Time.UTC().Format(time.RFC3339)))
	if Reason(r.Reason) != KeyCompromise || len(key) == 0 {
		return nil
	}
	return revocable{tenant: tenant, key: key}.block(a)
}

// listSerial puts a serial on its issuer's lists, and returns its entry there.
func listSerial(a *state.Apply, r *clusterv1.SerialRevocation, notAfter int64) (Revocation, error) {
	entry := Revocation{Serial: new(big.Int).SetBytes(r.Serial), Time: a.Now, Reason: Reason(r.Reason)}
	if r.TimeMs > 0 && r.TimeMs < a.Now.UnixMilli() {
		entry.Time = state.Time(r.TimeMs)
	}
	before, err := StandingOf(a.Context(), a.Querier(), []string{r.Issuer}, entry.Serial)
	if err != nil {
		return entry, err
	}
	if before.Revoked != nil {
		before.Revoked.merge(entry)
		entry = *before.Revoked
	}
	a.KeepTime() // revocation lists are dated by it
	a.Touch(state.Signalled, r.Issuer+"/crls")
	_, err = a.Exec(`INSERT INTO revocations (issuer, serial, serial_low, revoke_time, reason, not_after, revision)
		VALUES (?,?,?,?,?,?,?) ON CONFLICT DO UPDATE SET revoke_time = excluded.revoke_time, reason = excluded.reason,
		not_after = max(not_after, excluded.not_after), revision = excluded.revision`,
		r.Issuer, r.Serial, int64(serialLow(r.Serial)), entry.Time.UnixMilli(), uint32(entry.Reason), notAfter, int64(a.Index))
	return entry, err
}

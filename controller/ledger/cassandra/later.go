package cassandra

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/keyspace"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// ReasonRevocationMissing is the reason of the fault for revocations of the keyspace that need an operator.
const ReasonRevocationMissing = "ledger-revocation-missing"

// revokedRow is a row of the table with a revocation. If that arrived before its certificate, it has no issuer.
type revokedRow struct {
	sha256, serial    []byte
	tenant, issuer    string
	notAfter, revoked time.Time
	reasons           []string
}

func (r revokedRow) gravestReason() (gravest ledger.Reason) {
	for _, name := range r.reasons {
		if why, err := ledger.ParseReason(name); err == nil && (why.Graver(gravest) || why == ledger.KeyCompromise) {
			gravest = why
		}
	}
	return gravest
}

// takeRevocations repeats the revocations that the keyspace has and a restored state lacks, and returns their number. It
// reads the whole table. Those columns are not authenticated, so it leaves the revocation of a CA to an operator, and
// does nothing in a system that was never restored.
func (s *Store) takeRevocations(ctx context.Context) (taken int64, err error) {
	if era, err := state.Read(ctx, s.State, members.LastEra); err != nil || era.Index == 0 {
		return 0, err
	}
	var left error
	batches := map[string][]*clusterv1.SerialRevocation{}
	flush := func(tenant string) error {
		cmd := &clusterv1.RevokeSerials{Tenant: tenant, Revocations: batches[tenant], FromKeyspace: true}
		delete(batches, tenant)
		taken += int64(len(cmd.Revocations))
		_, err := s.Log.Propose(ctx, state.Proposal{Command: cmd, Actor: "system", Tenant: tenant,
			Reason: "found in the ledger's keyspace after a restore"})
		return err
	}
	const all = `SELECT fingerprint, serial, tenant, issuer, not_after, revoke_time, revoke_reasons FROM certificates`
	err = s.Keyspace.Query(ctx, all, nil, func(row keyspace.Scanner) error {
		var r revokedRow
		err := row.Scan(&r.sha256, &r.serial, &r.tenant, &r.issuer, &r.notAfter, &r.revoked, &r.reasons)
		if err != nil || r.revoked.IsZero() {
			return err
		}
		entry, err := s.missingRevocation(ctx, &r)
		if fault.HasReason(err, ReasonRevocationMissing) {
			left, err = err, nil
		}
		if entry == nil || err != nil {
			return err
		}
		if batches[r.tenant] = append(batches[r.tenant], entry); len(batches[r.tenant]) < ledger.MaxRevocations {
			return nil
		}
		return flush(r.tenant)
	})
	for tenant := range batches {
		err = cmp.Or(err, flush(tenant))
	}
	return taken, cmp.Or(err, left)
}

// missingRevocation returns nil if the state needs no change. It corrects the row's tenant from the state.
func (s *Store) missingRevocation(ctx context.Context, r *revokedRow) (*clusterv1.SerialRevocation, error) {
	entry := &clusterv1.SerialRevocation{Issuer: r.issuer, Serial: r.serial, Reason: uint32(r.gravestReason()),
		TimeMs: r.revoked.UnixMilli(), NotAfterMs: r.notAfter.UnixMilli()}
	var known *ledger.Certificate
	var lacks bool
	err := s.State.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		switch known, err = ledger.RowByFingerprint(ctx, q, r.sha256); {
		case err != nil:
			return err
		case known != nil:
			r.tenant, entry.Issuer = known.Tenant, known.Issuer
			entry.Serial, _ = hex.DecodeString(known.Serial) // the ledger encoded it
		case r.notAfter.Before(s.Clock.Now()): // it is archived, or only its revocation arrived
			return nil
		}
		lacks, err = ledger.LacksRevocation(ctx, q, r.tenant, entry)
		return err
	})
	switch {
	case err != nil || !lacks:
		return nil, err
	case known != nil && known.IsCA():
		return nil, fault.New(fault.Refused, ReasonRevocationMissing, "the keyspace says that the CA %s was revoked after the backup",
			known.Subject).Do("run `csm certificate revoke %s --why %s --dry-run`, and afterwards `csm system ledger verify --wait`",
			known.Name, r.gravestReason())
	case known == nil && r.gravestReason() == ledger.KeyCompromise:
		entry.KeySha256 = s.keyOf(ctx, r.sha256)
	}
	return entry, nil
}

// keyOf returns the hash of a certificate's key. It returns nil if the body does not open, because the data key may be
// newer than the backup, and the revocation must not wait for it.
func (s *Store) keyOf(ctx context.Context, sum []byte) []byte {
	found, _ := s.read(ctx, [][]byte{sum})
	c, err := certificate.Parse(found[string(sum)])
	if err != nil {
		return nil
	}
	key := sha256.Sum256(c.RawSubjectPublicKeyInfo)
	return key[:]
}

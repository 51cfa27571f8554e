package cassandra

import (
	"cmp"
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Drain copies the outbox to Cassandra until it has caught up. It calls progress, which may be nil, with the number of
// certificates in each batch.
func (s *Store) Drain(ctx context.Context, progress func(int)) error {
	for {
		certificates, err := s.sendCertificates(ctx)
		if err != nil {
			return err
		}
		if progress != nil {
			progress(certificates)
		}
		moved, err := s.sendRevocations(ctx)
		if err != nil || certificates < outbox.BatchRows && !moved {
			return err
		}
	}
}

// withoutBound removes the rows of tenants that are bound to regions. CSM does not know where the ring is.
func withoutBound(ctx context.Context, q state.Querier, rows []outbox.Row) ([]outbox.Row, error) {
	bound := map[string]bool{"": false}
	for _, r := range rows {
		if _, known := bound[r.Tenant]; !known {
			regions, err := keyring.RegionsOf(ctx, q, r.Tenant)
			if err != nil {
				return nil, err
			}
			bound[r.Tenant] = len(regions) > 0
		}
	}
	return slices.DeleteFunc(rows, func(r outbox.Row) bool { return bound[r.Tenant] || r.Sealed }), nil
}

// batch is a run of the ledger's rows that ends at the seq through. rows holds those that belong on Cassandra.
type batch struct {
	rows    []outbox.Row
	size    int
	through uint64
}

func readBatch(ctx context.Context, q state.Querier, after uint64) (b batch, err error) {
	rows, err := outbox.After(ctx, q, after)
	if err != nil || len(rows) == 0 {
		return b, err
	}
	b.size, b.through = len(rows), rows[len(rows)-1].Seq
	b.rows, err = withoutBound(ctx, q, rows)
	return b, err
}

func (s *Store) sendCertificates(ctx context.Context) (int, error) {
	var after uint64
	b, err := state.Read(ctx, s.State, func(ctx context.Context, q state.Querier) (batch, error) {
		status, err := outbox.ReadStatus(ctx, q)
		if err != nil {
			return batch{}, err
		}
		after = status.CertificatesThrough
		return readBatch(ctx, q, after)
	})
	if err != nil || b.size == 0 {
		return 0, err
	}
	// A table that has lost rows gets no further bodies: they are safer in the state.
	if after == 0 {
		err = s.beginMarker(ctx)
	} else {
		err = s.checkMarker(ctx, after)
	}
	if err != nil {
		return 0, err
	}
	verified, err := s.copyRows(ctx, b.rows)
	if err != nil {
		return 0, err
	}
	if err := s.raiseMarker(ctx, b.through); err != nil {
		return 0, err
	}
	ack := &clusterv1.AcknowledgeCertificates{After: after, Through: b.through, Verified: verified}
	_, err = s.Log.Propose(ctx, state.Proposal{Command: ack, Actor: "system"})
	return b.size, err
}

// copyRows writes rows and reads them back. It returns the seq of each one that has a body on Cassandra.
func (s *Store) copyRows(ctx context.Context, rows []outbox.Row) (verified []uint64, err error) {
	if len(rows) == 0 {
		return nil, nil
	}
	// The first write alone, so that a tenant without a key gets one once and not from every goroutine.
	if err := s.write(ctx, rows[0]); err != nil {
		return nil, err
	}
	if err := each(ctx, rows[1:], s.write); err != nil {
		return nil, err
	}
	found, err := s.read(ctx, sumsOf(rows))
	if err != nil {
		return nil, err
	}
	for _, r := range rows {
		der, intact := found[string(r.SHA256)]
		if !intact {
			return nil, incomplete("Cassandra did not return the certificate %x after it had accepted it", r.SHA256)
		}
		if der != nil {
			verified = append(verified, r.Seq)
		}
	}
	return verified, nil
}

func (s *Store) sendRevocations(ctx context.Context) (moved bool, err error) {
	ack := &clusterv1.AcknowledgeRevocations{}
	var era members.Era
	rows, err := state.Read(ctx, s.State, func(ctx context.Context, q state.Querier) (rows []outbox.Row, err error) {
		status, err := outbox.ReadStatus(ctx, q)
		if err != nil {
			return nil, err
		}
		if era, err = members.LastEra(ctx, q); err != nil {
			return nil, err
		}
		ack.After = status.RevocationsThrough
		if rows, ack.Through, err = outbox.RevokedAfter(ctx, q, ack.After); err != nil {
			return nil, err
		}
		return withoutBound(ctx, q, rows)
	})
	if err != nil {
		return false, err
	}
	// The cursor passes a restore only after the state has taken what the keyspace knows, so that happens once.
	var left error
	if ack.After < era.Index && (ack.Through == 0 || ack.Through >= era.Index) {
		if _, left = s.takeRevocations(ctx); left != nil && !fault.HasReason(left, ReasonRevocationMissing) {
			return false, left
		}
		ack.Through = max(ack.Through, era.Index)
	}
	if ack.Through == 0 {
		return false, nil
	}
	if err := each(ctx, rows, s.writeRevocation); err != nil {
		return false, err
	}
	_, err = s.Log.Propose(ctx, state.Proposal{Command: ack, Actor: "system"})
	return true, cmp.Or(err, left)
}

package cassandra

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Verification counts what a comparison of the state with Cassandra found.
type Verification struct {
	// Rewritten counts the rows that Cassandra had lost and the state could replace. Missing counts the others.
	Verified  int64 `json:"verified"`
	Rewritten int64 `json:"rewritten"`
	Missing   int64 `json:"missing"`
	// Revoked counts the revocations that a restored state took from Cassandra.
	Revoked int64 `json:"revoked,omitempty"`
}

// checkpointEvery is the number of batches between two checkpoints of a verification.
const checkpointEvery = 16

type verifyCheckpoint struct {
	Verification
	After uint64 `json:"after"`
}

// verify reads, decrypts and hashes every certificate that Cassandra has acknowledged.
func (s *Store) verify(ctx context.Context, run *jobs.Run) (Verification, error) {
	var at verifyCheckpoint
	if err := run.Resume(&at); err != nil {
		return Verification{}, err
	}
	if at.Missing > 0 { // the table may have been restored since
		at = verifyCheckpoint{}
	}
	status, err := s.status(ctx)
	if err != nil {
		return Verification{}, err
	}
	total, err := s.countAfter(ctx, 0)
	if err != nil {
		return Verification{}, err
	}
	for batches := 1; at.After < status.CertificatesThrough; batches++ {
		run.Report(at.Verified, max(total, at.Verified), "verifying certificates")
		if at.After, err = s.verifyBatch(ctx, at.After, status.CertificatesThrough, &at.Verification); err != nil {
			return Verification{}, err
		}
		if batches%checkpointEvery == 0 || at.Missing > 0 && at.After == status.CertificatesThrough {
			if err := run.Save(ctx, at); err != nil {
				return Verification{}, err
			}
		}
	}
	if at.Missing > 0 {
		return Verification{}, errMissing(at.Missing)
	}
	if err := s.beginMarker(ctx); err != nil {
		return Verification{}, err
	}
	return at.Verification, s.raiseMarker(ctx, status.CertificatesThrough)
}

// verifyBatch returns the seq up to which it has compared.
func (s *Store) verifyBatch(ctx context.Context, after, cursor uint64, v *Verification) (uint64, error) {
	b, err := state.Read(ctx, s.State, func(ctx context.Context, q state.Querier) (batch, error) { return readBatch(ctx, q, after) })
	if err != nil || b.size == 0 {
		return cursor, err
	}
	rows := slices.DeleteFunc(b.rows, func(r outbox.Row) bool { return r.Seq > cursor })
	found, err := s.read(ctx, sumsOf(rows))
	if err != nil {
		return 0, err
	}
	var rewrite []outbox.Row
	for _, r := range rows {
		if _, intact := found[string(r.SHA256)]; intact {
			v.Verified++
		} else if r.Released() {
			v.Missing++
		} else {
			rewrite = append(rewrite, r)
		}
	}
	if _, err := s.copyRows(ctx, rewrite); err != nil {
		return 0, err
	}
	v.Rewritten += int64(len(rewrite))
	// An old snapshot has the rows and lacks their later revocations.
	revoked := slices.DeleteFunc(rows, func(r outbox.Row) bool { return r.RevokeTime.IsZero() })
	return min(b.through, cursor), each(ctx, revoked, s.writeRevocation)
}

func (s *Store) countAfter(ctx context.Context, seq uint64) (int64, error) {
	return state.Read(ctx, s.State, func(ctx context.Context, q state.Querier) (int64, error) { return outbox.CountAfter(ctx, q, seq) })
}

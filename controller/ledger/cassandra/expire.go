package cassandra

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/keyspace"
	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// stored is a row of the table as retention sees it.
type stored struct {
	sha256   []byte
	tenant   string
	notAfter time.Time
}

// DeleteExpired deletes the rows whose retention period has ended, unless the state still has the certificate or a
// legal hold covers it. It reads the whole table, but only if a period is set. It returns the number of deleted rows.
//
// Rows stay after they are archived, so that a state restored from an older backup finds its bodies.
func (s *Store) DeleteExpired(ctx context.Context) (deleted int, err error) {
	periods, err := state.Read(ctx, s.State, readPeriods)
	if err != nil || len(periods) == 0 {
		return 0, err
	}
	var due []stored
	flush := func() error {
		n, err := s.deleteRows(ctx, due)
		deleted, due = deleted+n, nil
		return err
	}
	err = s.Keyspace.Query(ctx, `SELECT fingerprint, tenant, not_after FROM certificates`, nil, func(row keyspace.Scanner) error {
		var r stored
		if err := row.Scan(&r.sha256, &r.tenant, &r.notAfter); err != nil || !r.expired(periods, s.Clock.Now()) {
			return err
		}
		if due = append(due, r); len(due) < outbox.BatchRows {
			return nil
		}
		return flush()
	})
	if err == nil {
		err = flush()
	}
	return deleted, err
}

func (r stored) expired(periods map[string]time.Duration, now time.Time) bool {
	period, set := periods[r.tenant]
	return set && !r.notAfter.IsZero() && r.notAfter.Before(now.Add(-period))
}

// readPeriods returns how long each tenant keeps expired certificates. It leaves out "forever" and tenants under a hold.
func readPeriods(ctx context.Context, q state.Querier) (map[string]time.Duration, error) {
	all, err := archive.DeletingRetentions(ctx, q)
	periods := map[string]time.Duration{}
	for _, r := range all {
		if r.Certificates > 0 {
			periods[r.Tenant] = r.Certificates
		}
	}
	return periods, err
}

// deleteRows reads the periods again, because a hold may have been placed during the scan.
func (s *Store) deleteRows(ctx context.Context, due []stored) (int, error) {
	var sums [][]byte
	err := s.State.View(ctx, func(ctx context.Context, q state.Querier) error {
		periods, err := readPeriods(ctx, q)
		if err != nil {
			return err
		}
		for _, r := range slices.DeleteFunc(due, func(r stored) bool { return !r.expired(periods, s.Clock.Now()) }) {
			if _, inState, err := outbox.Find(ctx, q, r.sha256); err != nil {
				return err
			} else if !inState {
				sums = append(sums, r.sha256)
			}
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	return len(sums), each(ctx, sums, func(ctx context.Context, sum []byte) error {
		return s.Keyspace.Exec(ctx, `DELETE FROM certificates WHERE fingerprint = ?`, sum)
	})
}

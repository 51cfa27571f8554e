package ledger_test

import (
	"context"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

func TestAKeysAgeOutlivesItsFirstCertificateButNotItsLast(t *testing.T) {
	f := newArchiveFixture(t)
	want := f.log.Clock.Now().UnixMilli()
	for range 3 {
		f.issue("orders", 30*day, nil)
		f.Move(f.log.Clock.Now())
		f.log.Clock.Advance(100 * day)
	}

	var got int64
	f.must(f.log.Store.View(t.Context(), func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx, "SELECT "+ledger.KeySinceSQL+" FROM certificates c").Scan(&got)
	}))
	if left := f.rows("certificates"); got != want || left != 1 {
		t.Errorf("got the start %d with %d certificates, want %d with one", got, left, want)
	}

	if f.Move(f.log.Clock.Now()); f.rows("key_ages") != 0 {
		t.Error("got the age of a key without certificates, want none")
	}
}

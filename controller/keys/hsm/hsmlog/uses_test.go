package hsmlog_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func list(t *testing.T, l *statetest.Log) (out []hsmlog.Use) {
	t.Helper()
	err := l.Store.View(t.Context(), func(ctx context.Context, q state.Querier) (err error) {
		out, err = hsmlog.List(ctx, q, "csm1.a", 10_000)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func TestEachOperationIsRecordedOnceThoughAnswersGetLost(t *testing.T) {
	l := statetest.New(t, hsmlog.Module())
	l.Fail(fault.New(fault.Unavailable, "no-quorum", "there is none"), fault.New(fault.Unknown, "unknown", "perhaps"))
	r := hsmlog.NewRecorder("csm1", l, l.Clock)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- r.Run(ctx) }()
	for i := range 1200 {
		var err error
		if i == 1199 {
			err = errors.New("it broke")
		}
		r.Note(hsm.Use{Token: "a", Operation: "sign", Took: time.Duration(i) * time.Microsecond, Err: err})
	}
	for end := time.Now().Add(20 * time.Second); len(list(t, l)) < 1200 && time.Now().Before(end); {
		l.Clock.Advance(10 * time.Second)
		time.Sleep(5 * time.Millisecond)
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	all := list(t, l)
	seen := map[string]bool{}
	for _, u := range all {
		seen[fmt.Sprint(u.Took)] = true
	}
	if len(all) != 1200 || len(seen) != 1200 || all[0].Problem != "it broke" {
		t.Errorf("%d records of %d operations, the newest %+v", len(all), len(seen), all[0])
	}
}

func TestRecordsExpire(t *testing.T) {
	l := statetest.New(t, hsmlog.Module())
	write := func(n int) {
		r := hsmlog.NewRecorder("csm1", l, l.Clock)
		for range n {
			r.Note(hsm.Use{Token: "a", Operation: "sign"})
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel() // what waits is written at the end
		if err := r.Run(ctx); err != nil {
			t.Fatal(err)
		}
	}
	write(3)
	l.Clock.Advance(100 * 24 * time.Hour)
	write(1)
	if n := len(list(t, l)); n != 1 {
		t.Errorf("%d records are left", n)
	}
}

func TestARecordWithoutAPurposeNamesOnlyTheActor(t *testing.T) {
	var rows statetest.Seeder
	l := statetest.New(t, hsmlog.Module(), rows.Module())
	rows.Insert(t, l, "hsm_uses", statetest.Row{"token": "csm1.a", "operation": "sign", "actor": "ada"})

	if got := list(t, l); len(got) != 1 || got[0].Purpose != (keyring.Purpose{Actor: "ada"}) {
		t.Errorf("%+v", got)
	}
}

func TestFlushCommitsWhatEachCallerNoted(t *testing.T) {
	l := statetest.New(t, hsmlog.Module())
	r := hsmlog.NewRecorder("csm1", l, l.Clock)
	var wg sync.WaitGroup
	for i := range 20 {
		wg.Go(func() {
			p := keyring.Purpose{Actor: "ada", Key: "key", Object: keyring.Certificate, Serial: fmt.Sprint(i)}
			// The problem is cut inside of a character, and the request is a dry run. Neither may keep the batch out.
			r.Note(hsm.Use{Token: "a", Operation: "sign", Purpose: p, Err: errors.New("a" + strings.Repeat("é", 200))})
			if err := r.Flush(state.OnlyTry(t.Context())); err != nil {
				t.Error(err)
			}
			if !slices.ContainsFunc(list(t, l), func(u hsmlog.Use) bool { return u.Purpose == p }) {
				t.Errorf("use %d is not recorded", i)
			}
		})
	}
	wg.Wait()
	if n := len(list(t, l)); n != 20 {
		t.Errorf("%d records of 20 uses", n)
	}
}

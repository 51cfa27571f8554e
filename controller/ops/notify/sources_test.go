package notify

import (
	"crypto/rand"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/audit/auditarchive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivetest"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
)

func TestAChannelThatIsFarBehindReadsOnInTheArchive(t *testing.T) {
	source := auditarchive.Source()
	l := statetest.New(t, append(archivetest.Modules([]archive.Source{source}), audit.Module(), members.Module())...)
	f, ctx := &fixture{t: t}, t.Context()
	store := archivetest.New(t, l, source)
	log := StoredLog{audit.Log{Store: l.Store, Archive: auditarchive.Reader{Archive: store.Archive}}}
	for range 7 {
		batch := make([]events.Event, 100)
		for i := range batch {
			batch[i] = events.Type{Name: "thing.change"}.On("system/thing")
		}
		f.must(state.AppendEvents(l)(ctx, rand.Text(), batch))
	}
	want := l.Events(t)
	f.must(audit.Sealer{Store: l.Store, Log: l, Origin: "test"}.Seal(ctx))
	witness := audit.Witness{Audit: log.Log, Log: l, Events: l.Recorder(), Keyring: store.Keyring, Controller: "csm1", Dir: t.TempDir()}
	f.must(witness.Cosign(ctx))
	l.Clock.Advance(gather)
	store.Move(l.Clock.Now())
	if bounds, err := state.Read(ctx, l.Store, state.ReadEventBounds); err != nil || bounds.First < 2*audit.Block {
		t.Fatalf("too few events were archived: %+v, %v", bounds, err)
	}

	got, err := log.Events(ctx, want[3].Seq, len(want)-3)
	if err != nil || len(got) != len(want)-3 {
		t.Fatalf("%d events, %v", len(got), err)
	}
	for i, e := range got {
		if e.ID != want[i+3].ID {
			t.Fatalf("got event %d in place of %d", e.Seq, want[i+3].Seq)
		}
	}
	if c, err := log.Checkpoint(ctx); err != nil || c.Size < uint64(len(want)) {
		t.Errorf("checkpoint %+v, %v", c, err)
	}
}

package securing_test

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// openWindowIn gives the migration one window of an hour.
func (r *ring) openWindowIn(wait time.Duration) {
	opens := r.Clock.Now().UTC().Add(wait)
	r.spec.Windows = []string{opens.Format("15:04") + "-" + opens.Add(time.Hour).Format("15:04")}
}

// entriesInAnHour lets the leader watch the migration, and counts what it writes.
func (r *ring) entriesInAnHour() uint64 {
	revision := func() uint64 {
		n, err := state.Read(r.t.Context(), r.Store, state.Revision)
		r.must(err)
		return n
	}

	before := revision()
	for range 12 {
		r.w.Log.Clock.Advance(5 * time.Minute)
		r.must(r.Watch(r.t.Context()))
	}
	return revision() - before
}

func TestAMigrationOutsideItsWindowWritesNothing(t *testing.T) {
	t.Parallel()
	r := newRing(t, 3, plaintext)
	r.spec.Goal = securing.Restart
	r.openWindowIn(2 * time.Hour)
	r.start()
	r.stuckOn(cause.Cause{Code: cause.OutsideWindows}, "")

	if got := r.entriesInAnHour(); got != 0 {
		t.Errorf("entries in an hour: got %d, want 0", got)
	}

	r.w.Log.Clock.Advance(time.Hour)
	r.until(securing.Done)
	r.restarted("n1 n2 n3")
}

func TestAGateThatHoldsAPassAsksNothingOutsideTheWindow(t *testing.T) {
	t.Parallel()
	r := newRing(t, 3, plaintext)
	r.nodes[1].handshakeError = "unknown ca"
	r.openWindowIn(0)
	r.start()
	r.stuckOn(cause.Cause{Code: cause.HandshakeFailed, Node: "n2"}, "n1 n2 n3")

	r.w.Log.Clock.Advance(time.Hour)
	r.stuckOn(cause.Cause{Code: cause.OutsideWindows}, "")
	if got := r.entriesInAnHour(); got != 0 {
		t.Errorf("entries in an hour: got %d, want 0", got)
	}

	r.nodes[1].handshakeError = ""
	r.w.Log.Clock.Advance(22 * time.Hour)
	r.until(securing.Done)
	r.allRun(mutual)
}

func TestAQuietPeriodGoesOnOutsideTheWindow(t *testing.T) {
	t.Parallel()
	r := newRing(t, 1, plaintext.After(nodeconfig.Encrypt, false))
	r.spec.Quiet = 12 * time.Minute
	r.openWindowIn(2 * time.Hour)
	r.start()
	r.stuckOn(cause.Cause{Code: cause.QuietPeriod, Name: "12m"}, "")

	for range 3 {
		r.w.Log.Clock.Advance(5 * time.Minute)
		r.turn()
		r.turn()
	}
	r.stuckOn(cause.Cause{Code: cause.OutsideWindows}, "")
	if got := r.entriesInAnHour(); got != 0 {
		t.Errorf("entries in an hour after the quiet period: got %d, want 0", got)
	}

	r.w.Log.Clock.Advance(time.Hour)
	r.until(securing.Done)
	r.restarted("n1")
}

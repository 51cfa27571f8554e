package consensus

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/diskspace"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const flagged = 20401

// nextRelease gives join tokens a flag.
var nextRelease = []state.Module{{Name: "next",
	Alterations: []state.Alteration{{Number: flagged, SQL: `ALTER TABLE controller_join_tokens ADD COLUMN flag TEXT NOT NULL DEFAULT ''`}}}}

// upgradeTo starts a controller again with the modules of another release.
func (b *box) upgradeTo(release []state.Module) {
	b.w.t.Helper()
	b.kill()
	b.more = release
	b.start()
}

func (b *box) upgrade() Upgrade {
	b.w.t.Helper()
	u, err := b.node.Upgrade(context.Background())
	if err != nil {
		b.w.t.Fatal(err)
	}
	return u
}

func (b *box) finalize() error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	_, err := b.node.FinalizeUpgrade(ctx, "ann", "the new release stays")
	return err
}

func (w *world) inForce(number int, boxes ...*box) {
	w.t.Helper()
	for _, b := range boxes {
		w.eventually(b.name+" has the new schema", func() bool { return b.store.InForce(number) })
	}
}

func TestTheSchemaChangesWhenAnAdministratorSaysSo(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	boxes := w.cluster("a", "b", "c")
	a, b, c := boxes[0], boxes[1], boxes[2]
	for _, x := range boxes {
		if u := x.upgrade(); u.Phase != UpgradeNone || !x.store.InForce(state.Release13) {
			t.Errorf("a new system waits to be finalized, says %s: %+v", x.name, u)
		}
	}
	a.mustWrite("one")
	a.upgradeTo(nextRelease)
	b.upgradeTo(nextRelease)
	a.mustWrite("two")
	for _, x := range boxes { // the older binary reports it too
		w.eventually(x.name+" says that c runs an older program", func() bool {
			u := x.upgrade()
			return u.Phase == UpgradeRolling && slices.Equal(u.Behind, []string{"c"}) && len(u.Silent) == 0 && !u.Since.IsZero()
		})
		if err := x.finalize(); !fault.HasReason(err, "controllers-behind") ||
			!strings.Contains(err.Error(), "an older release runs on c") || fault.From(err).Remedy == "" {
			t.Errorf("%s finalizes while c is old: %v", x.name, err)
		}
	}
	w.identical(a, 3)
	c.kill()
	if err := a.finalize(); !fault.HasReason(err, "controllers-behind") || !strings.Contains(err.Error(), "no answer from c") {
		t.Errorf("finalized while c is away: %v", err)
	}
	c.more = nextRelease
	c.start()
	w.eventually("nothing but the word is missing", func() bool { return b.upgrade().Phase == UpgradeWaiting })
	if _, err := b.node.FinalizeUpgrade(state.OnlyTry(t.Context()), "ann", "a trial"); err != nil {
		t.Error(err)
	}
	c.kill() // a rollback is still possible
	c.more = nil
	c.start()
	c.mustWrite("three")
	c.upgradeTo(nextRelease)
	w.eventually("nothing but the word is missing again", func() bool { return b.upgrade().Phase == UpgradeWaiting })
	if a.store.InForce(flagged) || b.store.InForce(flagged) {
		t.Fatal("the schema changed without a word")
	}
	for range 2 { // finalizing is idempotent
		if err := b.finalize(); err != nil {
			t.Fatal(err)
		}
		w.inForce(flagged, boxes...)
	}
	a.mustWrite("four")
	w.identical(b, 3)
	for _, x := range boxes {
		w.eventually("nothing is left to say", func() bool { return x.upgrade().Phase == UpgradeNone })
	}
	c.kill()
	c.more = nil
	if err := c.open(false); !fault.HasReason(err, "schema-newer") || fault.From(err).Remedy == "" {
		t.Errorf("an older program comes back: %v", err)
	}
	c.end((*Node).stop)
	c.more = nextRelease
	c.start()
	c.mustWrite("five")
}

func TestTheWordDoesNotCoverWhatALaterReleaseBrings(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.cluster("a")[0]
	a.upgradeTo(nextRelease)
	if err := a.finalize(); err != nil {
		t.Fatal(err)
	}
	w.inForce(flagged, a)
	a.upgradeTo(append(slices.Clone(nextRelease), state.Module{Name: "later", Alterations: []state.Alteration{{Number: flagged + 1}}}))
	a.mustWrite("one")
	w.eventually("the later release waits", func() bool {
		u := a.upgrade()
		return u.Phase == UpgradeWaiting && slices.Equal(u.Pending, []int{flagged + 1})
	})
	if err := a.node.advanceSchema(t.Context()); err != nil || a.store.InForce(flagged+1) {
		t.Errorf("it did not wait: %v", err)
	}
}

func TestAnAlterationThatFailsIsTriedByTheLeaderAndToldByAll(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	boxes := w.cluster("a", "b")
	broken := []state.Module{{Name: "next",
		Alterations: []state.Alteration{{Number: flagged, SQL: `ALTER TABLE absent ADD COLUMN flag TEXT`}}}}
	for _, b := range boxes {
		b.upgradeTo(broken)
	}
	w.eventually("both know it", func() bool { return boxes[0].upgrade().Phase == UpgradeWaiting })
	if err := boxes[0].finalize(); err != nil {
		t.Fatal(err)
	}
	for _, b := range boxes {
		w.eventually(b.name+" says that the schema cannot be changed", func() bool {
			s, err := b.node.Status(context.Background())
			return err == nil && slices.ContainsFunc(s.Problems, func(p string) bool {
				return strings.Contains(p, "schema") && strings.Contains(p, "absent")
			})
		})
	}
	boxes[1].mustWrite("one")
	w.identical(boxes[0], 2)
}

// rebuilding rebuilds the table of join tokens.
var rebuilding = []state.Module{{Name: "next",
	Alterations: []state.Alteration{{Number: flagged, Rebuild: "controller_join_tokens", SQL: `CREATE TABLE controller_join_tokens_next (
	id TEXT PRIMARY KEY, hash BLOB NOT NULL, name TEXT NOT NULL, created_ms INTEGER NOT NULL, expires_ms INTEGER NOT NULL, uses INTEGER NOT NULL, used INTEGER NOT NULL, created_by TEXT NOT NULL) STRICT`}}}}

// An unreachable member knew the change when it began, and waiting for it would leave the state between two schemas.
// The rebuild also continues without a finalization, as after an older leader that required none.
func TestATableThatIsBeingMadeAnewIsFinishedWhileAMemberIsAway(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	boxes := w.cluster("a", "b", "c")
	a, b, c := boxes[0], boxes[1], boxes[2]
	for _, id := range []string{"one", "two", "three"} {
		a.mustWrite(id)
	}
	c.kill()
	a.upgradeTo(rebuilding)
	b.upgradeTo(rebuilding)
	w.eventually("they wait for c", func() bool { return slices.Equal(a.upgrade().Silent, []string{"c"}) })
	first := &clusterv1.ChangeSchema{Number: flagged, Rows: 1}
	if _, err := b.node.Propose(t.Context(), state.Proposal{Command: first, Actor: "system", Timeout: patience}); err != nil {
		t.Fatal(err)
	}
	w.inForce(flagged, a, b)
	c.more = rebuilding
	c.start()
	c.mustWrite("four")
	w.identical(c, 3)
}

func TestANewLeaderGoesOnWithWhatWasFinalized(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	boxes := w.cluster("a", "b", "c")
	for i := range 5 {
		boxes[0].mustWrite(fmt.Sprint("token", i))
	}
	next := append(slices.Clone(rebuilding), state.Module{Name: "after", Alterations: []state.Alteration{{Number: flagged + 1}}})
	for _, b := range boxes {
		b.upgradeTo(next)
	}
	old := w.leader()
	w.eventually("all know it", func() bool { return old.upgrade().Phase == UpgradeWaiting })
	// The leader dies after the upgrade is finalized and part of the table is copied.
	for _, c := range []proto.Message{&clusterv1.ChangeSchema{Number: flagged, Rows: 1},
		&clusterv1.FinalizeUpgrade{Numbers: []uint32{flagged, flagged + 1}}} {
		if _, err := old.node.Propose(t.Context(), state.Proposal{Command: c, Actor: "ann", Timeout: patience}); err != nil {
			t.Fatal(err)
		}
	}
	old.kill()
	rest := slices.DeleteFunc(slices.Clone(boxes), func(b *box) bool { return b == old })
	w.inForce(flagged, rest...)
	old.start() // the second change has not begun, so it waits for every controller
	w.inForce(flagged+1, boxes...)
	w.identical(rest[0], 3)
}

func TestPiecesOfALargeTableTakeAboutTheSameTime(t *testing.T) {
	for _, c := range []struct {
		rows int
		took time.Duration
		want int
	}{
		{200, pieceTime, 200}, {400, 2 * pieceTime, 200}, {200, pieceTime / 10, 400}, {200, 3 * time.Second, fewestRows},
		{800, time.Microsecond, mostRows},
	} {
		if got := nextRows(c.rows, c.took); got != c.want {
			t.Errorf("%d rows in %s are followed by %d, not %d", c.rows, c.took, got, c.want)
		}
	}
}

func TestAnUpgradeMayStandStillHalfWayForAWeek(t *testing.T) {
	t.Parallel()
	w, clocks := clocked(t)
	boxes := w.boxes
	a, b, c := boxes[0], boxes[1], boxes[2]
	a.upgradeTo(nextRelease)
	b.upgradeTo(nextRelease)
	a.mustWrite("before")
	for _, x := range boxes {
		x.kill()
		clocks[x.name].by.Store(int64(8 * 24 * time.Hour))
	}
	for _, x := range boxes {
		x.start()
	}
	for _, x := range boxes {
		x.mustWrite("later-" + x.name)
		w.eventually(x.name+" says since when", func() bool {
			u := x.upgrade()
			return u.Phase == UpgradeRolling && slices.Equal(u.Behind, []string{c.name}) && x.clock.Now().Sub(u.Since) >= 7*24*time.Hour
		})
	}
	w.identical(a, 3)
	c.upgradeTo(nextRelease)
	w.eventually("nothing but the word is missing", func() bool { return a.upgrade().Phase == UpgradeWaiting })
	if err := a.finalize(); err != nil {
		t.Fatal(err)
	}
	w.inForce(flagged, boxes...)
}

func TestAnUpgradeIsNotFinalizedWithoutTheDiskSpaceForACopy(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	a := w.cluster("a")[0]
	a.mustWrite("one")
	a.tune.diskFree = func(string) (diskspace.Free, error) { return smallDisk(0.05), nil }
	a.upgradeTo(rebuilding)
	a.mustWrite("two")
	if err := a.finalize(); !fault.HasReason(err, "disk-space") || fault.From(err).Remedy == "" {
		t.Errorf("finalized on a disk that is full: %v", err)
	}
	a.kill()
	a.tune.diskFree = nil
	a.start()
	a.mustWrite("three")
	if err := a.finalize(); err != nil {
		t.Fatal(err)
	}
	w.inForce(flagged, a)
}

func TestTheSpareSpaceEndsWhereAControllerNoLongerLeads(t *testing.T) {
	for _, c := range []struct {
		share float64
		want  int64
	}{{0.5, 900}, {0.1, 500}, {0.05, 0}, {0.01, 0}} {
		if got := spare(1000, c.share, 0.05); got != c.want {
			t.Errorf("1000 bytes free, which are %g of the disk: %d, want %d", c.share, got, c.want)
		}
	}
}

func TestACopyWithoutProgressBecomesAProblem(t *testing.T) {
	for since, isProblem := range map[time.Duration]bool{0: false, stalledAfter - time.Second: false, stalledAfter: true} {
		if got := describeStall(900, since, "no leader"); (got != "") != isProblem {
			t.Errorf("after %s: got %q, want a problem: %t", since, got, isProblem)
		}
	}
}

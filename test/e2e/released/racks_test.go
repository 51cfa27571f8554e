//go:build linux && components

package released_test

import (
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/test/e2e/released"
)

func TestTodayGoesOnWithSealedHashesAndARunByRack(t *testing.T) {
	t.Parallel()
	e := unpack(t, released.Seventh, today(t))

	e.start()
	e.remembers()
	e.keepsRunByRack()
	e.opensSealedCredentials()

	e.changed(e.Controllers[0])
	e.keepsRunByRack()
	e.must(e.CheckPassword(t.Context()))
}

func TestABackupWithSealedHashesAndARunByRackIsRestored(t *testing.T) {
	t.Parallel()
	e := unpack(t, released.Seventh, today(t))

	e.restore()
	e.prints("migration status -c shop -o json", `"goal": "restart"`)
	e.opensSealedCredentials()
}

func TestTheRunByRackContinuesToItsEnd(t *testing.T) {
	t.Parallel()
	r := openStoredRing(t, released.Seventh)

	r.control("resume")
	r.runUntil(securing.Done)

	if r.restarts != 5 {
		t.Errorf("got %d restarts, want 5: the release has restarted one of six nodes", r.restarts)
	}
	if r.widest != 2 {
		t.Errorf("got at most %d restarts at once, want the 2 of a rack", r.widest)
	}
}

func (e *deployment) keepsRunByRack() {
	e.t.Helper()
	e.prints("migration status -c shop -o json", `"state": "paused"`, `"rack": "rack3"`, `"phase": "done"`)
}

// opensSealedCredentials checks a password of the release, and that the audit log continues the release's checkpoint.
func (e *deployment) opensSealedCredentials() {
	e.t.Helper()
	e.prints("user enable ada") // the controllers disable a user who has been away for long
	e.must(e.CheckPassword(e.t.Context()))

	log := filepath.Join(e.t.TempDir(), "audit.jsonl")
	e.csm("audit", "export", "--out", log)
	e.csm("audit", "verify", log, "--keys", filepath.Join(e.Dir, "audit.keys"), "--checkpoint", filepath.Join(e.Dir, "audit.checkpoint"))
}

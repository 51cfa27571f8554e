package backup_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/ops/restore"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// backUp returns a verified backup.
func (f *fixture) backUp(b *backup.Backups) backup.Backup {
	f.t.Helper()
	k, err := b.Create(f.t.Context(), "ann", "")
	f.must(err)
	f.awaitJob(b)
	return k
}

// awaitJob waits for the newest job.
func (f *fixture) awaitJob(b *backup.Backups) {
	f.t.Helper()
	all, err := b.Jobs.List(f.t.Context(), "")
	f.must(err)
	_, err = b.Jobs.Wait(f.t.Context(), all[0].Name)
	f.must(err)
}

// checked returns the newest record after two checks.
func (f *fixture) checked(b *backup.Backups) backup.Backup {
	f.t.Helper()
	f.must(errors.Join(b.CheckFiles(f.t.Context()), b.CheckFiles(f.t.Context())))
	all, err := b.Records(f.t.Context())
	f.must(err)
	return all[0]
}

func TestABackupIsJudgedByItsFile(t *testing.T) {
	f := newFixture(t)
	b := f.controller("csm1", f.log, backup.Options{Folder: f.folder})
	path := f.backUp(b).Location
	intact, err := os.ReadFile(path)
	f.must(err)
	for name, harm := range map[string]func() error{
		"deleted":   func() error { return os.Remove(path) },
		"truncated": func() error { return os.Truncate(path, int64(len(intact)-1)) },
		"rotten": func() error {
			info, err := os.Stat(path)
			f.must(err)
			rotten := bytes.Clone(intact)
			rotten[len(rotten)/2]++
			f.log.Clock.Advance(25 * time.Hour)
			return errors.Join(os.WriteFile(path, rotten, 0o600), os.Chtimes(path, info.ModTime(), info.ModTime()))
		},
	} {
		f.checked(b)
		f.must(harm())
		k := f.checked(b)
		if at, err := b.LastCreated(t.Context()); !k.Lost() || !at.IsZero() || err != nil {
			t.Errorf("%s: %+v, verified at %s, %v", name, k, at, err)
		}
		f.must(errors.Join(os.WriteFile(path, intact, 0o600), os.Chtimes(path, time.Time{}, time.Unix(int64(k.Revision), 0))))
		if k := f.checked(b); !k.Usable() || k.Problem != "" {
			t.Errorf("%s and put back: %+v", name, k)
		}
	}
}

func TestVerifyingDoesNotMakeABackupRecent(t *testing.T) {
	f := newFixture(t)
	b := f.controller("csm1", f.log, backup.Options{Folder: f.folder})
	id := f.backUp(b).ID
	f.log.Clock.Advance(48 * time.Hour)
	_, err := b.Verify(t.Context(), id, "ann")
	f.must(err)
	f.awaitJob(b)
	k, err := b.NewestUsable(t.Context())
	f.must(err)
	if created, err := b.LastCreated(t.Context()); err != nil || k.Verified.Sub(created).Round(time.Hour) != 48*time.Hour {
		t.Errorf("created %s, verified %s, %v", created, k.Verified, err)
	}
}

func TestABackupInAnotherFolderIsLostOnlyWithItsController(t *testing.T) {
	f := newFixture(t)
	f.backUp(f.controller("csm1", f.log, backup.Options{Folder: f.folder}))
	leader := f.controller("csm2", f.log, backup.Options{Folder: t.TempDir()})
	if k := f.checked(leader); !k.Usable() {
		t.Errorf("while its writer is a member: %+v", k)
	}
	f.holders[0].Name = "csm2"
	if k := f.checked(leader); !k.Lost() {
		t.Errorf("after its writer has left: %+v", k)
	}
}

func TestABackupSaysWhenANewKeyPreventedItsVerification(t *testing.T) {
	f := newFixture(t)
	f.kek = newFixture(t).kek // the backup is still encrypted to the old one
	b := f.controller("csm1", f.log, backup.Options{Folder: f.folder})
	f.backUp(b)
	if k := f.checked(b); k.Usable() || !strings.Contains(k.Problem, "csm backup create") {
		t.Errorf("got %+v", k)
	}
}

func TestEveryControllerKnowsWhichKeyABackupNeeds(t *testing.T) {
	f, next := newFixture(t), newFixture(t)
	id := f.backUp(f.controller("csm1", f.log, backup.Options{Folder: f.folder})).ID
	f.kek, f.holders[0] = next.kek, next.holders[0]
	writer := f.controller("csm1", f.log, backup.Options{Folder: f.folder})
	if _, err := writer.Verify(t.Context(), id, "ann"); !fault.HasReason(err, "backup-needs-share") {
		t.Errorf("verifying with a new key: %v", err)
	}
	if k := f.checked(writer); !k.Usable() || !k.OldControllerKey || k.OldShare {
		t.Errorf("after a rotation: %+v", k)
	}
	f.holders[1] = next.holders[1]
	k := f.checked(f.controller("csm2", f.log, backup.Options{}))
	if !strings.Contains(fmt.Sprint(k.Notes()), keyring.Fingerprint(f.recovery.Public())[:16]) {
		t.Errorf("the notes do not name the earlier share: %q", k.Notes())
	}
}

func TestAHeldSystemPrunesOnlyItsOwnBackups(t *testing.T) {
	var rows statetest.Seeder
	f, all := newFixture(t), append([]state.Module{rows.Module(), restore.Module()}, modules...)
	migrations, err := state.Numbers(all)
	f.must(err)
	f.log, f.migrations = statetest.New(t, all...), migrations
	b := f.controller("csm1", f.log, backup.Options{Folder: f.folder, Keep: 1})
	backUp := func() string {
		defer f.log.Clock.Advance(time.Minute)
		return f.backUp(b).Location
	}
	earlier := backUp()
	rows.Insert(t, f.log, "eras", statetest.Row{"era": 1, "idx": f.log.Store.Applied(), "cause": restored.FromBackup,
		"begun_ms": f.log.Clock.Now().UnixMilli()})
	f.log.Clock.Advance(time.Minute)
	first, second := backUp(), backUp()
	for path, kept := range map[string]bool{earlier: true, first: false, second: true} {
		if _, err := os.Stat(path); (err == nil) != kept {
			t.Errorf("%s: want kept %v, got %v", path, kept, err)
		}
	}
}

func TestABackupWithoutADescriptionNeedsTheShareOfItsTime(t *testing.T) {
	f := newFixture(t)
	share := keyring.KEKStatus{Name: keyring.RecoveryRecipient, Renewed: f.log.Clock.Now().Add(time.Minute)}
	for _, id := range []string{"before", "after"} {
		_, err := f.log.Propose(t.Context(), state.Proposal{Actor: "ann",
			Command: &clusterv1.RecordBackup{Id: id, State: backup.Ready, Controller: "csm1"}})
		f.must(err)
		f.log.Clock.Advance(time.Hour)
	}
	keks := func(context.Context) ([]keyring.KEKStatus, error) { return []keyring.KEKStatus{share}, nil }
	all, err := f.controller("csm2", f.log, backup.Options{KEKs: keks}).Records(t.Context())
	if f.must(err); all[0].OldShare || !all[1].OldShare {
		t.Errorf("%+v", all)
	}
}

package backup_test

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivetest"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestABackupCarriesTheArchiveAndNamesWhatItLacks(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	id, file := archivetest.RandomFile(200 << 10)
	lost, _ := archivetest.RandomFile(8)
	order := f.order()
	order.Segments = []archive.Segment{{ID: lost}, {ID: id}}
	order.ReadSegment = func(wanted string) ([]byte, error) {
		if wanted == lost {
			return nil, fault.New(fault.Unavailable, archive.Unreadable, "no copy")
		}
		return file, nil
	}
	path := f.write(order).Path

	r, err := backup.Open(path, backup.Key(f.recovery))
	f.must(err)
	defer r.Close()
	r.Archive = archive.FolderIn(t.TempDir())
	_, err = r.Restore(ctx, t.TempDir(), f.migrations)
	f.must(err)
	_, err = archive.ReadVerified(ctx, r.Archive, id)
	if err != nil || !slices.Equal(r.Lacks, []string{lost}) {
		t.Errorf("the restored archive: %v; it lacks %v", err, r.Lacks)
	}

	repaired := archive.FolderIn(t.TempDir())
	f.must(f.controller("csm1", f.log, backup.Options{Folder: f.folder}).RecoverSegments(ctx, []string{lost, id}, repaired))
	_, err = archive.ReadVerified(ctx, repaired, id)
	f.must(err)

	content, err := os.ReadFile(path)
	f.must(err)
	content[100<<10] ^= 1
	f.must(os.WriteFile(path, backup.Resum(content), 0o600))
	if err := f.verify(path, backup.Key(f.kek)); !fault.HasReason(err, "backup-broken") {
		t.Errorf("a backup with a damaged segment: %v", err)
	}
}

func TestABackupWithoutAnArchiveHasFormatOne(t *testing.T) {
	f := newFixture(t)
	content, err := os.ReadFile(f.write(f.order()).Path)
	if err != nil || !bytes.HasPrefix(content, []byte("CSM-BACKUP-1\n")) || bytes.Contains(content, []byte(`"segments"`)) {
		t.Errorf("%.200q, %v", content, err)
	}
}

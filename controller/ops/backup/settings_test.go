package backup_test

import (
	"os"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/ops/backup"
)

func TestAControllerReportsThatItLacksTheChosenFolder(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	to := backup.NormalLocation(f.folder)
	b := f.controller("csm1", f.log, backup.Options{Choices: []backup.Place{{To: to, Folder: f.folder}}})
	f.must(b.SaveSettings(ctx, backup.Target{To: to}, "ann"))
	target, err := b.Target(ctx)
	f.must(err)
	f.must(os.Remove(f.folder))
	if f.must(b.CheckFiles(ctx)); b.Obstacle(target) == nil {
		t.Error("a missing folder is no obstacle")
	}
	f.must(os.Mkdir(f.folder, 0o700))
	if f.must(b.CheckFiles(ctx)); b.Obstacle(target) != nil {
		t.Errorf("the folder is back: %v", b.Obstacle(target))
	}
}

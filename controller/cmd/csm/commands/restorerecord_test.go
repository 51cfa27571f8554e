//go:build components

package commands_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/ops/backup"
)

// moveRecord moves the files of the record of ended access from one folder to another.
func (c *controller) moveRecord(from, to string) {
	files, err := filepath.Glob(filepath.Join(from, "*"+backup.RecordExtension))
	if err != nil || len(files) == 0 {
		c.t.Fatalf("files of the record in %s: got %v, %v, want some", from, files, err)
	}
	for _, file := range files {
		c.must(os.Rename(file, filepath.Join(to, filepath.Base(file))))
	}
}

func TestARestoreWithoutTheRecordIsNeverCalledCompleteLater(t *testing.T) {
	t.Parallel()
	c := startWithBackups(t)
	folder, elsewhere := strings.TrimPrefix(c.config.Backup.To, "file://"), t.TempDir()
	c.prints(0, "user create bob --no-password")
	first := c.backUp()
	c.prints(0, "user disable bob --yes")
	c.stop()
	c.moveRecord(folder, elsewhere)

	// The first restore lacks the record. Neither its own files nor its backup may hide that from the next.
	const lacks = "access that ended"
	c.restore(first, false)
	c.prints(0, "backup review -o json", lacks)
	second := c.backUp()
	for _, file := range []string{second, first} {
		c.restore(file, false)
		c.prints(0, "backup review -o json", lacks)
	}

	c.stop()
	c.moveRecord(elsewhere, folder)
	c.restore(second, false)
	c.prints(0, "backup review -o json", "the record is complete until")
	c.prints(0, "user get bob", "disabled")
}

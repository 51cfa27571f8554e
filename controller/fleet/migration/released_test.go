package migration_test

import (
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server"
)

// Until an upgrade is finalized, controllers of two releases apply one log. The files hold walks of test/model/securing as release
// 1.0.0 applied them, one file for the last schema of each release that has migrations.
func TestAnUnfinalizedControllerDecidesAsTheRelease(t *testing.T) {
	files, err := filepath.Glob("testdata/*.log.gz")
	if err != nil || len(files) == 0 {
		t.Fatalf("recordings: got %v and %v, want some", files, err)
	}

	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			statetest.Replay(t, file, server.Modules()...)
		})
	}
}

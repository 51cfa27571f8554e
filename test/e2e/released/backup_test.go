//go:build linux && components

package released_test

import (
	"net/http"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// TestABackupOfTheReleaseIsRestored is the worst day after an upgrade: nothing is left but a file of the release and the recovery share.
func TestABackupOfTheReleaseIsRestored(t *testing.T) {
	t.Parallel()
	forEachRelease(t, restoreBackup)
}

// restore wipes the first controller, and starts it from the fixture's backup.
func (e *deployment) restore() *controllers.Controller {
	e.t.Helper()
	c := e.restoreFolder()
	e.startAlone(c)
	return c
}

// restoreFolder is like restore, but starts nothing.
func (e *deployment) restoreFolder() *controllers.Controller {
	t := e.t
	t.Helper()
	files, err := filepath.Glob(filepath.Join(e.Dir, "backups", "*"))
	if err != nil || len(files) != 1 {
		t.Fatalf("backups %v, %v", files, err)
	}
	first := e.Controllers[0]
	if out, err := first.Command(t.Context(), "reset-identity", "--yes"); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if out, err := first.Command(t.Context(), "backup", "restore", files[0], "--recovery-share", e.Recovery()); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return first
}

func (e *deployment) startAlone(c *controllers.Controller) {
	e.t.Helper()
	e.must(c.Start())
	e.login()
	e.must(e.Wait(e.t.Context(), 1))
}

func restoreBackup(t *testing.T, release released.Release) {
	e := unpack(t, release, today(t))
	first := e.restore()

	e.must(e.API.Do(t.Context(), http.MethodGet, "/v1/tenants/default/clusters/prod", nil, nil))
	if err := e.API.Do(t.Context(), http.MethodGet, "/v1/tenants/default/clusters/later", nil, nil); err == nil {
		t.Error("it holds what was written after the backup")
	}
	if release.Since(released.Third) {
		e.readsArchive()
	}
	e.issuers()
	e.signs(first, "root")
	e.signs(first, "next")
}

//go:build linux && components

package released_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
)

func TestTodayGoesOnWithBundlesAndAJMXLogin(t *testing.T) {
	t.Parallel()
	e := unpack(t, released.Eighth, today(t))

	e.start()
	e.remembers()
	e.keepsBundlesAndJMXLogin()
	e.readsAgentFolder()

	e.changed(e.Controllers[0])
	e.keepsBundlesAndJMXLogin()
}

func TestABackupWithBundlesAndAJMXLoginIsRestored(t *testing.T) {
	t.Parallel()
	e := unpack(t, released.Eighth, today(t))

	e.restore()
	e.keepsBundlesAndJMXLogin()
}

// keepsBundlesAndJMXLogin checks what never expires.
func (e *deployment) keepsBundlesAndJMXLogin() {
	e.t.Helper()
	e.prints("migration status -c shop -o json", `"jmx-login"`, `"state": "done"`)
	e.prints("app list", "orders", "monitor")
}

//go:build components

package commands_test

import (
	"testing"
)

func TestHSMProfilesAreListedAndCheckedOffline(t *testing.T) {
	t.Parallel()
	u := newOfflineUser(t)
	u.prints(0, "key hsm profile list", "softhsm", "luna")
	u.prints(0, "key hsm profile check "+u.file("own.yaml", "name: Own\nvendor: Example\nsessions: 2\ntimeout: 3s\n"), "Own")
	u.prints(2, "key hsm profile check "+u.file("own.yaml", "name: Own\nsesions: 2\n"), "sesions")
}

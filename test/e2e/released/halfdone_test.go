//go:build linux && components

package released_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

func TestTodayGoesOnWithSignersAndAHalfDoneRun(t *testing.T) {
	t.Parallel()
	e := unpack(t, released.Sixth, today(t))

	e.start()
	e.remembers()
	e.keepsHalfDoneRun(securing.Paused)
	e.readsAgentFolder()

	e.changed(e.Controllers[0])
	e.keepsHalfDoneRun(securing.Paused)
}

func TestABackupWithSignersAndAHalfDoneRunIsRestored(t *testing.T) {
	t.Parallel()
	e := unpack(t, released.Sixth, today(t))

	e.restore()

	// The leader ends the runs of a backup soon after its start, because the nodes may be further.
	e.must(controllers.Eventually(t.Context(), patience, func() error {
		if got := e.csm("migration", "status", "-c", "shop", "-o", "json"); !strings.Contains(got, `"state": "aborted"`) {
			return fmt.Errorf("got %s, want an aborted run", got)
		}
		return nil
	}))
	e.keepsHalfDoneRun(securing.Aborted)
}

// keepsHalfDoneRun checks what never expires.
func (e *deployment) keepsHalfDoneRun(state string) {
	e.t.Helper()
	e.prints("migration status -c shop -o json", `"state": "`+state+`"`, `"rolesWritten": true`, `"local-logins"`)
	e.prints("protection list shop -o json", `"port": 5005`, "behind a firewall")
	e.prints("ca orders corp -o json", "nodes/n1", "nodes/n2")
}

// beforeAndAfterFinalizing runs a test on the converted half-done run, with and without today's gate.
func beforeAndAfterFinalizing(t *testing.T, test func(*testing.T, *storedRing)) {
	t.Parallel()

	t.Run("before finalizing", func(t *testing.T) { test(t, openStoredRing(t, released.Sixth)) })
	t.Run("after finalizing", func(t *testing.T) {
		r := openStoredRing(t, released.Sixth)
		r.log.Upgrade(t)
		test(t, r)
	})
}

func TestTheHalfDoneRunContinuesToItsEnd(t *testing.T) {
	beforeAndAfterFinalizing(t, func(t *testing.T, r *storedRing) {
		r.control("resume")
		r.runUntil(securing.Done)

		r.wantSecured()
		if r.restarts != 3 {
			t.Errorf("got %d restarts, want 3: one in the second pass, and two in the third", r.restarts)
		}
	})
}

func TestTheHalfDoneRunIsRolledBack(t *testing.T) {
	beforeAndAfterFinalizing(t, func(t *testing.T, r *storedRing) {
		r.control("back")
		r.runUntil(securing.RolledBack)

		r.wantPlaintext()
		if r.retired {
			t.Error("got a retired role cassandra, want it untouched")
		}
	})
}

func TestTheHalfDoneRunIsFinishedAndThenUndone(t *testing.T) {
	beforeAndAfterFinalizing(t, func(_ *testing.T, r *storedRing) {
		r.control("resume")
		r.runUntil(securing.Done)

		r.control("back")
		r.runUntil(securing.RolledBack)
		r.wantPlaintext()
	})
}

func (r *storedRing) wantSecured() {
	r.t.Helper()
	if !r.retired {
		r.t.Error("got no request to retire the role cassandra, want one")
	}

	r.wantOfEachNode(func(s nodeconfig.Settings) map[string]bool {
		return map[string]bool{
			"TLS on all links":      s.Internode.Mode == "all" && !s.Internode.Optional,
			"certificates of peers": s.Internode.ClientAuth == "true",
			"TLS from all clients":  s.Client.Enabled && !s.Client.Optional,
			"logins":                s.HasLogins(),
			"permissions":           s.Access.Authorizer != nodeconfig.NoPermissions,
		}
	})
}

func (r *storedRing) wantPlaintext() {
	r.t.Helper()
	r.wantOfEachNode(func(s nodeconfig.Settings) map[string]bool {
		return map[string]bool{
			"plaintext links":   s.Internode.Mode == "none",
			"plaintext clients": !s.Client.Enabled,
			"no logins":         !s.HasLogins(),
			"no permissions":    s.Access.Authorizer == nodeconfig.NoPermissions,
		}
	})
}

func (r *storedRing) wantOfEachNode(facts func(nodeconfig.Settings) map[string]bool) {
	r.t.Helper()
	for _, n := range r.nodes {
		if n.file != n.running {
			r.t.Errorf("%s: got the file %+v, want what runs: %+v", n.name, n.file, n.running)
		}
		for want, holds := range facts(n.running) {
			if !holds {
				r.t.Errorf("%s: got %+v, want %s", n.name, n.running, want)
			}
		}
	}
}

//go:build unix

package guard_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/restart"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// countingHelper counts the requests that write, and fails them on demand. Its restart lasts until the test ends.
type countingHelper struct {
	restart.Site
	edits, copies int
	failure       error
	testEnded     <-chan struct{}
}

func (h *countingHelper) EditFrom(ctx context.Context, from restart.Recall, want nodeconfig.Settings, password string) error {
	if h.edits++; h.failure != nil {
		return h.failure
	}
	return h.Site.EditFrom(ctx, from, want, password)
}

func (h *countingHelper) Remember(ctx context.Context, digest string) error {
	if h.copies++; h.failure != nil {
		return h.failure
	}
	return h.Site.Remember(ctx, digest)
}

func (h *countingHelper) Restart(context.Context) error {
	<-h.testEnded
	return nil
}

func (n *node) countRequests() *countingHelper {
	h := &countingHelper{Site: n.site, testEnded: n.t.Context().Done()}
	n.runner.Host = h
	return h
}

func (n *node) wait(d time.Duration) { n.view.Now = n.view.Now.Add(d) }

// writeUnseen changes the file while the agent does not look.
func (n *node) writeUnseen(yaml string) {
	n.must(os.WriteFile(n.site.Config, []byte(strings.ReplaceAll(yaml, "DIR", n.site.StoreFolder)), 0o600))
	n.must(os.Chtimes(n.site.Config, time.Time{}, time.Now().Add(-time.Hour)))
}

// writeSlowly leaves the file as if another program were still writing it.
func (n *node) writeSlowly() {
	n.must(os.Chtimes(n.site.Config, time.Time{}, time.Now().Add(400*time.Millisecond)))
}

// beforeTheList runs steps while no controller has answered yet.
func (n *node) beforeTheList(steps func()) {
	target := n.target
	n.target = nil
	steps()
	n.target = target
}

func (n *node) stopCassandra() { n.process, n.view.Listens = cassandra.Process{}, false }

func (n *node) startWith(yaml string) {
	n.startCassandra("1")
	n.write(yaml)
}

func TestOnlyAStoppedNodeThatNeverHadProtectionsIsNew(t *testing.T) {
	withLogins := strings.Replace(stock, "AllowAllAuthenticator", "PasswordAuthenticator", 1)
	for name, c := range map[string]struct {
		past func(*node)
		want bool
	}{
		"it ran without any":                {func(n *node) { n.startWith(stock); n.stopCassandra() }, true},
		"it ran with logins":                {func(n *node) { n.startWith(withLogins); n.stopCassandra() }, false},
		"it is starting":                    {func(n *node) { n.startWith(stock); n.view.Listens = false }, false},
		"it listens, with a hidden process": {func(n *node) { n.view.Listens = true }, false},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, false)
			n.beforeTheList(func() { c.past(n) })

			n.write(stock)
			n.expectRepaired(c.want)
		})
	}
}

func TestAFileThatIsBeingWrittenIsLeftAlone(t *testing.T) {
	for name, c := range map[string]struct {
		yaml               string
		isRunning, reports bool
	}{
		"a new node does not page for it":        {stock, false, false},
		"a running node reports it":              {stock, true, true},
		"a new node with a good file reports it": {securedByHand, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, true)
			n.view.Listens, n.view.WrongPassword = c.isRunning, true // no keys are saved
			n.beforeTheList(func() { n.write(c.yaml) })
			n.Accept("uid", n.target)
			helper := n.countRequests()

			n.writeSlowly()
			n.Advance(t.Context(), n.view)

			if helper.edits > 0 {
				t.Errorf("got %d edits, want none", helper.edits)
			}
			if got := n.Facts() != nil; got != c.reports {
				t.Errorf("reports: got %t, want %t", got, c.reports)
			}
		})
	}
}

func TestARequestIsObeyedOnlyInTimeAndForAWeakerFile(t *testing.T) {
	ask := func(n *node, index uint64, within time.Duration) {
		n.target.Protection.Repair, n.target.Protection.RepairUntil = index, timestamppb.New(n.view.Now.Add(within))
		n.run()
	}
	for name, c := range map[string]struct {
		steps func(*node)
		want  int
	}{
		"no index is no request":                  {func(n *node) { n.write(stock); ask(n, 0, time.Minute) }, 0},
		"it has expired":                          {func(n *node) { n.write(stock); ask(n, 1, -time.Minute) }, 0},
		"the file is good":                        {func(n *node) { ask(n, 1, time.Minute) }, 0},
		"the node is held":                        {func(n *node) { n.view.Held = errors.New("held"); n.write(stock); ask(n, 1, time.Minute) }, 0},
		"it is obeyed once":                       {func(n *node) { ask(n, 1, time.Minute); n.write(stock) }, 0},
		"a restored controller repeats its index": {func(n *node) { ask(n, 1, time.Minute); n.write(stock); ask(n, 1, time.Hour) }, 1},
		"the next one has the same deadline":      {func(n *node) { ask(n, 1, time.Minute); n.write(stock); ask(n, 2, time.Minute) }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			n := newSecuredNode(t, false)
			helper := n.countRequests()

			if c.steps(n); helper.edits != c.want {
				t.Errorf("got %d edits, want %d", helper.edits, c.want)
			}
		})
	}
}

func TestAutomaticRepairsArePaced(t *testing.T) {
	revert := func(n *node, times int) {
		for range times {
			n.write(stock)
		}
	}
	fail := errors.New("no socket")

	for name, c := range map[string]struct {
		steps func(*node, *countingHelper)
		want  int
	}{
		"a second revert is repaired at once":     {func(n *node, _ *countingHelper) { revert(n, 2) }, 2},
		"a failed repair is not repeated at once": {func(n *node, h *countingHelper) { h.failure = fail; revert(n, 2) }, 1},
		"an unreadable file does not end that wait": {func(n *node, h *countingHelper) {
			h.failure = fail
			revert(n, 1)
			n.write(stock + "a: [")
			revert(n, 1)
		}, 1},
		"old repairs do not count":                     {func(n *node, _ *countingHelper) { revert(n, 3); n.wait(7 * time.Hour); revert(n, 1) }, 4},
		"a contested file stays so while it is weaker": {func(n *node, _ *countingHelper) { revert(n, 4); n.wait(7 * time.Hour); n.run() }, 3},
	} {
		t.Run(name, func(t *testing.T) {
			n := newSecuredNode(t, true)
			helper := n.countRequests()

			if c.steps(n, helper); helper.edits != c.want {
				t.Errorf("got %d edits, want %d", helper.edits, c.want)
			}
		})
	}
}

func TestAMigrationPausesRepairsOnlyWhereItHasTheNode(t *testing.T) {
	migrate := func(n *node) { n.target.Migration = &agentv1.MigrationTarget{} }
	for name, c := range map[string]struct {
		steps func(*node)
		want  bool
	}{
		"no migration runs":                {func(n *node) { n.startCassandra("2") }, true},
		"the running settings are unknown": {func(n *node) { migrate(n); n.runner.ForgetLoaded() }, true},
		"the restart hook runs": {func(n *node) {
			n.countRequests()
			n.runner.Site.Hook, n.runner.Site.Timeout, n.runner.Wake = "/bin/true", time.Minute, func() {}
			v := restart.View{Now: n.view.Now, Informed: true, Up: true, Isolated: func() string { return "" },
				Target: &agentv1.MigrationTarget{Step: 1, RestartUntil: timestamppb.New(n.view.Now.Add(time.Minute))}}
			for range 3 {
				n.runner.Advance(n.t.Context(), v)
			}
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			n := newSecuredNode(t, true)
			c.steps(n)

			n.write(stock)
			n.expectRepaired(c.want)
		})
	}
}

func TestAStartRepairsOnlyAWeakerFileAndOnlyWithTheOptIn(t *testing.T) {
	for name, c := range map[string]struct {
		yaml            string
		automatic, want bool
	}{
		"a weaker file":      {stock, true, true},
		"without the opt-in": {stock, false, false},
		"a good file":        {securedByHand, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			n := newSecuredNode(t, c.automatic)
			n.view.Held = errors.New("held")
			n.write(c.yaml)
			helper := n.countRequests()

			if got := n.BeforeStart(t.Context(), n.view.Now, nil); got != c.want || helper.edits > 0 != c.want {
				t.Errorf("got %t and %d edits, want %t", got, helper.edits, c.want)
			}
		})
	}
}

func TestARepairDuringAStartMakesWeakerRunningSettingsUnknown(t *testing.T) {
	for name, c := range map[string]struct {
		startedWith      string
		listens, isKnown bool
	}{
		"it starts with a weaker file": {stock, false, false},
		"it has started":               {stock, true, true},
		"it starts with a good file":   {securedByHand, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			n := newSecuredNode(t, false)
			n.startCassandra("2")
			n.view.Listens = c.listens
			n.write(c.startedWith)

			n.write(stock)
			n.request()
			if got := n.runner.Loaded != nil; got != c.isKnown {
				t.Errorf("known: got %t, want %t", got, c.isKnown)
			}
		})
	}
}

func TestARequestRepairsAFileThatWasUnreadableAtTheLastLook(t *testing.T) {
	n := newSecuredNode(t, false)
	n.stopCassandra()
	n.write(stock + "a: [")
	n.writeUnseen(stock)

	n.view.Request = &agentv1.ProtectionTarget{Repair: 1, RepairUntil: timestamppb.New(n.view.Now.Add(time.Minute))}
	n.Advance(t.Context(), n.view)
	n.expectRepaired(true)
}

func TestSavedKeysFollowOnlyAFileThatWasChecked(t *testing.T) {
	newPassword := strings.ReplaceAll(securedByHand, "007007", "008008")
	for name, c := range map[string]struct {
		steps   func(*node)
		changes bool
	}{
		"no controller has answered yet": {func(n *node) { n.startAgent("uid", false); n.write(newPassword) }, true},
		"the agent has not read the file": {func(n *node) {
			n.Observe(nil)
			n.writeUnseen(newPassword)
			n.Advance(n.t.Context(), n.view)
		}, false},
		"the list is lost": {func(n *node) {
			n.must(os.Remove(filepath.Join(n.runner.Dir, "protections.json")))
			n.startAgent("uid", false)
			n.run()
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			n := newSecuredNode(t, false)
			before := n.runner.Keys().Digest()
			n.target = nil

			c.steps(n)
			if got := n.runner.Keys().Digest() != before; got != c.changes {
				t.Errorf("changed: got %t, want %t", got, c.changes)
			}
		})
	}
}

func TestTheHelperIsAskedToCopyTheKeysOnlyWhenItMay(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(*node, *countingHelper)
		want    int
	}{
		"once for a good file":          {func(*node, *countingHelper) {}, 1},
		"once a minute after a failure": {func(_ *node, h *countingHelper) { h.failure = errors.New("no socket") }, 1},
		"not for a weaker file":         {func(n *node, _ *countingHelper) { n.writeUnseen(stock) }, 0},
		"not on a held node":            {func(n *node, _ *countingHelper) { n.view.Held = errors.New("held") }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			n := newSecuredNode(t, false)
			n.startAgent("uid", false)
			helper := n.countRequests()
			c.prepare(n, helper)

			n.run()
			if n.run(); helper.copies != c.want {
				t.Errorf("got %d requests, want %d", helper.copies, c.want)
			}
		})
	}
}

//go:build linux && components

package released_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// mixed is a quorum whose controllers are of two builds.
type mixed struct {
	*deployment
	// of says which build each controller runs.
	of map[string]string
	// stage counts the calls of changes.
	stage int
}

// TestControllersAreReplacedOneByOne upgrades a living system, as its operator does. Agents and the command line of the release stay, and
// work before, in between and after.
func TestControllersAreReplacedOneByOne(t *testing.T) {
	t.Parallel()

	before, after := old(t), today(t)
	m := &mixed{deployment: unpack(t, released.Latest.Whole(), before), of: map[string]string{}}
	m.start()
	m.changed(m.leader()) // a rolling upgrade starts from a finalized state
	m.issuers()
	for _, c := range m.Controllers {
		m.of[c.Name] = before
	}
	m.CSM = before
	m.must(m.Enrol(t.Context(), released.Fresh))
	stop := m.agents(before, released.Pace.Boot, released.Fresh)
	m.until("joined the release", released.Fresh, m.alive)

	first := m.leader()
	m.replace(first, after)
	m.led(before)
	m.works()
	steps := m.waits(first)
	m.replace(first, before) // nothing new is in force yet
	m.consistent()
	m.replace(first, after)
	m.replace(m.one(before), after)
	m.led(after)
	m.works()
	if m.waits(first) != steps {
		t.Error("the schema changed without a word")
	}
	m.replace(m.one(before), after)
	if steps {
		m.changed(first)
	}
	m.works()

	stop()
	m.agents(after, released.Pace.Boot, released.Fresh)
	m.CSM = after
	m.goesBack(first, before, after, !steps)
	m.works()
}

// works shows that this mix of controllers does its work for agents and the command line.
func (m *mixed) works() {
	m.t.Helper()
	for _, c := range m.Controllers {
		m.signs(c, "next")
	}
	// Not n00031: it is the canary of each stage's rollout, and an agent limits its reloads in an hour.
	m.csm("node", "renew", "fresh/n00032", "--wait", "--timeout", "2m", "--reason", "in between")
	m.changes()
	m.csm("status", "--verify")
	m.until("connected", released.Fresh, m.alive)
	m.consistent()
}

// waits reports whether a controller of today knows changes of the schema that are not in force.
func (e *deployment) waits(c *controllers.Controller) bool {
	e.t.Helper()
	var u struct{ Opens []string }
	e.must(e.API.On(e.t.Context(), c.Address(9640), http.MethodGet, "/v1/system/upgrade", nil, &u))
	return len(u.Opens) > 0
}

// changed finalizes the upgrade and waits until the schema is the new one.
func (e *deployment) changed(c *controllers.Controller) {
	e.t.Helper()
	e.must(e.API.On(e.t.Context(), c.Address(9640), http.MethodPost, "/v1/system:finalizeUpgrade",
		map[string]string{"reason": "test"}, nil))
	e.must(controllers.Eventually(e.t.Context(), patience, func() error {
		if e.waits(c) {
			return errors.New("the schema is still that of the release")
		}
		return nil
	}))
}

// refusal is what the release says to a newer state, or to the sealed identity that follows it within seconds.
var refusal = regexp.MustCompile(`controller version that made it|the controller's key`)

// goesBack puts the program of the release on the folder of one controller. It goes on if nothing new is in force, and
// is refused if something is.
func (m *mixed) goesBack(c *controllers.Controller, before, after string, may bool) {
	m.t.Helper()
	m.stop(c)
	m.run(c, before)
	if may {
		m.must(m.Ready(m.t.Context()))
		return
	}
	m.must(controllers.Eventually(m.t.Context(), patience, func() error {
		if log := process.Tail(c.Log, 5); c.Running() || !refusal.MatchString(log) {
			return fmt.Errorf("the program of the release was not refused: %s", log)
		}
		return nil
	}))
	m.run(c, after)
	m.must(m.Ready(m.t.Context()))
}

func (m *mixed) leader() *controllers.Controller {
	m.t.Helper()
	c, err := m.Leader(m.t.Context())
	m.must(err)
	return c
}

// one is a controller of a build.
func (m *mixed) one(bin string) *controllers.Controller {
	m.t.Helper()
	i := slices.IndexFunc(m.Controllers, func(c *controllers.Controller) bool { return m.of[c.Name] == bin })
	if i < 0 {
		m.t.Fatalf("no controller runs %s", bin)
	}
	return m.Controllers[i]
}

// led makes a controller of one build lead: who leads of the other is started again.
func (m *mixed) led(bin string) {
	m.t.Helper()
	for range 10 {
		c := m.leader()
		if m.of[c.Name] == bin {
			return
		}
		m.replace(c, m.of[c.Name])
	}
	m.t.Fatal("no controller of the wanted build comes to lead")
}

// replace starts a controller with another program, once the others have a leader.
func (m *mixed) replace(c *controllers.Controller, bin string) {
	m.t.Helper()
	m.stop(c)
	m.must(controllers.Eventually(m.t.Context(), patience, func() error {
		if l, err := m.Leader(m.t.Context()); err != nil || l == c {
			return fmt.Errorf("no new leader yet: %v", err)
		}
		return nil
	}))
	m.run(c, bin)
	m.must(m.Ready(m.t.Context()))
}

func (m *mixed) stop(c *controllers.Controller) {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), time.Minute)
	defer cancel()
	m.must(c.Stop(ctx))
}

func (m *mixed) run(c *controllers.Controller, bin string) {
	m.t.Helper()
	m.of[c.Name] = bin
	c.Use(bin)
	m.must(c.Start())
}

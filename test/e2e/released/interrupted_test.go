//go:build linux && components

package released_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// unpackInterruption is like unpack.
func unpackInterruption(t *testing.T, fixture released.Interruption, bin string) *deployment {
	t.Helper()
	s, err := released.New(t.Context(), t.TempDir(), bin, nil)
	require(t, "configure the controllers", err)
	t.Cleanup(s.Close)

	require(t, "unpack the fixture", released.UnpackFixture("testdata", string(fixture), s.Dir))
	return &deployment{System: s, t: t, release: released.First}
}

// furthest returns the stopped controller that has applied the most entries.
func (e *deployment) furthest() *controllers.Controller {
	e.t.Helper()
	data, _, err := released.MostAdvanced(e.t.Context(), e.Dir)
	e.must(err)
	return e.Controllers[slices.IndexFunc(e.Controllers, func(c *controllers.Controller) bool { return c.Data() == data })]
}

func TestTodayGoesOnAfterAPowerCut(t *testing.T) {
	t.Parallel()
	e := unpackInterruption(t, released.Unfinalized, today(t))

	e.startFurthestLast()
	e.wantConvertedOnce()
	if !e.waits(e.Controllers[0]) {
		t.Error("got no pending changes, want today's release to wait for csm system finalize-upgrade")
	}

	if e.age() < shortLived {
		e.finishesRotation()
	}
}

// The rotation needs valid certificates, however old the fixture is today.
func TestTheRotationGoesOnAtAnyAge(t *testing.T) {
	e := unpackInterruption(t, released.Unfinalized, shiftable(t))
	e.shift(time.Hour - e.age())

	e.start()
	e.finishesRotation()
}

func TestAnInterruptedFinalizationIsCompleted(t *testing.T) {
	t.Parallel()

	for _, fixture := range []released.Interruption{released.HalfCopied, released.HalfConverted} {
		t.Run(string(fixture), func(t *testing.T) {
			e := unpackInterruption(t, fixture, today(t))

			e.start()
			e.wantConvertedOnce()
		})
	}
}

// startFurthestLast shows that a majority does not convert without the controller that may have a later state.
func (e *deployment) startFurthestLast() {
	e.t.Helper()
	last := e.furthest()
	others := slices.DeleteFunc(slices.Clone(e.Controllers), func(c *controllers.Controller) bool { return c == last })
	for _, c := range others {
		e.must(c.Start())
	}

	e.await("the leader waits", others, func(c *controllers.Controller) bool { return e.logged(c, "its state may be further") })
	e.must(e.LoginAt(e.AdminFile, e.now))
	for _, c := range others {
		if err := e.API.On(e.t.Context(), c.Address(9640), http.MethodGet, "/v1/tenants/default/certificates", nil, nil); err == nil {
			e.t.Errorf("%s: got an answer before the conversion, want none", c.Name)
		}
	}

	e.must(last.Start())
	e.login()
	e.must(e.Ready(e.t.Context()))
	if !e.logged(last, "converted the state") {
		e.t.Errorf("got no conversion on %s, want one: it has the furthest state\n%s", last.Name, e.Tails(8))
	}
}

// await returns the first of the controllers for which something holds. It asks often, because a step of the conversion is short.
func (e *deployment) await(what string, among []*controllers.Controller, holds func(*controllers.Controller) bool) *controllers.Controller {
	e.t.Helper()
	for deadline := time.Now().Add(patience); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		if i := slices.IndexFunc(among, holds); i >= 0 {
			return among[i]
		}
	}

	e.t.Fatalf("not within %s: %s\n%s", patience, what, e.Tails(8))
	return nil
}

// wantConvertedOnce checks that every controller holds every acknowledged write, and that the system works.
func (e *deployment) wantConvertedOnce() {
	e.t.Helper()
	e.consistent()
	e.remembers()
	e.wantRevocationAndEvents(0)

	e.csm("ca", "create-issuer", "next", "--region", "eu-west")
	e.signs(e.Controllers[0], "next")
	e.consistent()
}

// wantRevocationAndEvents checks the revocation in the log's tail, and that the audit log has one conversion with so many refusals.
func (e *deployment) wantRevocationAndEvents(refused int) {
	e.t.Helper()
	name := strings.TrimSpace(e.csm("certificate", "search", released.Leaked, "-o", "name"))
	for _, c := range e.Controllers {
		var leaked struct{ State string }
		e.must(e.API.On(e.t.Context(), c.Address(9640), http.MethodGet, "/v1/"+name, nil, &leaked))
		if leaked.State != "revoked" {
			e.t.Errorf("%s: got the state %q for %s, want revoked", c.Name, leaked.State, released.Leaked)
		}
	}

	for action, want := range map[string]int{"state.convert": 1, "state.refuse-logged-command": refused, "audit.row-missing": 0} {
		var found struct{ Items []any }
		e.must(json.Unmarshal([]byte(e.csm("audit", "search", "--action", action, "-o", "json")), &found))
		if len(found.Items) != want {
			e.t.Errorf("%s: got the events %v, want %d", action, found.Items, want)
		}
	}
}

// finishesRotation starts today's agents, of which one has an open journal, and waits until the old CA can be retired.
func (e *deployment) finishesRotation() {
	e.t.Helper()
	journals, err := e.Journals()
	e.must(err)
	if len(journals) == 0 {
		e.t.Fatal("got no open journal in the fixture, want one")
	}

	e.agents(e.Bin, released.Pace.Boot, released.Fresh)
	e.csm("rotation", "status", "-c", released.Fresh.Cluster, "--wait", "--timeout", "5m")
	e.until("rotated", released.Fresh, e.alive)

	e.must(controllers.Eventually(e.t.Context(), patience, func() error {
		if journals, err := e.Journals(); err != nil || len(journals) > 0 {
			return errors.Join(err, fmt.Errorf("got the open journals %v, want none", journals))
		}
		return nil
	}))
	e.consistent()
}

// A moment is a point of the conversion. hasCome stays true afterwards, so a test that looks too late does not hang.
type moment struct {
	name    string
	hasCome func(*deployment, *controllers.Controller) bool
}

var moments = []moment{
	{"the copy is made", func(e *deployment, c *controllers.Controller) bool { return e.logged(c, "converting the state") }},
	{"the copy is converted", func(e *deployment, c *controllers.Controller) bool { return e.logged(c, "converted the state") }},
	{"the snapshot is written", func(_ *deployment, c *controllers.Controller) bool { return hasFile(c, "snapshots/*") }},
	{"the snapshot is complete", func(_ *deployment, c *controllers.Controller) bool { return hasFile(c, "snapshots/*[0-9]") }},
	{"the state is replaced", func(_ *deployment, c *controllers.Controller) bool {
		generation, err := os.ReadFile(filepath.Join(c.Data(), "state", "CURRENT"))
		return err == nil && strings.TrimSpace(string(generation)) != "1"
	}},
}

func hasFile(c *controllers.Controller, pattern string) bool {
	found, _ := filepath.Glob(filepath.Join(c.Data(), pattern)) // the patterns are valid
	return len(found) > 0
}

// unpackSlow gives the conversion enough data that its steps can be told apart.
func unpackSlow(t *testing.T) *deployment {
	t.Helper()
	e := unpackInterruption(t, released.Unfinalized, today(t))
	e.enlarge(e.furthest(), 8)
	e.levelStates()
	return e
}

// levelStates gives each controller the furthest state. If a kill ends the only such state, the conversion asks for the old program.
func (e *deployment) levelStates() {
	e.t.Helper()
	furthest := e.furthest()
	for _, c := range e.Controllers {
		if c == furthest {
			continue
		}
		dir := filepath.Join(c.Data(), "state")
		e.must(os.RemoveAll(dir))
		e.must(os.CopyFS(dir, os.DirFS(filepath.Join(furthest.Data(), "state"))))
		e.must(state.UseFile(e.t.Context(), dir, nil, func(f *state.OfflineFile) error {
			_, err := f.ExecContext(e.t.Context(), "UPDATE local_meta SET node_id = ''")
			return err
		}))
	}
}

// startUntil starts the controllers, and returns the first that reaches a moment.
func (e *deployment) startUntil(m moment) *controllers.Controller {
	e.t.Helper()
	for _, c := range e.Controllers {
		e.must(c.Start())
	}
	return e.await(m.name, e.Controllers, func(c *controllers.Controller) bool { return m.hasCome(e, c) })
}

func TestTheConversionSurvivesKillsOfAllControllers(t *testing.T) {
	t.Parallel()
	e := unpackSlow(t)

	for _, m := range moments {
		e.startUntil(m).Kill()
		e.Stop()
	}

	e.start()
	e.wantConvertedOnce()
}

func TestTheConversionSurvivesAKillOfOneController(t *testing.T) {
	t.Parallel()
	tier.Full(t) // one system for each moment

	for _, m := range moments {
		t.Run(m.name, func(t *testing.T) {
			e := unpackSlow(t)

			c := e.startUntil(m)
			c.Kill()
			e.must(c.Start())

			e.login()
			e.must(e.Ready(t.Context()))
			e.wantConvertedOnce()
		})
	}
}

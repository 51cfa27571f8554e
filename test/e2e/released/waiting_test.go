//go:build linux && components

package released_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

func TestAnUnfinalizedSystemIsNotLedIntoARollingUpgrade(t *testing.T) {
	t.Parallel()
	e := unpackInterruption(t, released.Unfinalized, old(t))
	e.start()
	e.CSM = today(t)
	e.wantPlanOfConversion()

	early := e.Controllers[2]
	early.Kill()
	early.Use(today(t))
	e.wantRefusal(early, "Its conversion cannot be undone", "config", "check")

	e.must(early.Start())
	e.wantRefusal(early, "below-floor", "ready")
	e.wantPlanOfConversion()

	early.Kill()
	files, err := filepath.Glob(filepath.Join(early.Data(), "state", "*", "state.db*"))
	e.must(err)
	for _, file := range files {
		e.must(os.Truncate(file, 0))
	}
	e.wantRefusal(early, "holds a log, but no sound state", "config", "check")

	e.must(os.RemoveAll(filepath.Join(early.Data(), "state")))
	e.wantRefusal(early, "holds a log, but no sound state", "config", "check")
	e.must(early.Start())
	e.wantRefusal(early, "state-awaited", "ready")
}

func (e *deployment) wantPlanOfConversion() {
	e.t.Helper()
	e.must(controllers.Eventually(e.t.Context(), patience, func() error {
		out, code := e.said("system", "plan-upgrade", "-o", "json")
		var p planned
		if err := json.Unmarshal([]byte(out), &p); err != nil || code != 10 {
			return fmt.Errorf("got exit code %d and %s, want 10 and a plan", code, out)
		}

		for _, step := range p.Steps {
			if step.Controller != "" || step.State == "done" {
				e.t.Errorf("got the step %+v, want none for a single controller, and none that is done", step)
			}
		}
		return nil
	}))
}

// wantRefusal waits until a command of csm-controller fails and prints text.
func (e *deployment) wantRefusal(c *controllers.Controller, text string, args ...string) {
	e.t.Helper()
	e.must(controllers.Eventually(e.t.Context(), patience, func() error {
		if out, err := c.Command(e.t.Context(), args...); err == nil || !strings.Contains(out, text) {
			return fmt.Errorf("%v: got failed=%t and %s, want a failure with %q", args, err != nil, out, text)
		}
		return nil
	}))
}

func TestARecoveryConvertsAndSaysSo(t *testing.T) {
	t.Parallel()
	e := unpackInterruption(t, released.Unfinalized, today(t))
	e.Controllers = e.Controllers[:1] // not the furthest: the revocation is only in its log
	survivor := e.Controllers[0]

	out, err := survivor.Command(t.Context(), "recover", "--dry-run")
	hash := regexp.MustCompile(`plan: +([0-9a-f]+)`).FindStringSubmatch(out)
	if err != nil || hash == nil || !strings.Contains(out, "converts") {
		t.Fatalf("got %v and %s, want a plan that names the conversion", err, out)
	}

	// The tail also begins a rollout. Today's rules plan it differently, and so refuse a node's claim and its certificate.
	out, err = survivor.Command(t.Context(), "recover", "--plan", hash[1])
	if err != nil || !strings.Contains(out, "state.refuse-logged-command") {
		t.Fatalf("got %v and %s, want a recovery that names the refusal", err, out)
	}

	e.startAlone(survivor)
	e.wantRevocationAndEvents(2)
}

package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// EndsWait reports whether --wait returns at once for an obstacle. It keeps waiting if an operator stopped the work on
// purpose, because a script may be about to resume it. It also keeps waiting for a move that is about to fail with its
// own exit code.
func EndsWait(obstacle string) bool {
	return slices.Contains([]string{"not-onboarded", "not-taken-over", "store-blocked", "store-unread", "store-replaced",
		"store-contested", "gave-up", "released", "agent-revoked", "marker-impossible"}, obstacle)
}

// NeedsOperator is the error of --wait for something that does not continue by itself. Its exit code is that of a timeout:
// the request stays, and continues when the obstacle is removed.
func NeedsOperator(name, cause, remedy string) error {
	return fault.New(fault.Running, "still-running", "%s waits for an operator: %s", Short(name), cause).Do("%s", remedy)
}

// NextPoll pauses between two reads of --wait. ctx comes from WaitContext. At its deadline, the error says that what
// is still running, and names the command that shows it.
func NextPoll(ctx context.Context, what, command string) error {
	err := Pause(ctx, 500*time.Millisecond)
	if errors.Is(err, context.DeadlineExceeded) {
		return fault.New(fault.Running, "still-running", "%s has not finished", what).Do("it continues; see `%s`", command)
	}
	return err
}

// Await waits for a resource that was read into v and raw. It reads them again until awaited returns "", and
// shows what that function returns. It reports false if --timeout ended first. Unreachable controllers are asked again.
func Await[R any](s *Session, r op.Request[R], v *R, raw *json.RawMessage, awaited func() string) (done bool, _ error) {
	ctx, cancel := s.WaitContext()
	defer cancel()
	line := s.Progress()
	defer line.Done()

	for awaited() != "" {
		line.Show("waiting for %s", awaited())
		if Pause(ctx, time.Second) != nil {
			return false, s.Cmd.Context().Err()
		}

		if err := Refresh(s.Cmd.Context(), s, r, v, raw); err != nil && !fault.Is(err, fault.Unavailable) {
			return false, err
		}
	}
	return true, nil
}

// RiskLines prints the risks of a plan.
func RiskLines(risks []api.Risk) string {
	var b strings.Builder
	for _, r := range risks {
		label := "risk:   "
		if r.Severity == "blocker" {
			label = "fails:  "
		}
		fmt.Fprintf(&b, "%s %s  [%s]\n  do:    %s\n", label, strings.TrimPrefix(NodesCell(r.Nodes)+": "+r.Message, ": "), r.Code, r.Remedy)
	}
	return b.String()
}

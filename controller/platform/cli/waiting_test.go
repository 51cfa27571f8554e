package cli

import (
	"context"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestAWaitThatTimesOutSaysStillRunning(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	if err := NextPoll(ctx, "the backup", "csm backup list"); !fault.Is(err, fault.Running) {
		t.Errorf("got %v", err)
	}
}

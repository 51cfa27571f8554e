package push

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push/sshhost"
	"github.com/cassandra-security-manager/csm/shared/backoff"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// maxRepeats is how often the leader repeats an interrupted push before the request counts as failed.
	maxRepeats = 3
	// unrecordedPause is the pause after a push whose result the log did not take.
	unrecordedPause = time.Minute
	// controllerBusy is the reason for a join that got no answer in time. `csm-agent once` reports it too.
	controllerBusy = "controller-busy"
)

var repeatPause = backoff.Policy{First: 2 * time.Second, Max: 8 * time.Second}

// isInterruption reports whether a push failed for a reason that needs no operator.
func isInterruption(f *fault.Error) bool {
	return f != nil && (sshhost.IsDropped(f) || f.Reason == controllerBusy)
}

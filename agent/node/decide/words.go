package decide

import (
	"fmt"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// InForce returns f if it is active at now, and otherwise nil. A freeze with an end time expires even while the
// controllers are unreachable.
func InForce(f *agentv1.Frozen, now time.Time) *agentv1.Frozen {
	if !f.GetActive() || f.Until != nil && !now.Before(f.Until.AsTime()) {
		return nil
	}
	return f
}

// FreezeWords describes a freeze: its scope, author, period and reason.
func FreezeWords(f *agentv1.Frozen) string {
	span := ""
	if f.Since != nil {
		span = " since " + f.Since.AsTime().UTC().Format(time.RFC3339)
	}
	if f.Until != nil {
		span += " until " + f.Until.AsTime().UTC().Format(time.RFC3339)
	}
	return fmt.Sprintf("%s is frozen by %s%s: %s", f.Scope, f.Actor, span, f.Reason)
}

// ModeWord is the mode as agent.yaml writes it.
func ModeWord(m agentv1.Mode) string {
	switch m {
	case agentv1.Mode_MODE_MANAGE:
		return "manage"
	case agentv1.Mode_MODE_STAGE:
		return "stage"
	}
	return "observe"
}

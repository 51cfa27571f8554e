package fleet

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// HistoryKept is how long finished moves, tokens and requests stay in the replicated state.
const HistoryKept = 90 * 24 * time.Hour

// RaiseAlarm records a security event about a resource.
func RaiseAlarm(a *state.Apply, kind, name, message string) error {
	_, err := a.Exec(`INSERT INTO fleet_alarms (idx, kind, resource, message, time_ms) VALUES (?,?,?,?,?)`, a.Index, kind, name, message, a.Now.UnixMilli())
	a.Touch(state.Created, alarmName(a.Index))
	return err
}

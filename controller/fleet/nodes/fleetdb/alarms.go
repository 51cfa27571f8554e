package fleetdb

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// HistoryKept is how long finished moves, tokens and requests stay in the replicated state.
const HistoryKept = 90 * 24 * time.Hour

// AlarmRaised is the audit event of RaiseAlarm.
var AlarmRaised = events.Type{Name: "alarm.raise", Severity: events.High, Security: true,
	Doc: "A node or join token behaved suspiciously, or needs a decision. The detail kind says which."}

// RaiseAlarm records a security event about a resource.
func RaiseAlarm(a *state.Apply, kind, name, message string) error {
	_, err := a.Exec(`INSERT INTO fleet_alarms (idx, kind, resource, message, time_ms) VALUES (?,?,?,?,?)`, a.Index, kind,
		name, message, a.Now.UnixMilli())
	a.Touch(state.Created, alarmName(a.Index))
	e := AlarmRaised.On(name).With("kind", kind)
	e.Message = message
	if kind == "expires-frozen" || kind == "removal-proposed" {
		e.Severity, e.Security = events.Medium, false
	}
	a.RecordAlso(e)
	return err
}

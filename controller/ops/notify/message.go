package notify

import (
	"cmp"
	"fmt"
	"maps"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func eventMessage(system string, e events.Event) sender.Message {
	m := sender.Message{ID: e.ID, Sequence: &e.Seq, Time: e.Time.UTC(), System: system, Type: e.Type,
		Severity: e.Severity.String(), Security: e.Security, Summary: summary(e), Tenant: e.Tenant, Resource: e.Resource,
		Actor: e.Actor, Source: e.Source, Result: string(e.Result), Code: e.Code, Reason: e.Reason,
		Correlation: e.Correlation,
		Count:       e.Count, Details: e.Details, Before: e.Before, After: e.After}
	if !strings.HasPrefix(e.Type, "alert.") && e.Type != alert.Digested.Name {
		return withParticulars(m, e)
	}
	m.Alert, m.Resolved, m.Remedy = e.Details[alert.DetailID], e.Type == alert.Resolved.Name, e.Details[alert.DetailRemedy]
	if items := e.Details[alert.DetailItems]; items != "" {
		m.Items = strings.Split(items, "\n")
	}
	m.Summary, m.Actor, m.Result, m.Details = e.Message, "", "", maps.Clone(e.Details)
	for _, moved := range []string{alert.DetailID, alert.DetailRemedy, alert.DetailItems, alert.DetailPeak} {
		delete(m.Details, moved)
	}
	return m
}

// summary describes an event in one line, such as "role.grant on tenants/acme/roleBindings/7 by user:ada".
func summary(e events.Event) string {
	text := e.Type
	if e.Resource != "" {
		text += " on " + e.Resource
	}
	text += " by " + resource.ActorName(e.Actor)
	if e.Result != events.OK {
		text += " (" + string(e.Result) + ")"
	}
	if detail := cmp.Or(e.Message, e.Code); detail != "" {
		text += ": " + detail
	}
	return text
}

// openAlertMessage announces an alert that is older than a channel. It is not in the audit log, so it has no sequence.
func openAlertMessage(system string, a alert.Alert) sender.Message {
	m := eventMessage(system, a.Event(alert.Raised))
	m.ID, m.Sequence, m.Time = fmt.Sprintf("%s-%d", m.Alert, a.Revision), nil, a.Created
	return m
}

func checkpointMessage(system string, c audit.Checkpoint) sender.Message {
	return sender.Message{ID: fmt.Sprintf("checkpoint-%d-%d", c.Size, c.Time.UnixMilli()), Time: c.Time.UTC(),
		System: system,
		Type:   "audit.checkpoint", Severity: events.Info.String(), Checkpoint: c.Note(),
		Summary: fmt.Sprintf("signed checkpoint of the first %d audit events", c.Size)}
}

package sender

import (
	"cmp"
	"context"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/term"
)

// ocsfVersion is the version of the schema that the events follow.
const ocsfVersion = "1.8.0"

// The OCSF classes in use. A class's category is its thousands digit.
const (
	detectionFinding = 2004
	authentication   = 3002
	entityManagement = 3004
	apiActivity      = 6003
)

// otherActivity is the activity of every class for what it has no number for.
const otherActivity = 99

// crudActivities are the same in the classes entityManagement and apiActivity.
var crudActivities = map[string]int{"create": 1, "issue": 1, "export": 2, "update": 3, "set": 3, "delete": 4, "remove": 4}

type object = map[string]any

// sendOCSF posts the messages as one JSON array.
func (s *Sender) sendOCSF(ctx context.Context, messages []Message) error {
	events := make([]object, len(messages))
	for i, m := range messages {
		events[i] = ocsfEvent(m.withoutFormulas())
	}
	return s.postJSON(ctx, events, authorization("Bearer", s.secrets.Secret))
}

// ocsfEvent converts a message. The field "unmapped" holds the whole message, so nothing is lost.
func ocsfEvent(m Message) object {
	class, activity, e := ocsfClass(m)
	metadata := object{
		"version": ocsfVersion, "uid": m.ID, "event_code": m.Type, "log_name": m.System,
		"product": object{"name": "CSM", "vendor_name": "CSM", "version": term.Version},
	}
	if m.Sequence != nil {
		metadata["sequence"] = *m.Sequence
	}
	if m.Tenant != "" {
		metadata["tenant_uid"] = m.Tenant
	}
	e["class_uid"], e["category_uid"], e["activity_id"], e["type_uid"] = class, class/1000, activity, class*100+activity
	if activity == otherActivity {
		e["activity_name"] = m.Type
	}
	e["time"], e["severity_id"], e["message"] = m.Time.UnixMilli(), m.codes().ocsf, m.Summary
	e["metadata"], e["unmapped"] = metadata, m
	return e
}

// ocsfClass chooses the class and the activity, and returns the attributes that the class requires.
func ocsfClass(m Message) (class, activity int, e object) {
	const created, updated, closed, logon, logoff = 1, 2, 3, 1, 2
	noun, verb, _ := strings.Cut(m.Type, ".")
	if m.Alert != "" {
		e = object{"finding_info": object{"uid": m.Alert, "title": m.Summary}}
		switch {
		case m.Resolved:
			return detectionFinding, closed, e
		case verb == "raise":
			return detectionFinding, created, e
		}
		return detectionFinding, updated, e
	}
	user := object{"name": cmp.Or(m.Actor, "unknown")}
	if m.OnBehalfOf != "" {
		user["full_name"] = m.OnBehalfOf
	}
	e = object{"actor": object{"user": user}, "src_endpoint": object{"name": m.System}, "status_id": 1}
	if ip, ok := sourceIP(m.Source); ok {
		e["src_endpoint"] = object{"ip": ip.String()}
	}
	if m.Result != "" && m.Result != "ok" {
		e["status_id"], e["status_code"] = 2, cmp.Or(m.Code, m.Result)
	}
	activity = cmp.Or(crudActivities[verb], otherActivity)
	switch {
	case noun == "login" || verb == "login":
		e["user"], e["service"] = user, object{"name": "CSM"}
		return authentication, logon, e
	case m.Type == "session.end":
		e["user"], e["service"] = user, object{"name": "CSM"}
		return authentication, logoff, e
	case m.Resource != "" && m.Result != "denied":
		e["entity"] = object{"name": m.Resource, "type": noun}
		return entityManagement, activity, e
	}
	e["api"] = object{"operation": m.Type}
	return apiActivity, activity, e
}

package approval

import (
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
)

var (
	eventRules = events.Type{Name: "approval-rules.set", Severity: events.Medium, Security: true,
		Doc: "The rules changed that say which requests need a second person."}
	eventRequest    = events.Type{Name: "approval.request", Severity: events.Low, Doc: "A request waits for a second person."}
	eventDecide     = events.Type{Name: "approval.decide", Security: true, Doc: "A decision on a request was refused."}
	eventOfDecision = map[State]events.Type{
		Approved:  {Name: "approval.approve", Severity: events.Low, Security: true, Doc: "A second person approved a request."},
		Denied:    {Name: "approval.deny", Severity: events.Low, Security: true, Doc: "A second person denied a request."},
		Cancelled: {Name: "approval.cancel", Doc: "The requester cancelled a request."},
	}
	eventFirst = events.Type{Name: "approval.approve-first", Severity: events.Low, Security: true,
		Doc: "The first of two approvers approved a request, which still waits."}
	eventBegin  = events.Type{Name: "approval.begin", Doc: "The requester sent an approved request again."}
	eventUse    = events.Type{Name: "approval.use", Doc: "An approved request succeeded."}
	eventExpire = events.Type{Name: "approval.expire", Doc: "A request was not decided or not run in time."}
)

// Events lists the types of this package's audit events.
var Events = []events.Type{eventRules, eventRequest, eventDecide, eventOfDecision[Approved], eventOfDecision[Denied],
	eventOfDecision[Cancelled], eventBegin, eventUse, eventExpire, eventFirst}

func (a Approval) event(t events.Type) events.Event {
	return t.On(a.Name).With("action", a.Plan.Action).With("requester", a.Requester)
}

func (r Rules) values() events.Values {
	v := events.Values{"actions": strings.Join(r.Actions, " "), "templates": strings.Join(r.Templates, " "),
		"expireAfter": r.ExpireAfter.String()}
	if r.Approvers > 1 {
		v["approvers"] = strconv.Itoa(r.Approvers)
	}
	return v
}

// Package events defines audit events: what they say, how they are encoded and matched, and how code outside the state
// machine records them.
//
// A handler in Apply records an event with state.Apply.Record, in the transaction of its change. Other code uses the
// Recorder of feature.Env. Readers use state.ReadEvents and wake on Name. Package audit searches and proves the log.
//
// An event never holds a secret. Its encoding is permanent, because the Merkle tree hashes it.
package events

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Name is the resource to watch for new events.
const Name = "system/auditEntries"

// Type is a kind of event. A feature declares its types as variables and lists them in feature.Feature.Events.
type Type struct {
	// Name is "noun.verb" in lower case, such as "role-binding.create". The verb is in the present tense, because the
	// same type also describes an attempt that failed.
	Name     string
	Severity Severity
	// Security marks what a security team watches: failed logins, changed permissions, exported keys.
	Security bool
	// Doc is one sentence for the list of types. It is not stored in events.
	Doc string
}

// On returns a successful event about a resource, given by its full name. The tenant is that of the resource.
func (t Type) On(resource string) Event {
	return Event{Type: t.Name, Severity: t.Severity, Security: t.Security, Result: OK, Resource: resource,
		Tenant: TenantOf(resource)}
}

// TenantOf returns the tenant in a full resource name, or "" for a resource of the system.
func TenantOf(resource string) string {
	below, ok := strings.CutPrefix(resource, "tenants/")
	if tenant, _, _ := strings.Cut(below, "/"); ok && tenant != "-" {
		return tenant
	}
	return ""
}

// Values are named values of an event. Their names are in lowerCamelCase.
type Values map[string]string

// Event is one entry of the audit log. Build it with Type.On.
type Event struct {
	// Seq is the position in the log, from 0 and without gaps. Revision and Time are the raft index and the state clock
	// of the command that recorded the event. The log sets all three.
	Seq      uint64    `json:"-"`
	Revision uint64    `json:"-"`
	Time     time.Time `json:"-"`
	// ID is unique and cannot be guessed, so that an event's hash does not reveal its content. Part numbers the events of
	// one command, from 0. The log sets both.
	ID   string `json:"id"`
	Part int    `json:"part"`

	Type     string   `json:"type"`
	Severity Severity `json:"severity"`
	Security bool     `json:"security"`
	Result   Result   `json:"result"`
	// Code is the stable reason of a result other than OK, such as "not-allowed".
	Code string `json:"code"`
	// Message is one line for people. What a handler in Apply puts here is hashed, so its wording can never change.
	Message string `json:"message"`

	// Actor, Source (the caller's IP address), Reason and Correlation default to those of the command or request.
	Actor       string `json:"actor"`
	Source      string `json:"source"`
	Reason      string `json:"reason"`
	Correlation string `json:"correlation"`
	// OnBehalfOf is the owner of the actor's credential, if the actor does not name it: "user:alice" for an API key,
	// "node:prod-eu/n7" for an agent, "application:orders" for an ACME account. Only a state.Completion sets it.
	OnBehalfOf string `json:"onBehalfOf"`
	// Command is the full protobuf name of the command that made the change. It is empty for events of a Recorder.
	Command string `json:"command"`

	// Tenant decides which auditors see the event. It is empty for events of the system.
	Tenant   string `json:"tenant"`
	Resource string `json:"resource"`
	// Related names more resources whose history includes the event.
	Related []string `json:"related"`
	// Touched lists what the command changed, as "VERB name". The log sets it.
	Touched []string `json:"touched"`
	// Items describes the touched resources whose names are only hashes, one line each. Only a state.Completion sets it.
	Items []string `json:"items"`

	// Count is the number of events that this one summarises, or 0 if it is no summary.
	Count   int    `json:"count"`
	Details Values `json:"details"`
	Before  Values `json:"before"`
	After   Values `json:"after"`

	// Sealed holds payloads under the key of a tenant that is bound to regions, in base64. See WithPayload.
	Sealed []string `json:"sealed"`
}

// With returns the event with one more detail. An empty value is left out.
func (e Event) With(name, value string) Event {
	if value == "" {
		return e
	}
	details := Values{name: value}
	maps.Copy(details, e.Details)
	details[name] = value
	e.Details = details
	return e
}

// Changed returns the event with the values that differ between before and after. before is nil for a resource that
// was created, and after is nil for one that was deleted.
func (e Event) Changed(before, after Values) Event {
	e.Before, e.After = difference(before, after), difference(after, before)
	return e
}

func difference(these, others Values) Values {
	out := maps.Clone(these)
	maps.DeleteFunc(out, func(name, value string) bool { return others[name] == value })
	return out
}

// Failed returns the event as an attempt that ended in err. It is for a Recorder: in Apply, return the error.
func (e Event) Failed(err error) Event {
	f := fault.From(err)
	e.Result, e.Code, e.Message = ResultOf(f), f.Reason, f.Message
	return e
}

// Resources returns the full names of all resources that the event is about.
func (e Event) Resources() []string {
	names := make([]string, 0, 1+len(e.Related)+len(e.Touched))
	if e.Resource != "" {
		names = append(names, e.Resource)
	}
	names = append(names, e.Related...)
	for _, t := range e.Touched {
		if _, name, _ := strings.Cut(t, " "); name != e.Resource {
			names = append(names, name)
		}
	}
	return names
}

// Result says how an attempt ended.
type Result string

// The results.
const (
	OK Result = "ok"
	// Denied means that the caller is unknown or lacks a permission.
	Denied Result = "denied"
	// Refused means that a policy, a gate or the state of a resource did not allow the change.
	Refused Result = "refused"
	// Failed means that CSM or a system that it uses did not work.
	Failed Result = "failed"
)

// Results lists all results.
var Results = []Result{OK, Denied, Refused, Failed}

// ResultOf returns the result of an attempt that ended in f.
func ResultOf(f *fault.Error) Result {
	switch {
	case f.Code == fault.Unauthenticated, f.Code == fault.Refused && f.Reason == "not-allowed":
		return Denied
	case f.Code == fault.Internal, f.Code == fault.Unavailable, f.Code == fault.Unknown:
		return Failed
	}
	return Refused
}

// Severity says how soon a person should look at an event. The levels are those of OCSF, and a larger one is worse.
type Severity uint8

// The severities.
const (
	Info Severity = iota
	Low
	Medium
	High
	Critical
)

var severities = []string{"info", "low", "medium", "high", "critical"}

// String returns the name of the severity in lower case.
func (s Severity) String() string { return severities[min(s, Critical)] }

// ParseSeverity is the inverse of String. It ignores case.
func ParseSeverity(name string) (Severity, error) {
	i := slices.Index(severities, strings.ToLower(name))
	if i < 0 {
		return 0, fault.New(fault.Invalid, "bad-severity", "there is no severity %.40q", name).
			Do("use one of %s", strings.Join(severities, ", "))
	}
	return Severity(i), nil
}

// MarshalText implements encoding.TextMarshaler.
func (s Severity) MarshalText() ([]byte, error) { return fmt.Append(nil, s), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *Severity) UnmarshalText(text []byte) (err error) {
	*s, err = ParseSeverity(string(text))
	return err
}

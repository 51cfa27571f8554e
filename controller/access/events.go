package access

import (
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func security(name string, severity events.Severity, doc string) events.Type {
	return events.Type{Name: name, Severity: severity, Security: true, Doc: doc}
}

var (
	roleGranted = security("role.grant", events.Medium, "A subject got a role. The severity is high for administrator.")
	roleRevoked = security("role.revoke", events.Medium,
		"A subject lost a role. The severity is high for administrator.")
	roleSet        = security("role.set", events.Medium, "A custom role was created, or its permissions changed.")
	roleDeleted    = security("role.delete", events.Low, "A custom role was deleted.")
	groupChanged   = security("group.change", events.Medium, "A local group gained or lost members.")
	applicationSet = security("application.set", events.Medium,
		"An application was registered, or its names or owners changed.")
	applicationDeleted = security("application.delete", events.Low, "An application was deleted.")
)

// EventTypes lists the audit events of this package.
var EventTypes = []events.Type{roleGranted, roleRevoked, roleSet, roleDeleted, groupChanged, applicationSet,
	applicationDeleted}

// A new binding or application signals accessAdded, and every other change accessAltered.
const (
	accessAdded   = rest.AccessChanged + "added"
	accessAltered = rest.AccessChanged + "altered"
)

// accessChanges names all that a cache of this package's tables must watch.
var accessChanges = []string{accessAdded, accessAltered, resource.Admin("")}

// changed records a change of who may do what, and invalidates the cached policy. The change may be a side effect of
// another package's command.
func changed(a *state.Apply, verb state.Verb, e events.Event) {
	a.Touch(verb, e.Resource)
	// Exactly one signal: their number counts towards the limit of a command, which all releases must agree on.
	if verb == state.Created && (e.Type == roleGranted.Name || e.Type == applicationSet.Name) {
		a.Touch(state.Signalled, accessAdded)
	} else {
		a.Touch(state.Signalled, accessAltered)
	}
	a.RecordAlso(e)
}

func bindingEvent(t events.Type, b rbac.Binding) events.Event {
	e := t.On(BindingName(b)).With("subject", b.Subject).With("role", b.Role).With("scope", b.Scope)
	e.Message = b.Role + " on " + b.Scope + " for " + b.Subject
	if !b.ExpireTime.IsZero() {
		e = e.With("expires", b.ExpireTime.UTC().Format(time.RFC3339))
	}
	if e.Related = []string{b.Scope}; b.Role == rbac.Administrator {
		e.Severity = events.High
	}
	return e
}

// listChange adds to an event what a list gained and lost. A whole list may be too long for an event.
func listChange(e events.Event, name string, before, after []string) events.Event {
	missing := func(these, from []string) string {
		return strings.Join(slices.DeleteFunc(slices.Clone(these), func(v string) bool { return slices.Contains(from, v) }), ", ")
	}
	return e.With("added"+name, missing(after, before)).With("removed"+name, missing(before, after))
}

func roleEvent(t events.Type, name string, before, after rbac.Role) events.Event {
	e := t.On(name).Changed(events.Values{"description": before.Description}, events.Values{"description": after.Description})
	e = listChange(e, "Permissions", before.Permissions, after.Permissions)
	return listChange(e, "OwnerPermissions", before.OwnerPermissions, after.OwnerPermissions)
}

// values returns what an event shows of an application, or nil for a nil one.
func (app *Application) values() events.Values {
	if app == nil {
		return nil
	}
	values := events.Values{"owners": strings.Join(app.Owners, ", "), "authority": app.Authority,
		"names": strings.Join(slices.Concat(app.DNS, app.IPs, app.URIs), ", "), "templates": strings.Join(app.Templates, ", "),
		"description": app.Description}
	if app.SelfRenewal {
		values["selfRenewal"] = "true"
	}
	if app.AllowNodeNames {
		values["allowNodeNames"] = "true"
	}
	return values
}

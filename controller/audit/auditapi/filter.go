package auditapi

import (
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const filterFields = "actor, tenant, action, resource, result, severity (this or worse), security=true, refused=true, " +
	"command, correlationId, time< and time>"

// parseFilter reads the filter of a list. tenant is the one in the path, "-" or empty.
func parseFilter(l rest.List, tenant string, now time.Time) (f events.Filter, err error) {
	if l.Watch {
		return f, fault.New(fault.Invalid, "bad-filter", "audit entries cannot be watched").
			Do("send them to a channel, or watch /v1/events")
	}
	if tenant != "-" {
		f.Tenant = tenant
	}
	texts := map[string]*string{"actor": &f.Actor, "tenant": &f.Tenant, "action": &f.Type, "resource": &f.Resource,
		"command": &f.Command, "correlationId": &f.Correlation, "result": (*string)(&f.Result)}
	flags := map[string]*bool{"refused": &f.Unsuccessful, "security": &f.Security}
	err = rest.ApplyFilter(l.Filter, filterFields, func(t rest.Term) (ok bool, err error) {
		switch text, flag := texts[t.Field], flags[t.Field]; {
		case t.Field == "time" && t.Op == ">":
			f.From, err = rest.TimeOf(now, t.Value)
		case t.Field == "time" && t.Op == "<":
			f.To, err = rest.TimeOf(now, t.Value)
		case t.Op != "=":
			return false, nil
		case t.Field == "severity":
			f.Severity, err = events.ParseSeverity(t.Value)
		case text != nil && *text != "" && *text != t.Value:
			err = fault.New(fault.Invalid, "bad-filter", "%s is given twice, as %.60q and %.60q", t.Field, *text, t.Value).
				Do("search for one at a time")
		case text != nil:
			*text = t.Value
		case flag != nil && t.Value != "true":
			err = fault.New(fault.Invalid, "bad-filter", "%s can only be true", t.Field).Do("leave it out for all")
		case flag != nil:
			*flag = true
		default:
			return false, nil
		}
		return true, err
	})
	f.Type, f.Result = strings.ToLower(f.Type), events.Result(strings.ToLower(string(f.Result)))
	if err == nil && f.Result != "" && !slices.Contains(events.Results, f.Result) {
		err = fault.New(fault.Invalid, "bad-filter", "there is no result %.40q", f.Result).Do("use ok, denied, refused or failed")
	}
	return f, err
}

// isCollection reports whether the API has a collection of that name directly below the system or a tenant.
func (s *api) isCollection(name string) bool {
	for _, op := range s.Operations() {
		if op.Path == "/v1/system/"+name || op.Path == "/v1/tenants/{tenant}/"+name {
			return true
		}
	}
	return false
}

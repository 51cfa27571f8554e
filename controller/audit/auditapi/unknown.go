package auditapi

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/partial"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// probeWithin bounds the searches that only explain an empty result.
const probeWithin = 3 * time.Second

// warnOfUnknownNames explains an empty first page, because a mistyped name looks like a clean log. It searches for each
// name alone, among the events that the caller may see, so it reveals nothing about other tenants.
func (s *api) warnOfUnknownNames(ctx context.Context, q audit.Query) {
	declares := func(t events.Type) bool { return strings.HasPrefix(t.Name+".", q.Type+".") }
	if q.Type != "" && !slices.ContainsFunc(s.EventTypes(), declares) {
		rest.AddWarning(ctx, fmt.Sprintf("`csm audit actions` does not list %+.100q", q.Type))
	}
	probing, cancel := context.WithTimeout(partial.Allow(ctx), probeWithin)
	defer cancel()
	probe := func(field, name string, alone events.Filter) {
		if name == "" {
			return
		}
		alone.Tenant = q.Tenant
		found, more, err := s.log.Search(probing, audit.Query{Filter: alone, Visible: q.Visible, Limit: rest.DefaultPage})
		if len(found) > 0 {
			return
		}
		text := "no event that you may see names the %s %+.200q; check the spelling"
		if err != nil || more != "" || len(partial.Omitted(probing)) > 0 {
			text = "a quick search of the log did not find the %s %+.200q; check the spelling"
		}
		rest.AddWarning(ctx, fmt.Sprintf(text, field, name))
	}
	probe("tenant", q.Tenant, events.Filter{})
	probe("actor", q.Actor, events.Filter{Actor: q.Actor, Aliases: q.Aliases})
	probe("command", q.Command, events.Filter{Command: q.Command})
	probe("resource", q.Resource+q.ShortName, events.Filter{Resource: q.Resource, Parents: q.Parents, ShortName: q.ShortName})
	probe("correlation ID", q.Correlation, events.Filter{Correlation: q.Correlation})
}

package notifyapi

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Alert is a problem that has been announced and is not yet resolved.
type Alert struct {
	Name       string                `json:"name" example:"tenants/default/alerts/3f1c9a0d5b7e2468"`
	Type       string                `json:"type" example:"certificate-expires" doc:"the type of a health condition, or of an expiry warning"`
	Severity   string                `json:"severity" enum:"info,low,medium,high,critical"`
	Resource   string                `json:"resource" example:"tenants/default/applications/orders"`
	Summary    string                `json:"summary" example:"application default/orders: a certificate expires within 14d"`
	Remedy     string                `json:"remedy,omitempty"`
	Command    *health.RemedyCommand `json:"command,omitempty" doc:"the command of the remedy; only in a list"`
	Items      []string              `json:"items,omitempty" doc:"the certificates or nodes, worst first"`
	Silence    string                `json:"silence,omitempty" doc:"the silence that keeps it from people"`
	CreateTime time.Time             `json:"createTime"`
	Revision   uint64                `json:"revision"`
}

func alertOf(a alert.Alert) Alert {
	return Alert{Name: a.Name, Type: a.Type, Severity: a.Severity.String(), Resource: a.Resource, Summary: a.Summary,
		Remedy: a.Remedy, Items: a.Items, Silence: a.Silence, CreateTime: a.Created, Revision: a.Revision}
}

func (s *api) alertRoutes() {
	s.Kind("alerts", func(ctx context.Context, name string) (any, error) {
		found, err := alert.List(ctx, s.notifier.Store, name)
		if err != nil {
			return nil, err
		}
		if len(found) == 0 {
			return nil, fault.New(fault.NotFound, "no-alert", "%s is resolved",
				name).Do("`csm notify alerts` lists the open alerts")
		}
		return alertOf(found[0]), nil
	})
	for _, in := range scopes {
		rest.Handle(s.API, s.list(in, "list%sAlerts", "/alerts", "List the open alerts of the %s"), "alert:list",
			s.listAlerts)
	}
}

func (s *api) listAlerts(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[Alert], error) {
	if err := rest.PlainList(in.List, "alerts"); err != nil {
		return nil, err
	}
	reach, err := rest.ReachOf(ctx, "alert:list")
	if err != nil {
		return nil, err
	}
	all, err := alert.List(ctx, s.notifier.Store, listPrefix(ctx))
	if err != nil {
		return nil, err
	}
	// An alert belongs to the cluster or application that it is about, although its name is below the tenant.
	all = slices.DeleteFunc(all, func(a alert.Alert) bool { return !reach.Covers(a.Resource) })
	name := func(a alert.Alert) string { return a.Name }

	s.commands.Learn(ctx, all)
	withCommand := func(a alert.Alert) Alert {
		v := alertOf(a)
		v.Command = s.commands.CommandOf(a)
		return v
	}
	return rest.Paged(ctx, s.API, in.List, withCommand, func(token string) ([]alert.Alert, string, error) {
		page, next := rest.SlicePage(rest.ByName(all, name), name, in.Size(), token)
		return page, next, nil
	})
}

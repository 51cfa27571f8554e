package notifyapi

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/stored/storedapi"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// Silence keeps some alerts from people until a time.
type Silence struct {
	Name       string    `json:"name" example:"tenants/default/silences/rack-move"`
	ETag       string    `json:"etag"`
	Resource   string    `json:"resource" example:"tenants/default/clusters/prod-eu"`
	AlertType  string    `json:"alertType,omitempty" example:"agent-away" doc:"all types if empty"`
	Reason     string    `json:"reason"`
	Creator    string    `json:"creator" example:"user:alice"`
	CreateTime time.Time `json:"createTime"`
	ExpireTime time.Time `json:"expireTime"`
	Revision   uint64    `json:"revision"`
}

// NewSilence is the request that creates a silence. It needs a resource, a type of alerts, or both.
type NewSilence struct {
	ID        string `json:"id" maxLength:"63" example:"rack-move"`
	Resource  string `json:"resource,omitempty" maxLength:"512" example:"tenants/default/clusters/prod-eu" doc:"full name; includes what is below it. The default is the tenant, or for the system everything"`
	AlertType string `json:"alertType,omitempty" maxLength:"128" example:"agent-away"`
	Reason    string `json:"reason" maxLength:"256" example:"rack 4 moves"`
	Until     string `json:"until" maxLength:"40" example:"4h" doc:"a time span or an RFC 3339 time, at most 30 days from now"`
}

func silenceOf(_ context.Context, s alert.Silence) (Silence, error) {
	return Silence{Name: s.Name, ETag: rest.Etag(s.Revision), Resource: s.Resource, AlertType: s.Type, Reason: s.Reason,
		Creator: s.Creator, CreateTime: s.Created, ExpireTime: s.Expires, Revision: s.Revision}, nil
}

func (s *api) silenceRoutes(in scope) {
	n, parent := s.notifier, strings.ToLower(in.title)
	c := &storedapi.Collection[alert.Silence, Silence]{API: s.API, Store: n.Store, Kind: alert.Silences, Parent: in.path,
		Singular: "silence", Scope: in.title, Example: "rack-move", Tag: "notifications", View: silenceOf}
	c.Serve("List the silences of the "+parent, "Get a silence of the "+parent)
	storedapi.Create(c, storedapi.Op{Summary: "Keep some alerts of the " + parent + " from people until a time"}, s.createSilence)
	storedapi.Delete(c, storedapi.Op{Summary: "End a silence of the " + parent}, func(ctx context.Context, name string) error {
		return storedapi.Propose(ctx, n.Log, name, &clusterv1.DeleteSilence{Name: name})
	})
}

func (b NewSilence) end(now time.Time) (time.Time, error) {
	end, err := time.Parse(time.RFC3339, b.Until)
	if span, notSpan := duration.Parse(b.Until); notSpan == nil {
		end, err = now.Add(span), nil
	}
	if err != nil || !end.After(now) || end.Sub(now) > alert.MaxSilence {
		return end, fault.New(fault.Invalid, "bad-until", "%.40q is not a time within the next 30 days", b.Until).
			Do("write 4h or %s", now.Add(4*time.Hour).UTC().Format(time.RFC3339))
	}
	return end, nil
}

func (s *api) createSilence(ctx context.Context, name string, b NewSilence) error {
	n := s.notifier
	parent, _, _ := strings.Cut(name, "/silences/")
	about := cmp.Or(b.Resource, parent)
	end, err := b.end(n.Clock.Now())
	switch {
	case err != nil:
		return err
	case strings.TrimSpace(b.Reason) == "":
		return fault.New(fault.Invalid, "no-reason", "a silence needs a reason").Do("add --reason").In("reason")
	case b.Resource == "" && b.AlertType == "":
		return fault.New(fault.Invalid, "no-scope", "a silence needs a scope").
			Do("add -c CLUSTER, --alert TYPE or --resource NAME; --resource %s silences all its alerts", parent).In("resource")
	case !strings.HasPrefix(about+"/", parent+"/") && (parent != "system" || events.TenantOf(about) == ""):
		return fault.New(fault.Invalid, "bad-resource", "%.200q is not the full name of a resource in %s", about, parent).
			Do("write it like tenants/%s/clusters/prod-eu", cmp.Or(events.TenantOf(name), resource.DefaultTenant))
	case health.KindOf(b.AlertType).OfSystem() && events.TenantOf(about) != "":
		return fault.New(fault.Invalid, "bad-alert-type", "an alert of type %.80q belongs to no tenant or cluster", b.AlertType).
			Do("name the silence system/%s, without -c", resource.Last(name))
	case b.AlertType != "":
		err = alert.CheckType(ctx, n.Store, b.AlertType)
	}
	if err := cmp.Or(err, s.checkResource(ctx, about)); err != nil {
		return err
	}
	return storedapi.Propose(ctx, n.Log, name, &clusterv1.CreateSilence{Name: name, Resource: about,
		AlertType: alert.CanonicalType(b.AlertType), Reason: b.Reason, Creator: rest.Actor(ctx), ExpireMs: end.UnixMilli()})
}

package notifyapi

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/notify"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// NotificationSettings apply to the whole system.
type NotificationSettings struct {
	Name                string   `json:"name"`
	ETag                string   `json:"etag"`
	AllowedDestinations []string `json:"allowedDestinations" doc:"what tenants' channels may connect to"`
	ExpiryThresholds    []string `json:"expiryThresholds" doc:"remaining lifetimes at which a certificate causes a warning"`
	RaiseAfter          string   `json:"raiseAfter" example:"1m" doc:"how long a health condition lasts before it is an alert"`
	ResolveAfter        string   `json:"resolveAfter" example:"5m" doc:"how long it is gone before the alert is resolved"`
	RepeatAfter         string   `json:"repeatAfter" example:"4h" doc:"time between the reminders of a high or critical alert"`
	WebURL              string   `json:"webUrl,omitempty" doc:"base of the links in messages; the default is the controller that sends"`
}

// NotificationSettingsChange holds the settings to change. The others stay.
type NotificationSettingsChange struct {
	AllowedDestinations *[]string `json:"allowedDestinations,omitempty" maxItems:"256" doc:"addresses, networks, host names or *.DOMAIN, each with an optional port"`
	ExpiryThresholds    *[]string `json:"expiryThresholds,omitempty" maxItems:"10" doc:"time spans in whole hours, such as 30d"`
	RaiseAfter          string    `json:"raiseAfter,omitempty" example:"1m"`
	ResolveAfter        string    `json:"resolveAfter,omitempty" example:"5m"`
	RepeatAfter         string    `json:"repeatAfter,omitempty" example:"4h"`
	WebURL              *string   `json:"webUrl,omitempty" maxLength:"300" example:"https://csm.example.net:9640"`
}

func (c NotificationSettingsChange) applyTo(s *notify.Settings) (err error) {
	span := func(field, text string, standard time.Duration) time.Duration {
		if text == "" || err != nil {
			return standard
		}
		standard, err = rest.Span(field, text)
		return standard
	}
	replace(&s.AllowedDestinations, c.AllowedDestinations)
	if c.ExpiryThresholds != nil {
		s.ExpiryThresholds = nil
		for _, text := range *c.ExpiryThresholds {
			s.ExpiryThresholds = append(s.ExpiryThresholds, span("threshold", text, 0))
		}
	}
	s.Delays.Raise, s.Delays.Resolve = span("delay", c.RaiseAfter, s.Delays.Raise),
		span("delay", c.ResolveAfter, s.Delays.Resolve)
	s.Delays.Repeat = span("delay", c.RepeatAfter, s.Delays.Repeat)
	if c.WebURL != nil {
		s.WebURL = strings.TrimSuffix(*c.WebURL, "/")
	}
	return err
}

func (s *api) settingsRoutes() {
	const path = "/notificationSettings"
	system := scopes[0]
	rest.Handle(s.API, system.operation("getNotificationSettings", http.MethodGet, path,
		"Get the settings of notifications"),
		"notificationSettings:get",
		func(ctx context.Context, _ *struct{ rest.Read }) (*rest.One[NotificationSettings], error) {
			return s.settings(ctx)
		})
	rest.Handle(s.API, system.operation("updateNotificationSettings", http.MethodPost, path+":update",
		"Change the settings of notifications"), "notificationSettings:update", s.updateSettings)
}

func (s *api) settings(ctx context.Context) (*rest.One[NotificationSettings], error) {
	stored, err := s.notifier.Settings(ctx)
	out := NotificationSettings{Name: notify.SettingsName, ETag: rest.Etag(stored.Revision),
		AllowedDestinations: append([]string{}, stored.AllowedDestinations...),
		RaiseAfter:          duration.Whole(stored.Delays.Raise), ResolveAfter: duration.Whole(stored.Delays.Resolve),
		RepeatAfter: duration.Whole(stored.Delays.RepeatAfter()), WebURL: stored.WebURL}
	for _, t := range stored.ExpiryThresholds {
		out.ExpiryThresholds = append(out.ExpiryThresholds, duration.Whole(t))
	}
	return &rest.One[NotificationSettings]{ETag: out.ETag, Body: out}, err
}

func (s *api) updateSettings(ctx context.Context, in *struct {
	rest.Created
	Body NotificationSettingsChange
}) (*rest.One[NotificationSettings], error) {
	settings, err := s.notifier.Settings(ctx)
	if err != nil {
		return nil, err
	}
	if err := in.Body.applyTo(&settings); err != nil {
		return nil, err
	}
	if err := s.notifier.SetSettings(ctx, settings, rest.Actor(ctx)); err != nil {
		return nil, err
	}
	return s.settings(ctx)
}

package notify

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/platform/egress"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// SettingsName is the resource name of the settings.
const SettingsName = "system/notificationSettings"

const day = 24 * time.Hour

// Settings apply to the whole system.
type Settings struct {
	// AllowedDestinations are the entries of the egress.Allowlist for tenants' channels.
	AllowedDestinations []string
	// ExpiryThresholds are the remaining lifetimes at which a certificate causes a warning, longest first.
	ExpiryThresholds []time.Duration
	Delays           alert.Delays
	// WebURL is where people open the web interface, or empty.
	WebURL   string
	Revision uint64
}

func defaultSettings() Settings {
	return Settings{
		ExpiryThresholds: []time.Duration{30 * day, 14 * day, 7 * day, day},
		Delays:           alert.Delays{Raise: time.Minute, Resolve: 5 * time.Minute},
	}
}

// Settings returns the current settings.
func (n *Notifier) Settings(ctx context.Context) (Settings, error) {
	return state.Read(ctx, n.Store, readSettings)
}

// SetSettings replaces the settings, unless they have changed since s.Revision.
func (n *Notifier) SetSettings(ctx context.Context, s Settings, actor string) error {
	if _, err := egress.ParseAllowlist(s.AllowedDestinations); err != nil {
		return err
	}
	unusable := func(t time.Duration) bool { return t < time.Hour || t > 730*day || t%time.Hour != 0 }
	if count := len(s.ExpiryThresholds); count == 0 || count > 10 || slices.ContainsFunc(s.ExpiryThresholds, unusable) {
		return fault.New(fault.Invalid, "bad-thresholds",
			"there must be 1 to 10 expiry thresholds, in whole hours from 1h to 730d").
			Do("write them like 30d,14d,7d,1d")
	}
	if min(s.Delays.Raise, s.Delays.Resolve) < time.Second || max(s.Delays.Raise, s.Delays.Resolve) > day {
		return fault.New(fault.Invalid, "bad-delay",
			"the delays of alerts must be between 1s and 24h").Do("write them like 5m")
	}
	if err := checkNoticeSettings(s); err != nil {
		return err
	}
	c := &clusterv1.SetNotificationSettings{Revision: s.Revision, RepeatAfterMs: s.Delays.Repeat.Milliseconds(), WebUrl: s.WebURL,
		AllowedDestinations: slices.Compact(slices.Sorted(slices.Values(s.AllowedDestinations))),
		RaiseAfterMs:        s.Delays.Raise.Milliseconds(), ResolveAfterMs: s.Delays.Resolve.Milliseconds()}
	for _, t := range s.ExpiryThresholds {
		c.ExpiryThresholdsMs = append(c.ExpiryThresholdsMs, t.Milliseconds())
	}
	slices.SortFunc(c.ExpiryThresholdsMs, func(a, b int64) int { return cmp.Compare(b, a) })
	c.ExpiryThresholdsMs = slices.Compact(c.ExpiryThresholdsMs)
	return n.propose(ctx, SettingsName, c, actor)
}

func checkNoticeSettings(s Settings) error {
	u, err := url.Parse(s.WebURL)
	switch repeat := s.Delays.RepeatAfter(); {
	case repeat < time.Minute || repeat > 30*day:
		return fault.New(fault.Invalid, "bad-delay", "the time between reminders must be between 1m and 30d").Do("write it like 4h")
	case s.WebURL != "" && (err != nil || u.Hostname() == "" || s.WebURL != "https://"+u.Host):
		return fault.New(fault.Invalid, "bad-web-url", "the URL of the web interface must be https://HOST or https://HOST:PORT").
			Do("write it like https://csm.example.net:9640")
	}
	return nil
}

func readSettings(ctx context.Context, q state.Querier) (Settings, error) {
	var stored []byte
	var revision uint64
	row := q.QueryRowContext(ctx, `SELECT settings, revision FROM notification_settings`)
	found, err := state.Found(row.Scan(&stored, &revision))
	if !found {
		return defaultSettings(), err
	}
	c := &clusterv1.SetNotificationSettings{}
	err = proto.Unmarshal(stored, c)
	return settingsOf(c, revision), err
}

func settingsOf(c *clusterv1.SetNotificationSettings, revision uint64) Settings {
	span := func(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }
	s := Settings{AllowedDestinations: c.AllowedDestinations, Revision: revision, WebURL: c.WebUrl,
		Delays: alert.Delays{Raise: span(c.RaiseAfterMs), Resolve: span(c.ResolveAfterMs), Repeat: span(c.RepeatAfterMs)}}
	for _, ms := range c.ExpiryThresholdsMs {
		s.ExpiryThresholds = append(s.ExpiryThresholds, span(ms))
	}
	return s
}

func (s Settings) auditValues() events.Values {
	if s.Revision == 0 { // the defaults may differ between releases, so they stay out of the replicated state
		return nil
	}
	var thresholds []string
	for _, t := range s.ExpiryThresholds {
		thresholds = append(thresholds, t.String())
	}
	values := events.Values{
		"allowedDestinations": strings.Join(s.AllowedDestinations, ","), "expiryThresholds": strings.Join(thresholds, ","),
		"raiseAfter": s.Delays.Raise.String(), "resolveAfter": s.Delays.Resolve.String(),
	}
	if s.Delays.Repeat != 0 {
		values["repeatAfter"] = s.Delays.Repeat.String()
	}
	if s.WebURL != "" {
		values["webUrl"] = s.WebURL
	}
	return values
}

func applySettings(a *state.Apply, c *clusterv1.SetNotificationSettings) (*clusterv1.Empty, error) {
	old, err := readSettings(a.Context(), a.Querier())
	if err != nil {
		return nil, err
	}
	if old.Revision != c.Revision {
		return nil, fault.New(fault.Stale, "changed", "%s has changed meanwhile", SettingsName).Do("read it again, then repeat the change")
	}
	stored, err := deterministic.Marshal(c)
	if err != nil {
		return nil, err
	}
	a.Record(settingsUpdated.On(SettingsName).Changed(old.auditValues(), settingsOf(c, a.Index).auditValues()))
	a.Touch(state.Updated, SettingsName)
	a.Touch(state.Signalled, configChanged)
	_, err = a.Exec(`INSERT OR REPLACE INTO notification_settings VALUES (1, ?, ?)`, stored, int64(a.Index))
	return &clusterv1.Empty{}, err
}

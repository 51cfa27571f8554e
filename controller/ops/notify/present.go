package notify

import (
	"cmp"
	"context"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// present returns messages as a person needs them: with short names, the next step and a link.
func (n *Notifier) present(ctx context.Context, batch []sender.Message) []sender.Message {
	settings, _ := n.Settings(ctx) // without them, links use this controller
	if settings.WebURL == "" && n.Address != "" {
		settings.WebURL = "https://" + n.Address
	}
	out := slices.Clone(batch)
	for i := range out {
		m := &out[i]
		if settings.WebURL != "" {
			m.Link = settings.WebURL + screenOf(*m).String()
		}
		switch {
		case m.Type == alert.Reminded.Name:
			m.Summary = "still open: " + m.Summary
		case m.Alert == "" && m.Sequence != nil && m.Remedy == "":
			n.explainEvent(m)
		}
	}
	return out
}

// explainEvent completes the message of an audit event that is no alert.
func (n *Notifier) explainEvent(m *sender.Message) {
	m.Summary = strings.Replace(m.Summary, " on "+m.Resource, " on "+alert.DisplayName(m.Resource), 1)
	m.Remedy = "if this is unexpected, see `csm audit search --action " + m.Type + "`"
	severity, _ := events.ParseSeverity(m.Severity)
	if severity >= events.High && m.Result == string(events.OK) && n.Describe != nil { // a page shows little more than the summary
		m.Summary = strings.TrimSpace(m.Summary + ". " + n.Describe(m.Type))
	}
}

// screens matches the longest part of a resource's name that is the path of a screen.
var screens = regexp.MustCompile(`^(system/(?:users/[^/]+|backups)|tenants/[^/]+/(?:` +
	`clusters/[^/]+(?:/(?:nodes|gateways)/[^/]+|/pushTargets)?|` +
	`(?:acmeDirectories|applications|approvals|authorities|bundles|certificates|policies|scans|templates)/[^/]+|` +
	`channels|findings|jobs|reports|roles|trustRules))(?:/|$)`)

// screenOf returns the screen for a message. Without a screen of its resource, that is the list of alerts or of events.
func screenOf(m sender.Message) *url.URL {
	tenant := "/" + resource.Tenant(cmp.Or(m.Tenant, resource.DefaultTenant))
	mayNotExist := strings.HasSuffix(m.Type, ".delete") || m.Result == string(events.Refused) || m.Result == string(events.Denied)
	switch own := screens.FindStringSubmatch(m.Resource); {
	case own != nil && !mayNotExist:
		return &url.URL{Path: "/" + own[1]}
	case strings.HasPrefix(m.Resource, resource.Controller("")), m.Alert == "" && m.Sequence == nil:
		return &url.URL{Path: tenant}
	case m.Alert != "", strings.HasPrefix(m.Type, "silence."):
		return &url.URL{Path: tenant + "/channels"}
	}
	return &url.URL{Path: tenant + "/auditEntries", RawQuery: "action=" + url.QueryEscape(m.Type)}
}

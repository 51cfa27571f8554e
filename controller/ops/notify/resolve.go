package notify

import (
	"cmp"
	"context"
	"crypto/rand"
	"regexp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var channelResolved = events.Type{Name: "channel.resolve", Severity: events.Low,
	Doc: "A person sent the end of an alert that the state does not have."}

// incidentKey matches an alert's ID, and the number of its incident if that is not the first.
var incidentKey = regexp.MustCompile(`^([0-9a-f]{16})(?:-([1-9][0-9]{0,5}))?$`)

// Resolve sends the end of an alert that a restore has lost. key is the alert's ID or PagerDuty's key of its incident. It
// refuses an open alert, whose incident must last as long as its cause.
func (n *Notifier) Resolve(ctx context.Context, c Channel, key, actor string) error {
	parts := incidentKey.FindStringSubmatch(strings.TrimPrefix(strings.TrimSpace(key), "csm-"+n.SystemID+"-"))
	switch {
	case parts == nil:
		return fault.New(fault.Invalid, "bad-alert-key", "%.80q is not the key of an alert of this system", key).
			Do("give the field alert of the message, or PagerDuty's alert key, such as csm-%s-3f1c9a0d5b7e2468", n.SystemID)
	case c.kind() == sender.Heartbeat:
		return fault.New(fault.Invalid, "bad-channel", "the channel %s sends only heartbeats", c.ShortName()).
			Do("name the channel that got the alert")
	}
	id, prefix := parts[1], ""
	if c.tenant() != "" {
		prefix = resource.Tenant(c.tenant()) + "/"
	}
	open, err := alert.List(ctx, n.Store, prefix)
	if slices.ContainsFunc(open, func(a alert.Alert) bool { return resource.Last(a.Name) == id }) {
		return fault.New(fault.Refused, "alert-open", "the alert %s is open", id).Do("correct its cause; `csm notify alerts` shows it")
	}
	if err != nil || state.OnlyTries(ctx) {
		return err
	}
	e := channelResolved.On(c.Name).With(alert.DetailID, id)
	if err = n.Send(ctx, c.Name, sender.Message{ID: "resolve-" + rand.Text(), Time: n.Clock.Now().UTC(), System: n.SystemID,
		Type: alert.Resolved.Name, Severity: events.Info.String(), Tenant: c.tenant(), Actor: actor, Alert: id, Resolved: true,
		Summary: "alert " + id + " was resolved by " + resource.ActorName(actor),
		Details: map[string]string{alert.DetailIncident: cmp.Or(parts[2], "1")}}); err != nil {
		err = fault.New(fault.Refused, "delivery-failed", "the end of alert %s was not delivered: %v", id, err).
			Do("check the channel with `csm notify test %s`", c.ShortName())
		e = e.Failed(err)
	}
	n.Events.Record(ctx, e)
	return err
}

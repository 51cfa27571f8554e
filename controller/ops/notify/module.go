package notify

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// configChanged is signalled when a channel or the settings change, but not when a channel delivers.
const configChanged = "system/notifications"

// Changing where events go could hide an attack, so these are security events.
var (
	channelCreated = events.Type{Name: "channel.create", Severity: events.Low, Security: true,
		Doc: "A notification channel was created."}
	channelUpdated = events.Type{Name: "channel.update", Severity: events.Medium, Security: true,
		Doc: "The destination, secret or rules of a channel changed."}
	channelDeleted = events.Type{Name: "channel.delete", Severity: events.Medium, Security: true,
		Doc: "A notification channel was deleted."}
	channelSkipped = events.Type{Name: "channel.skip", Severity: events.Medium, Security: true,
		Doc: "A channel skipped events that it had not delivered."}
	channelTested   = events.Type{Name: "channel.test", Doc: "A test message was sent through a channel."}
	settingsUpdated = events.Type{Name: "notification-settings.update", Severity: events.Medium, Security: true,
		Doc: "The allowed destinations, expiry thresholds or delays of alerts changed."}
)

// EventTypes are the types of the events about channels and alerts.
var EventTypes = []events.Type{channelCreated, channelUpdated, channelDeleted, channelSkipped, channelTested, channelSetAside,
	settingsUpdated, channelResolved,
	alert.Raised, alert.Updated, alert.Resolved}

var deterministic = proto.MarshalOptions{Deterministic: true}

// Channels declares the channels of tenants and of the system.
var Channels = &stored.Kind[Channel]{
	Noun: "channel", Collection: "channels", Hint: "`csm notify list` shows the channels; those of the system are named system/NAME",
	Table: "channels", Max: 50, Readable: "Notification channels without their secrets", Protected: "The secrets of notification channels",
	Columns: func(c *Channel) stored.Columns {
		return stored.Columns{"name": &c.Name, "spec": state.Proto(&c.Spec), "sealed": &c.sealed, "problem": &c.Problem,
			"create_ms": state.Millis(&c.Created), "update_ms": state.Millis(&c.Updated),
			"create_revision": &c.createRevision, "revision": &c.Revision,
			"next_event": &c.NextEvent, "checkpoint_size": &c.checkpointSize, "open_alerts_sent": &c.openAlertsSent,
			"deliver_ms": state.Millis(&c.Delivered), "failing_ms": state.Millis(&c.FailingSince)}
	},
	Dependents: "channel_refusals.channel",
	Created:    channelCreated, Updated: channelUpdated, Deleted: channelDeleted, Signal: configChanged,
	Reasons: stored.Reasons{Missing: "no-channel", Exists: "channel-exists", TooMany: "too-many-channels", Changed: "changed"},
}

// Module returns the tables and commands of channels and settings.
func Module() state.Module {
	return Channels.AddTo(state.Module{
		Name: "notify",
		Migrations: []state.Migration{{Number: 960, SQL: `
CREATE TABLE channels (
	name TEXT NOT NULL PRIMARY KEY,
	create_ms INTEGER NOT NULL,
	update_ms INTEGER NOT NULL,
	create_revision INTEGER NOT NULL,
	revision INTEGER NOT NULL,
	next_event INTEGER NOT NULL,
	checkpoint_size INTEGER NOT NULL DEFAULT 0,
	open_alerts_sent INTEGER NOT NULL DEFAULT 0,
	deliver_ms INTEGER NOT NULL DEFAULT 0,
	failing_ms INTEGER NOT NULL DEFAULT 0,
	problem TEXT NOT NULL DEFAULT '',
	spec BLOB NOT NULL,
	sealed BLOB NOT NULL
) STRICT;
CREATE TABLE notification_settings (
	id INTEGER PRIMARY KEY CHECK (id = 1),
	settings BLOB NOT NULL,
	revision INTEGER NOT NULL
) STRICT;`}, deliveryMigration},
		Commands: func(r *state.Registry) {
			stored.Handle(r, channelUpdated, applySet)
			stored.Handle(r, channelDeleted, applyDelete)
			stored.Handle(r, channelSkipped, applySkip)
			state.Handle(r, applyRefusals)
			r.Routine(&clusterv1.RecordRefusals{})
			state.Handle(r, applyDelivery)
			state.Handle(r, applySettings)
			r.Audit(&clusterv1.SetNotificationSettings{}, settingsUpdated)
			r.Routine(&clusterv1.RecordDelivery{}) // an event would have to be delivered, and so on for ever
		},
		SystemTables: "notification_settings",
		DeleteOrder:  4,
	})
}

func applySet(a *state.Apply, c *clusterv1.SetChannel) error {
	spec, err := deterministic.Marshal(c.Spec)
	if err != nil {
		return err
	}
	change := stored.Change{Name: c.Name, Revision: c.Revision, Set: stored.Columns{"spec": spec, "sealed": c.Sealed},
		After: auditValues(c.Spec)}
	if c.Revision == 0 {
		change.Set["next_event"] = int64(c.NextEvent)
		return Channels.Create(a, change)
	}
	old, err := Channels.Read(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return err
	}
	if change.Before = auditValues(old.Spec); !bytes.Equal(old.sealed, c.Sealed) {
		change.Details = events.Values{"secret": "replaced"}
	}
	if err := Channels.Update(a, change); err != nil {
		return err
	}
	return person.AddMaker(a, c.Name)
}

func auditValues(s *clusterv1.ChannelSpec) events.Values {
	digest := func(pem string) string {
		if pem == "" {
			return ""
		}
		return fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(pem)))
	}
	var rules []string
	for _, r := range s.GetRules() {
		rules = append(rules, describeRule(r))
	}
	values := events.Values{
		"type": s.GetType(), "url": s.GetUrl(), "from": s.GetFrom(), "to": strings.Join(s.GetTo(), ", "),
		"username": s.GetUsername(), "rules": strings.Join(rules, "; "),
		"caCertificates": digest(s.GetCaCertificates()), "clientCertificate": digest(s.GetClientCertificate()),
	}
	// These get no key while they are empty.
	for key, value := range map[string]string{"helo": s.GetHelo(), "oauthUrl": s.GetOauthUrl(),
		"oauthClientId": s.GetOauthClientId(), "oauthScope": s.GetOauthScope()} {
		if value != "" {
			values[key] = value
		}
	}
	return values
}

func applyDelete(a *state.Apply, c *clusterv1.DeleteChannel) error {
	old, err := Channels.Read(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return err
	}
	return Channels.Delete(a, stored.Change{Name: c.Name, Before: auditValues(old.Spec)})
}

func applySkip(a *state.Apply, c *clusterv1.SkipChannelEvents) error {
	old, err := Channels.Read(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return err
	}
	next := max(old.NextEvent, c.NextEvent)
	position := func(seq uint64) events.Values { return events.Values{"nextEvent": strconv.FormatUint(seq, 10)} }
	a.Record(channelSkipped.On(c.Name).Changed(position(old.NextEvent), position(next)))
	Channels.Announce(a, state.Updated, c.Name)
	if _, err := a.Exec(`DELETE FROM channel_refusals WHERE channel = ? AND recipient = 0`, c.Name); err != nil {
		return err
	}
	_, err = a.Exec(`UPDATE channels SET next_event = ?, open_alerts_sent = 1, revision = ? WHERE name = ?`,
		int64(next), int64(a.Index), c.Name)
	return err
}

// applyDelivery only moves a channel forward, because a command of a former leader can arrive late.
func applyDelivery(a *state.Apply, c *clusterv1.RecordDelivery) (*clusterv1.Empty, error) {
	old, err := Channels.Read(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return nil, err
	}
	if old.Revision != c.Revision {
		return nil, Channels.Changed(c.Name)
	}
	if old.Problem != c.Problem {
		a.Touch(state.Updated, c.Name)
	}
	_, err = a.Exec(`UPDATE channels SET next_event = max(next_event, ?2), checkpoint_size = max(checkpoint_size, ?3),
		open_alerts_sent = max(open_alerts_sent, ?4), deliver_ms = iif(?5, ?7, deliver_ms), problem = ?6,
		failing_ms = CASE WHEN ?6 = '' THEN 0 WHEN failing_ms = 0 THEN ?7 ELSE failing_ms END WHERE name = ?1`,
		c.Name, int64(c.NextEvent), int64(c.CheckpointSize), state.Flag(c.OpenAlertsSent), state.Flag(c.Delivered),
		c.Problem,
		a.Now.UnixMilli())
	return &clusterv1.Empty{}, err
}

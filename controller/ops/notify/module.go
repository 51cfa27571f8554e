package notify

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Schema is the migration that channels and settings need.
const Schema = 960

const (
	// configChanged is signalled when a channel or the settings change, but not when a channel delivers.
	configChanged = "system/notifications"
	// maxChannels limits the channels of each tenant, and those of the system.
	maxChannels = 50
)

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
var EventTypes = []events.Type{channelCreated, channelUpdated, channelDeleted, channelSkipped, channelTested,
	settingsUpdated,
	alert.Raised, alert.Updated, alert.Resolved}

var deterministic = proto.MarshalOptions{Deterministic: true}

// Module returns the tables and commands of channels and settings.
func Module() state.Module {
	return state.Module{
		Name: "notify",
		Migrations: []state.Migration{{Number: Schema, Opens: "notification channels for people and SIEMs", SQL: `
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
) STRICT;`}},
		Commands: func(r *state.Registry) {
			state.HandleSince(r, Schema, applySet)
			state.HandleSince(r, Schema, applyDelete)
			state.HandleSince(r, Schema, applySkip)
			state.HandleSince(r, Schema, applyDelivery)
			state.HandleSince(r, Schema, applySettings)
			r.Audit(&clusterv1.SetChannel{}, channelUpdated)
			r.Audit(&clusterv1.DeleteChannel{}, channelDeleted)
			r.Audit(&clusterv1.SkipChannelEvents{}, channelSkipped)
			r.Audit(&clusterv1.SetNotificationSettings{}, settingsUpdated)
			r.Routine(&clusterv1.RecordDelivery{}) // an event would have to be delivered, and so on for ever
		},
		TenantData: []state.TenantData{{Tables: "channels", Readable: "Notification channels without their secrets",
			Protected: "The secrets of notification channels"}},
		SystemTables: "notification_settings",
		DeleteTenant: deleteTenant, DeleteOrder: 4,
	}
}

const selectChannels = `SELECT name, create_ms, update_ms, create_revision, revision, next_event, checkpoint_size,
	open_alerts_sent, deliver_ms, failing_ms, problem, spec, sealed FROM channels `

func scanChannel(row state.Scanner) (c Channel, err error) {
	var created, updated, delivered, failing int64
	var spec []byte
	if err := row.Scan(&c.Name, &created, &updated, &c.createRevision, &c.Revision, &c.NextEvent, &c.checkpointSize,
		&c.openAlertsSent, &delivered, &failing, &c.Problem, &spec, &c.sealed); err != nil {
		return Channel{}, err
	}
	c.Created, c.Updated = state.Time(created), state.Time(updated)
	c.Delivered, c.FailingSince, c.Spec = state.Time(delivered), state.Time(failing), &clusterv1.ChannelSpec{}
	return c, proto.Unmarshal(spec, c.Spec)
}

func readChannels(ctx context.Context, q state.Querier, prefix string) ([]Channel, error) {
	return state.Collect(ctx, q, scanChannel, selectChannels+`WHERE name >= ?1 AND name < ?1 || '~' ORDER BY name`, prefix)
}

func readChannel(ctx context.Context, q state.Querier, name string) (Channel, error) {
	c, err := scanChannel(q.QueryRowContext(ctx, selectChannels+`WHERE name = ?`, name))
	if found, err := state.Found(err); !found && err == nil {
		return c, fault.New(fault.NotFound, "no-channel", "there is no channel %.200q", name).
			Do("`csm notify list` shows the channels; those of the system are named system/NAME")
	}
	return c, err
}

func errChanged(name string) error {
	return fault.New(fault.Stale, "changed", "%s has changed meanwhile", name).Do("read it again, then repeat the change")
}

func applySet(a *state.Apply, c *clusterv1.SetChannel) (*clusterv1.Empty, error) {
	spec, err := deterministic.Marshal(c.Spec)
	if err != nil {
		return nil, err
	}
	if c.Revision == 0 {
		return &clusterv1.Empty{}, insertChannel(a, c, spec)
	}
	old, err := readChannel(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return nil, err
	}
	if old.Revision != c.Revision {
		return nil, errChanged(c.Name)
	}
	e := channelUpdated.On(c.Name).Changed(auditValues(old.Spec), auditValues(c.Spec))
	if !bytes.Equal(old.sealed, c.Sealed) {
		e = e.With("secret", "replaced")
	}
	a.Record(e)
	touchChannel(a, state.Updated, c.Name)
	_, err = a.Exec(`UPDATE channels SET spec = ?, sealed = ?, update_ms = ?, revision = ? WHERE name = ?`,
		spec, c.Sealed, a.Now.UnixMilli(), int64(a.Index), c.Name)
	return &clusterv1.Empty{}, err
}

func insertChannel(a *state.Apply, c *clusterv1.SetChannel, spec []byte) error {
	siblings, err := readChannels(a.Context(), a.Querier(), strings.TrimSuffix(c.Name, resource.Last(c.Name)))
	if err != nil {
		return err
	}
	for _, other := range siblings {
		if other.Name == c.Name {
			return fault.New(fault.Conflict, "channel-exists", "%s already exists",
				c.Name).Do("change it with `csm notify update`")
		}
	}
	if len(siblings) >= maxChannels {
		return fault.New(fault.Exhausted, "too-many-channels", "there are already %d channels", maxChannels).
			Do("delete a channel, or add a rule to an existing one")
	}
	a.Record(channelCreated.On(c.Name).Changed(nil, auditValues(c.Spec)))
	touchChannel(a, state.Created, c.Name)
	_, err = a.Exec(`INSERT INTO channels (name, create_ms, update_ms, create_revision, revision, next_event, spec, sealed)
		VALUES (?1, ?2, ?2, ?3, ?3, ?4, ?5, ?6)`, c.Name, a.Now.UnixMilli(), int64(a.Index), int64(c.NextEvent), spec, c.Sealed)
	return err
}

func touchChannel(a *state.Apply, verb state.Verb, name string) {
	a.Touch(verb, name)
	a.Touch(state.Signalled, configChanged)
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
	return events.Values{
		"type": s.GetType(), "url": s.GetUrl(), "from": s.GetFrom(), "to": strings.Join(s.GetTo(), ", "),
		"username": s.GetUsername(), "rules": strings.Join(rules, "; "),
		"caCertificates": digest(s.GetCaCertificates()), "clientCertificate": digest(s.GetClientCertificate()),
	}
}

func applyDelete(a *state.Apply, c *clusterv1.DeleteChannel) (*clusterv1.Empty, error) {
	old, err := readChannel(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return nil, err
	}
	a.Record(channelDeleted.On(c.Name).Changed(auditValues(old.Spec), nil))
	return &clusterv1.Empty{}, deleteChannel(a, c.Name)
}

func deleteChannel(a *state.Apply, name string) error {
	touchChannel(a, state.Deleted, name)
	_, err := a.Exec(`DELETE FROM channels WHERE name = ?`, name)
	return err
}

// deleteTenant deletes the channels of a tenant that is being deleted.
func deleteTenant(a *state.Apply, tenant string) error {
	all, err := readChannels(a.Context(), a.Querier(), resource.Tenant(tenant)+"/")
	for _, c := range all {
		if err := deleteChannel(a, c.Name); err != nil {
			return err
		}
	}
	return err
}

func applySkip(a *state.Apply, c *clusterv1.SkipChannelEvents) (*clusterv1.Empty, error) {
	old, err := readChannel(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return nil, err
	}
	next := max(old.NextEvent, c.NextEvent)
	position := func(seq uint64) events.Values { return events.Values{"nextEvent": strconv.FormatUint(seq, 10)} }
	a.Record(channelSkipped.On(c.Name).Changed(position(old.NextEvent), position(next)))
	touchChannel(a, state.Updated, c.Name)
	_, err = a.Exec(`UPDATE channels SET next_event = ?, open_alerts_sent = 1, revision = ? WHERE name = ?`,
		int64(next), int64(a.Index), c.Name)
	return &clusterv1.Empty{}, err
}

// applyDelivery only moves a channel forward, because a command of a former leader can arrive late.
func applyDelivery(a *state.Apply, c *clusterv1.RecordDelivery) (*clusterv1.Empty, error) {
	old, err := readChannel(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return nil, err
	}
	if old.Revision != c.Revision {
		return nil, errChanged(c.Name)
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

// Package notify owns notification channels, and delivers audit events through them.
//
// A channel is a destination, the rules that select its events, and a position in the audit log. The leader delivers
// each channel's events in order and at least once. A tenant's channel gets only that tenant's events, and reaches only
// the destinations that the settings allow. Secrets are sealed before they enter the raft log, and nothing returns them.
package notify

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/egress"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Channel is a stored channel.
type Channel struct {
	// Name is system/channels/ID or tenants/T/channels/ID.
	Name             string
	Spec             *clusterv1.ChannelSpec
	Created, Updated time.Time
	// Revision changes with the configuration, not with deliveries.
	Revision uint64
	// Delivered is when a message last arrived. Problem and FailingSince are set while delivery fails.
	Delivered, FailingSince time.Time
	Problem                 string
	position

	createRevision uint64
	sealed         []byte
}

// position is how far a channel has delivered.
type position struct {
	// NextEvent is the first event that the channel has neither delivered nor passed over.
	NextEvent      uint64
	checkpointSize uint64
	openAlertsSent bool
}

// ShortName returns the name as csm accepts it: ID, or system/ID.
func (c Channel) ShortName() string {
	if c.tenant() == "" {
		return "system/" + resource.Last(c.Name)
	}
	return resource.Last(c.Name)
}

func (c Channel) tenant() string    { return events.TenantOf(c.Name) }
func (c Channel) kind() sender.Type { return sender.Type(c.Spec.Type) }

// Sealer encrypts secrets. *keyring.Keyring implements it.
type Sealer interface {
	SealFor(ctx context.Context, name, aad string, plaintext keyring.Secret) ([]byte, error)
	Open(ctx context.Context, aad string, blob []byte) (keyring.Secret, error)
}

// Notifier manages channels and delivers through them.
type Notifier struct {
	feature.Env
	Keyring Sealer
	Audit   AuditLog
	// Open is audit.Log.Open. Only a tenant's own channels get its sealed payloads.
	Open func(context.Context, events.Event) (events.Event, error)
	// Owners returns the owners of a resource, which most resources do not have.
	Owners func(ctx context.Context, name string) ([]string, error)
	// AlertOwners returns the owners of a credential or an exception that an alert is about. It may be nil.
	AlertOwners func(ctx context.Context, alertType, name string) ([]string, error)
	// Address is where this controller serves the web interface. Links use it unless the settings have a URL.
	Address string
	// Describe returns the sentence that explains a type of events. It may be nil.
	Describe func(eventType string) string
	// Timeout replaces sender.DefaultTimeout.
	Timeout time.Duration

	// judged is when this controller last judged health, in Unix nanoseconds.
	judged atomic.Int64
}

// Create creates a channel, which delivers events from now on. Without rules, it gets the default rule of its type.
func (n *Notifier) Create(ctx context.Context, name string, spec *clusterv1.ChannelSpec, secrets sender.Secrets,
	actor string) error {
	c := Channel{Name: name, Spec: spec}
	if len(spec.Rules) == 0 {
		spec.Rules = []*clusterv1.ChannelRule{{}}
	}
	if err := n.check(c, secrets); err != nil {
		return err
	}
	settings, err := n.Settings(ctx)
	if err != nil {
		return err
	}
	if c.tenant() != "" && len(settings.AllowedDestinations) == 0 {
		return fault.New(fault.Refused, "no-allowed-destinations", "tenants' channels may not reach any destination yet").
			Do("the system's administrator runs `csm notify settings --allow HOST`, or creates the channel as system/%s",
				resource.Last(name)).Via("updateNotificationSettings", "system")
	}
	set := &clusterv1.SetChannel{Name: name, Spec: spec}
	if set.NextEvent, err = n.NextEvent(ctx); err != nil {
		return err
	}
	if set.Sealed, err = n.seal(ctx, name, secrets); err != nil {
		return err
	}
	return n.propose(ctx, name, set, actor)
}

// Update replaces the spec of the channel old, and those of its secrets that are not empty in given.
func (n *Notifier) Update(ctx context.Context, old Channel, spec *clusterv1.ChannelSpec, given sender.Secrets,
	actor string) error {
	kept, err := n.open(ctx, old)
	if err != nil {
		return err
	}
	secrets, err := mergeSecrets(old.Spec, spec, kept, given)
	switch {
	case err != nil:
		return err
	case len(spec.Rules) == 0:
		return badRule("a channel needs at least one rule").Do("add another rule first, or delete the channel")
	}
	if err := n.check(Channel{Name: old.Name, Spec: spec}, secrets); err != nil {
		return err
	}
	set := &clusterv1.SetChannel{Name: old.Name, Revision: old.Revision, Spec: spec, Sealed: old.sealed}
	if given != (sender.Secrets{}) || secrets != kept {
		if set.Sealed, err = n.seal(ctx, old.Name, secrets); err != nil {
			return err
		}
	}
	return n.propose(ctx, old.Name, set, actor)
}

// Skip gives up the events that a channel has not delivered yet, and those that it has set aside.
func (n *Notifier) Skip(ctx context.Context, name, actor string) error {
	next, err := n.NextEvent(ctx)
	if err != nil {
		return err
	}
	return n.propose(ctx, name, &clusterv1.SkipChannelEvents{Name: name, NextEvent: next}, actor)
}

// Test sends a test message from this controller, ahead of any waiting events. It resolves the incident that this opens
// in PagerDuty.
func (n *Notifier) Test(ctx context.Context, c Channel, actor string) error {
	s, err := n.senderFor(ctx, c)
	if err != nil {
		return err
	}
	defer s.Close()
	m := sender.Message{ID: "test-" + rand.Text(), Time: n.Clock.Now().UTC(), System: n.SystemID, Type: sender.TestType,
		Severity: events.Info.String(), Tenant: c.tenant(), Resource: c.Name, Actor: actor,
		Summary: fmt.Sprintf("test message for channel %s, sent by %s", c.ShortName(), n.Controller)}
	missed, err := s.SendTo(ctx, c.Spec.To, []sender.Message{m})
	if err == nil {
		n.noteRecipients(ctx, c, c.Spec.To, missed)
	}
	if len(missed) > 0 {
		err = fmt.Errorf("%d of %d recipients got it, but not %s: %s", len(c.Spec.To)-len(missed), len(c.Spec.To),
			missed[0].Recipient, missed[0].Problem)
	}
	if err == nil && c.kind() == sender.PagerDuty {
		m.Resolved = true
		err = s.Send(ctx, []sender.Message{m})
	}
	e := channelTested.On(c.Name)
	if err != nil {
		// Not Unavailable, because clients would repeat the test on each controller.
		err = fault.New(fault.Refused, "delivery-failed", "the test message was not delivered: %v", err).
			Do("correct the destination, or the channel with `csm notify update %s`", c.ShortName())
		e = e.Failed(err)
	} else if c.Delivered.IsZero() {
		n.noteFirstDelivery(ctx, c)
	}
	n.Events.Record(ctx, e)
	return err
}

// noteFirstDelivery lets a test message count for the doctor. It moves no position.
func (n *Notifier) noteFirstDelivery(ctx context.Context, c Channel) {
	ctx, cancel := context.WithTimeout(ctx, quorumTimeout) // a test also works without a quorum
	defer cancel()

	delivery := &clusterv1.RecordDelivery{Name: c.Name, Revision: c.Revision, Delivered: true, Problem: c.Problem}
	if err := n.propose(ctx, c.Name, delivery, "system"); err != nil {
		n.Logger.Warn("failed to record that a channel has delivered its test message", "channel", c.Name, "error", err)
	}
}

var channelFailing = health.Define(health.Kind{Type: "channel-failing", Scope: health.Anywhere,
	Severity: health.Error, Check: health.CheckControllers, Doc: "A channel cannot deliver, and its events wait."})

// Conditions reports the channels that cannot deliver.
func (n *Notifier) Conditions(ctx context.Context) (out []health.Condition, err error) {
	all, err := Channels.All(ctx, n.Store)
	if err == nil {
		out, err = n.refusalConditions(ctx, all)
	}
	for _, c := range all {
		if c.Problem == "" {
			continue
		}
		out = append(out, channelFailing.On(c.Name, "the channel %s cannot deliver, and its events wait: %s", c.Name, c.Problem).
			From(c.FailingSince).Run(c.command("test")).Via(health.OpenChannels))
	}
	return out, err
}

// NextEvent returns the position that the next audit event will get.
func (n *Notifier) NextEvent(ctx context.Context) (uint64, error) {
	bounds, err := state.Read(ctx, n.Store, state.ReadEventBounds)
	return bounds.Next, err
}

func (n *Notifier) propose(ctx context.Context, name string, command proto.Message, actor string) error {
	_, err := n.Log.Propose(ctx,
		state.Proposal{Command: command, Actor: actor, Tenant: events.TenantOf(name), Resource: name})
	return err
}

// check validates a channel, and completes its rules.
func (n *Notifier) check(c Channel, secrets sender.Secrets) error {
	if _, err := sender.New(destinationOf(c.Spec), secrets, sender.Options{}); err != nil {
		return err
	}
	if err := checkHeartbeat(c); err != nil {
		return err
	}
	for _, r := range c.Spec.Rules {
		if err := completeRule(r, c); err != nil {
			return err
		}
	}
	return nil
}

func destinationOf(s *clusterv1.ChannelSpec) sender.Destination {
	return sender.Destination{Type: sender.Type(s.Type), URL: s.Url, From: s.From, To: s.To, Username: s.Username,
		Helo: s.Helo, OAuth: sender.OAuth{URL: s.OauthUrl, ClientID: s.OauthClientId, Scope: s.OauthScope},
		CACertificates: s.CaCertificates, ClientCertificate: s.ClientCertificate}
}

func (n *Notifier) senderFor(ctx context.Context, c Channel) (*sender.Sender, error) {
	secrets, err := n.open(ctx, c)
	if err != nil {
		return nil, err
	}
	o := sender.Options{Timeout: n.Timeout, Now: n.Clock.Now}
	if !c.kind().IsSIEM() {
		o.Present = n.present
	}
	if c.tenant() != "" {
		settings, err := n.Settings(ctx)
		if err != nil {
			return nil, err
		}
		if o.Allowed, err = egress.ParseAllowlist(settings.AllowedDestinations); err != nil {
			return nil, err
		}
	}
	return sender.New(destinationOf(c.Spec), secrets, o)
}

// noSecrets is stored for a channel without secrets, which thus delivers even while the keyring is sealed.
var noSecrets = []byte("none")

func (n *Notifier) seal(ctx context.Context, name string, secrets sender.Secrets) ([]byte, error) {
	if secrets == (sender.Secrets{}) || state.OnlyTries(ctx) { // a dry run must not create the tenant's data key
		return noSecrets, nil
	}
	plain, err := json.Marshal(secrets)
	if err != nil {
		return nil, err
	}
	defer clear(plain)
	return n.Keyring.SealFor(ctx, name, name, keyring.NewSecret(plain))
}

func (n *Notifier) open(ctx context.Context, c Channel) (secrets sender.Secrets, err error) {
	if string(c.sealed) == string(noSecrets) {
		return secrets, nil
	}
	plain, err := n.Keyring.Open(ctx, c.Name, c.sealed)
	if err != nil {
		return secrets, err
	}
	defer plain.Zero()
	err = json.Unmarshal(plain.Reveal(), &secrets)
	return secrets, err
}

package notifyapi

import (
	"context"
	"net/http"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/ops/notify"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/stored/storedapi"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func (s *api) channelRoutes(in scope) {
	n, parent := s.notifier, strings.ToLower(in.title)
	c := &storedapi.Collection[notify.Channel, Channel]{API: s.API, Store: n.Store, Kind: notify.Channels, Parent: in.path,
		Singular: "channel", Scope: in.title, Example: "siem", Tag: "notifications", View: s.viewChannel}
	c.Serve("List the notification channels of the "+parent, "Get a notification channel of the "+parent)
	storedapi.Create(c, storedapi.Op{Summary: "Create a notification channel of the " + parent}, s.createChannel)
	storedapi.Update(c, storedapi.Op{Summary: "Change a notification channel of the " + parent}, s.updateChannel)
	storedapi.Delete(c, storedapi.Op{Verb: "delete", Summary: "Delete a notification channel of the " + parent,
		Danger: &rest.Danger{Effects: []string{"the channel delivers no more events, not even those that wait"}}},
		func(ctx context.Context, name string) error {
			return storedapi.Propose(ctx, n.Log, name, &clusterv1.DeleteChannel{Name: name})
		})
	storedapi.Action(c, storedapi.Op{Verb: "test", Summary: "Send a test message through a " + parent + " channel"}, s.testChannel)
	storedapi.Action(c, storedapi.Op{Verb: "resolve", Summary: "Send the end of a lost alert through a " + parent + " channel"},
		s.resolveAlert)
	storedapi.Action(c, storedapi.Op{Verb: "replay", Summary: "Send events again through a " + parent + " channel, as a job",
		Status: http.StatusAccepted}, s.replayChannel)
	storedapi.Action(c, storedapi.Op{Verb: "skip", Summary: "Give up the events that a " + parent + " channel has not delivered",
		Danger: &rest.Danger{Effects: []string{"the channel gives up the events that wait or are set aside; the audit log keeps them",
			"a channel for people announces the open alerts again"}}},
		func(ctx context.Context, channel notify.Channel, _ *storedapi.Write) (*rest.One[Channel], error) {
			if err := n.Skip(ctx, channel.Name, rest.Actor(ctx)); err != nil {
				return nil, err
			}
			return c.Answer(ctx, channel.Name)
		})
}

func (s *api) createChannel(ctx context.Context, name string, b NewChannel) error {
	if tenant := events.TenantOf(name); tenant != "" {
		if err := s.Exists(ctx, tenant, nil); err != nil {
			return err
		}
	}
	if err := s.checkRules(ctx, notify.Channel{Name: name}, b.Rules); err != nil {
		return err
	}
	spec := &clusterv1.ChannelSpec{Type: b.Type}
	secrets := b.applyTo(spec)
	return s.notifier.Create(ctx, name, spec, secrets, rest.Actor(ctx))
}

func (s *api) updateChannel(ctx context.Context, old notify.Channel, b ChannelChange) error {
	if err := s.checkRules(ctx, old, b.Rules); err != nil {
		return err
	}
	spec := proto.CloneOf(old.Spec)
	secrets := b.applyTo(spec)
	return s.notifier.Update(ctx, old, spec, secrets, rest.Actor(ctx))
}

// ChannelTest is the result of a test that succeeded.
type ChannelTest struct {
	Channel    string `json:"channel" example:"system/channels/siem"`
	Controller string `json:"controller" example:"csm1" doc:"the controller that sent the message"`
}

func (s *api) testChannel(ctx context.Context, c notify.Channel, in *storedapi.Write) (_ *rest.Body[ChannelTest], err error) {
	if !in.ValidateOnly {
		err = s.notifier.Test(ctx, c, rest.Actor(ctx))
	}
	return &rest.Body[ChannelTest]{Body: ChannelTest{Channel: c.Name, Controller: s.Name}}, err
}

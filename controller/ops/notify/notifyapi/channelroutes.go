package notifyapi

import (
	"context"
	"net/http"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/ops/notify"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ChannelPath is the path parameter of one channel.
type ChannelPath struct {
	Channel string `path:"channel" maxLength:"63" example:"siem"`
}

type channelVerb struct {
	ChannelPath
	rest.Created
}

func (s *api) channelRoutes() {
	s.Kind("channels", func(ctx context.Context, name string) (any, error) {
		c, err := s.notifier.Get(ctx, name)
		return channelOf(c), err
	})
	for _, in := range scopes {
		const post, one = http.MethodPost, "/channels/{channel}"
		create := in.operation("create%sChannel", post, "/channels", "Create a notification channel of the %s")
		remove := in.operation("delete%sChannel", post, one+":delete", "Delete a notification channel of the %s")
		skip := in.operation("skip%sChannel", post, one+":skip", "Give up the events that a %s channel has not delivered")
		create.DefaultStatus, remove.DefaultStatus = http.StatusCreated, http.StatusNoContent

		rest.Handle(s.API, s.list(in, "list%sChannels", "/channels", "List the notification channels of the %s"),
			"channel:list", s.listChannels)
		rest.Handle(s.API, in.operation("get%sChannel", http.MethodGet, one, "Get a notification channel of the %s"),
			"channel:get", s.getChannel)
		rest.Handle(s.API, in.operation("update%sChannel", post, one+":update", "Change a notification channel of the %s"),
			"channel:update", s.updateChannel)
		rest.Handle(s.API, in.operation("test%sChannel", post, one+":test", "Send a test message through a %s channel"),
			"channel:test", s.testChannel)
		rest.Handle(s.API, create, "channel:create", s.createChannel)
		rest.Handle(s.API, remove, "channel:delete", s.deleteChannel)
		rest.Handle(s.API, skip, "channel:skip", s.skipChannel)
		s.Dangerous(rest.Danger{Effects: []string{"the channel delivers no more events, not even those that wait"}},
			remove.OperationID)
		s.Dangerous(rest.Danger{Effects: []string{"the channel never delivers the events that wait; the audit log " +
			"keeps them"}},
			skip.OperationID)
	}
}

// answer returns the channel, unless the change before it failed with err.
func (s *api) answer(ctx context.Context, name string, err error) (*rest.One[Channel], error) {
	if err != nil {
		return nil, err
	}
	c, err := s.notifier.Get(ctx, name)
	return &rest.One[Channel]{ETag: rest.Etag(c.Revision), Body: channelOf(c)}, err
}

func (s *api) listChannels(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[Channel], error) {
	if err := rest.PlainList(in.List, "channels"); err != nil {
		return nil, err
	}
	all, err := s.notifier.List(ctx, listPrefix(ctx))
	return rest.Listed(ctx, s.API, in.List, all, err, channelOf, func(c notify.Channel) string { return c.Name })
}

func (s *api) getChannel(ctx context.Context, _ *struct {
	ChannelPath
	rest.Read
}) (*rest.One[Channel], error) {
	return s.answer(ctx, rest.Target(ctx), nil)
}

func (s *api) createChannel(ctx context.Context, in *struct {
	rest.Created
	Body NewChannel
}) (*rest.One[Channel], error) {
	if err := resource.CheckID("channel", in.Body.ID); err != nil {
		return nil, err
	}
	name, spec := rest.Target(ctx)+"/"+in.Body.ID, &clusterv1.ChannelSpec{Type: in.Body.Type}
	secrets := in.Body.applyTo(spec)
	if tenant := resource.Segment(name, "tenants"); tenant != "" {
		if err := resource.CheckID("tenant", tenant); err != nil {
			return nil, err
		}
		if err := s.Exists(ctx, tenant, nil); err != nil {
			return nil, err
		}
	}
	if err := s.checkRules(ctx, name, in.Body.Rules); err != nil {
		return nil, err
	}
	return s.answer(ctx, name, s.notifier.Create(ctx, name, spec, secrets, rest.Actor(ctx)))
}

// checkRules refuses a mistyped type of events, and a mistyped tenant in the rules of a system channel.
func (s *api) checkRules(ctx context.Context, channel string, rules *[]ChannelRule) error {
	if rules == nil {
		return nil
	}
	for _, r := range *rules {
		for _, word := range r.Types {
			if err := notify.CheckEventType(word, s.EventTypes()); err != nil {
				return err
			}
		}
		if events.TenantOf(channel) != "" {
			continue
		}
		for _, tenant := range r.Tenants {
			if err := s.Exists(ctx, tenant, nil); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *api) updateChannel(ctx context.Context, in *struct {
	ChannelPath
	rest.Created
	Body ChannelChange
}) (*rest.One[Channel], error) {
	old, err := s.notifier.Get(ctx, rest.Target(ctx))
	if err != nil {
		return nil, err
	}
	if err := s.checkRules(ctx, old.Name, in.Body.Rules); err != nil {
		return nil, err
	}
	spec := proto.CloneOf(old.Spec)
	secrets := in.Body.applyTo(spec)
	return s.answer(ctx, old.Name, s.notifier.Update(ctx, old, spec, secrets, rest.Actor(ctx)))
}

func (s *api) deleteChannel(ctx context.Context, _ *channelVerb) (*struct{}, error) {
	return nil, s.notifier.Delete(ctx, rest.Target(ctx), rest.Actor(ctx))
}

func (s *api) skipChannel(ctx context.Context, _ *channelVerb) (*rest.One[Channel], error) {
	return s.answer(ctx, rest.Target(ctx), s.notifier.Skip(ctx, rest.Target(ctx), rest.Actor(ctx)))
}

// ChannelTest is the result of a test that succeeded.
type ChannelTest struct {
	Channel    string `json:"channel" example:"system/channels/siem"`
	Controller string `json:"controller" example:"csm1" doc:"the controller that sent the message"`
}

func (s *api) testChannel(ctx context.Context, in *channelVerb) (*rest.Body[ChannelTest], error) {
	c, err := s.notifier.Get(ctx, rest.Target(ctx))
	if err == nil && !in.ValidateOnly {
		err = s.notifier.Test(ctx, c, rest.Actor(ctx))
	}
	return &rest.Body[ChannelTest]{Body: ChannelTest{Channel: c.Name, Controller: s.Name}}, err
}

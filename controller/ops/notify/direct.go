package notify

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// CheckTakesReports returns an error unless a channel exists and may carry a tenant's reports.
func (n *Notifier) CheckTakesReports(ctx context.Context, channel, tenant string) error {
	c, err := Channels.Get(ctx, n.Store, channel)
	switch {
	case err != nil:
		return err
	case c.tenant() != "" && c.tenant() != tenant:
		return fault.New(fault.Invalid, "bad-channel", "%s belongs to another tenant", channel).
			Do("use a channel of tenant %s, or of the system", tenant)
	case c.kind() == sender.Heartbeat:
		return fault.New(fault.Invalid, "bad-channel", "the channel %s sends only heartbeats", c.ShortName()).
			Do("use a channel of type email, webhook, slack or teams")
	case c.kind() == sender.PagerDuty:
		return fault.New(fault.Invalid, "bad-channel", "a report would open an incident in the PagerDuty channel %s", c.ShortName()).
			Do("use a channel of type email, webhook or slack")
	}
	return nil
}

// Send sends one message from this controller, whatever the channel's rules select. It does not retry.
func (n *Notifier) Send(ctx context.Context, channel string, m sender.Message) error {
	c, err := Channels.Get(ctx, n.Store, channel)
	if err != nil {
		return err
	}
	s, err := n.senderFor(ctx, c)
	if err != nil {
		return err
	}
	defer s.Close()
	if c.kind() != sender.Email && c.kind() != sender.Webhook {
		m.Attachment = nil
	}
	missed, err := s.SendTo(ctx, c.Spec.To, []sender.Message{m})
	if err == nil {
		n.noteRecipients(ctx, c, c.Spec.To, missed)
	}
	return err
}

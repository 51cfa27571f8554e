package notify

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
)

const (
	// suspectAfter is the number of failures in a row after which a server error may be the fault of a message.
	suspectAfter = 5
	// At most maxDeferred mails wait for single recipients, each for deferFor.
	maxDeferred, deferFor = 100, time.Hour
)

// courier gets messages to the destination of one channel, and sets aside those that it refuses.
type courier struct {
	*Notifier
	channel Channel
	sender  *sender.Sender

	// done and limit outlive a failed send, so that the next one continues where it stopped. done holds the IDs of the
	// messages that are delivered or set aside. limit is the size of the next batch.
	done     map[string]bool
	limit    int
	failures int
	// onDelivery is called with each batch that has arrived.
	onDelivery func([]sender.Message)
	deferred   []deferredMail
}

// deferredMail waits for a recipient that the server asked to try later.
type deferredMail struct {
	recipient  string
	messages   []sender.Message
	since, due time.Time
}

func newCourier(n *Notifier, c Channel, onDelivery func([]sender.Message)) *courier {
	return &courier{Notifier: n, channel: c, done: map[string]bool{}, limit: c.kind().BatchSize(), onDelivery: onDelivery}
}

func (c *courier) close() {
	if c.sender != nil {
		c.sender.Close()
	}
}

// send returns nil once each message is delivered or set aside. It halves a refused batch to find the message at fault.
func (c *courier) send(ctx context.Context, messages []sender.Message) error {
	if len(messages) == 0 {
		return nil
	}
	left := slices.DeleteFunc(slices.Clone(messages), func(m sender.Message) bool { return c.done[m.ID] })
	for len(left) > 0 {
		batch := left[:min(len(left), c.limit)]
		err := c.post(ctx, batch)
		if c.blamesContent(err) && len(batch) > 1 {
			c.limit = len(batch) / 2
			continue
		}
		if c.blamesContent(err) {
			err = c.confirmRefusal(ctx, batch[0], err)
		}
		if err != nil {
			c.failures++
			return err
		}
		for _, m := range batch {
			c.done[m.ID] = true
		}
		left, c.limit = left[len(batch):], min(2*c.limit, c.channel.kind().BatchSize())
	}
	clear(c.done)
	c.failures, c.limit = 0, c.channel.kind().BatchSize()
	return nil
}

func (c *courier) blamesContent(err error) bool {
	cause := sender.CauseOf(err)
	return cause == sender.Rejected || cause == sender.ServerError && c.failures >= suspectAfter
}

// confirmRefusal sets a message aside only if the destination accepts a test message and then refuses it again. A wrong
// key or an expired client certificate often gets the same status as a bad message, and must not empty the backlog.
func (c *courier) confirmRefusal(ctx context.Context, m sender.Message, refusal error) error {
	probe := sender.Message{ID: "refused-" + m.ID, Time: m.Time, System: c.SystemID, Type: sender.TestType, Severity: m.Severity,
		Tenant: c.channel.tenant(), Resource: c.channel.Name, Remedy: c.channel.command("get"),
		Summary: fmt.Sprintf("the destination of channel %s refused a message", c.channel.ShortName())}
	if !c.done[probe.ID] && c.sender.Send(ctx, []sender.Message{probe}) != nil {
		return refusal
	}
	c.done[probe.ID] = true
	if refusal = c.post(ctx, []sender.Message{m}); !c.blamesContent(refusal) {
		return refusal
	}
	return c.setAside(ctx, c.channel, m, refusal)
}

func (c *courier) post(ctx context.Context, batch []sender.Message) (err error) {
	if c.sender == nil {
		if c.sender, err = c.senderFor(ctx, c.channel); err != nil {
			return err
		}
	}
	missed, err := c.sender.SendTo(ctx, c.channel.Spec.To, batch)
	if err != nil {
		return err
	}
	c.onDelivery(batch)
	c.noteRecipients(ctx, c.channel, c.channel.Spec.To, missed)
	for _, m := range missed {
		if now := c.Clock.Now(); m.Temporary && len(c.deferred) < maxDeferred {
			c.deferred = append(c.deferred, deferredMail{m.Recipient, batch, now, now.Add(lastRetry)})
		}
	}
	return nil
}

// retryDeferred tries one deferred mail, so that a slow server delays new messages by one timeout at most.
func (c *courier) retryDeferred(ctx context.Context) {
	if len(c.deferred) == 0 || c.Clock.Now().Before(c.deferred[0].due) {
		return
	}
	mail := c.deferred[0]
	c.deferred = c.deferred[1:]
	to := []string{mail.recipient}
	if _, err := c.sender.SendTo(ctx, to, mail.messages); err == nil {
		c.noteRecipients(ctx, c.channel, to, nil)
	} else if age := c.Clock.Since(mail.since); age < deferFor {
		mail.due = c.Clock.Now().Add(min(age, 5*lastRetry))
		c.deferred = append(c.deferred, mail)
	}
}

package notify

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

var deliveryMigration = state.Migration{Number: 9540, SQL: `
CREATE TABLE channel_refusals (
	channel TEXT NOT NULL,
	subject TEXT NOT NULL,
	recipient INTEGER NOT NULL,
	problem TEXT NOT NULL,
	create_ms INTEGER NOT NULL,
	PRIMARY KEY (channel, recipient, subject)
) STRICT;`}

// maxSetAside bounds the list of a channel. At the bound the channel waits, so that the list misses no message.
const maxSetAside = 10_000

var channelSetAside = events.Type{Name: "channel.set-aside", Severity: events.Low,
	Doc: "A destination refused one message, and the channel continued."}

// Refusal is a message or a recipient that a channel's destination refused.
type Refusal struct {
	// Subject is a recipient, the position of an event, or the type of a message that is no event.
	Subject, Problem string
	Since            time.Time
}

// Refusals summarises what a channel has set aside.
type Refusals struct {
	// Messages counts the messages that were neither replayed nor skipped. Oldest is the first of them.
	Messages int
	Oldest   Refusal
	// Recipients did not get their last mail.
	Recipients []Refusal
}

// Refusals returns what a channel has set aside.
func (n *Notifier) Refusals(ctx context.Context, c Channel) (r Refusals, err error) {
	if err = n.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		// With min, SQLite takes the other columns from the same row.
		return q.QueryRowContext(ctx, `SELECT count(*), coalesce(min(create_ms), 0), coalesce(subject, ''), coalesce(problem, '')
			FROM channel_refusals WHERE channel = ? AND recipient = 0`, c.Name).
			Scan(&r.Messages, state.Millis(&r.Oldest.Since), &r.Oldest.Subject, &r.Oldest.Problem)
	}); err != nil {
		return r, err
	}
	r.Recipients, err = n.listRefusals(ctx, c, true)
	r.Recipients = slices.DeleteFunc(r.Recipients, func(r Refusal) bool { return !slices.Contains(c.Spec.To, r.Subject) })
	return r, err
}

func (n *Notifier) listRefusals(ctx context.Context, c Channel, recipients bool) ([]Refusal, error) {
	return state.Select(ctx, n.Store, func(row state.Scanner) (r Refusal, err error) {
		err = row.Scan(&r.Subject, &r.Problem, state.Millis(&r.Since))
		return r, err
	}, `SELECT subject, problem, create_ms FROM channel_refusals WHERE channel = ? AND recipient = ?
		ORDER BY length(subject), subject`, c.Name, state.Flag(recipients))
}

var (
	channelMessageRefused = health.Define(health.Kind{Type: "channel-message-refused", Scope: health.Anywhere,
		Severity: health.Warning, Check: health.CheckControllers,
		Doc: "A channel has set aside messages that its destination refused."})
	channelRecipientRefused = health.Define(health.Kind{Type: "channel-recipient-refused", Scope: health.Anywhere,
		Severity: health.Warning, Check: health.CheckControllers,
		Doc: "A mail server refuses a recipient of a channel."})
)

// refusalConditions reports the channels that have set something aside.
func (n *Notifier) refusalConditions(ctx context.Context, all []Channel) (out []health.Condition, err error) {
	for _, c := range all {
		r, err := n.Refusals(ctx, c)
		if err != nil {
			return nil, err
		}
		if r.Messages > 0 {
			remedy, command := "give them up with {}", c.command("skip")+" --reason TEXT"
			if c.canReplay() {
				remedy, command = "correct the destination and run {}, or give them up with `"+command+"`", c.command("replay")
			}
			out = append(out, channelMessageRefused.On(c.Name, "the channel %s has set aside refused messages (%d): %s",
				c.ShortName(), r.Messages, r.Oldest.Problem).From(r.Oldest.Since).Fix(remedy, command).Via(health.OpenChannels))
		}
		if len(r.Recipients) > 0 {
			var names []string
			for _, recipient := range r.Recipients {
				names = append(names, recipient.Subject)
			}
			out = append(out, channelRecipientRefused.On(c.Name, "the channel %s cannot mail %s: %s",
				c.ShortName(), strings.Join(names, ", "), r.Recipients[0].Problem).From(r.Recipients[0].Since).
				Fix("set the recipients with {}, or repair the mailbox and run `"+c.command("test")+"`",
					c.command("update")+" --to ADDRESSES").Via(health.OpenChannels))
		}
	}
	return out, nil
}

// command returns a command of `csm notify` for the channel.
func (c Channel) command(verb string) string {
	if c.tenant() != "" {
		return fmt.Sprintf("csm notify %s %s -T %s", verb, c.ShortName(), c.tenant())
	}
	return fmt.Sprintf("csm notify %s %s", verb, c.ShortName())
}

func subjectOf(m sender.Message) string {
	if m.Sequence == nil {
		return m.Type
	}
	return strconv.FormatUint(*m.Sequence, 10)
}

// setAside lists a message as refused.
func (n *Notifier) setAside(ctx context.Context, c Channel, m sender.Message, refusal error) error {
	switch r, err := n.Refusals(ctx, c); {
	case err != nil:
		return err
	case r.Messages >= maxSetAside:
		return fmt.Errorf("%d messages are set aside already; replay or skip them: %w", r.Messages, refusal)
	}
	// A refused report of a refusal, or a refused checkpoint, would cause the next one for ever.
	if m.Type != channelSetAside.Name && m.Checkpoint == "" {
		e := channelSetAside.On(c.Name).With("event", subjectOf(m)).With("problem", refusal.Error())
		if err := n.Events.RecordNow(ctx, e); err != nil {
			return err
		}
	}
	return n.recordRefusals(ctx, &clusterv1.RecordRefusals{Name: c.Name,
		Refused: []*clusterv1.ChannelRefusal{{Subject: subjectOf(m), Problem: refusal.Error()}}})
}

// noteRecipients updates the list after a mail to the recipients tried. It only logs a failure, because the mail is sent.
func (n *Notifier) noteRecipients(ctx context.Context, c Channel, tried []string, missed []sender.Missed) {
	if len(tried) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, quorumTimeout) // a mail can be sent without a quorum
	defer cancel()
	listed, err := n.listRefusals(ctx, c, true)
	change := &clusterv1.RecordRefusals{Name: c.Name}
	for _, r := range listed {
		again := slices.ContainsFunc(missed, func(m sender.Missed) bool { return m.Recipient == r.Subject })
		if !again && slices.Contains(tried, r.Subject) || !slices.Contains(c.Spec.To, r.Subject) {
			change.Cleared = append(change.Cleared, r.Subject)
		}
	}
	for _, m := range missed {
		if !slices.ContainsFunc(listed, func(r Refusal) bool { return r.Subject == m.Recipient }) {
			n.Logger.Warn("the mail server refused a recipient", "channel", c.Name, "recipient", m.Recipient, "error", m.Problem)
			change.Refused = append(change.Refused, &clusterv1.ChannelRefusal{Subject: m.Recipient, Recipient: true, Problem: m.Problem})
		}
	}
	if err == nil {
		err = n.recordRefusals(ctx, change)
	}
	if err != nil {
		n.Logger.Warn("failed to store a channel's refused recipients", "channel", c.Name, "error", err)
	}
}

func (n *Notifier) recordRefusals(ctx context.Context, c *clusterv1.RecordRefusals) error {
	if len(c.Refused)+len(c.Cleared) == 0 {
		return nil
	}
	return n.propose(ctx, c.Name, c, "system")
}

func applyRefusals(a *state.Apply, c *clusterv1.RecordRefusals) (*clusterv1.Empty, error) {
	if err := Channels.Require(a, c.Name); err != nil {
		return nil, err
	}
	a.Touch(state.Updated, c.Name)
	for _, subject := range c.Cleared {
		if _, err := a.Exec(`DELETE FROM channel_refusals WHERE channel = ? AND recipient IN (0, 1) AND subject = ?`,
			c.Name, subject); err != nil {
			return nil, err
		}
	}
	for _, r := range c.Refused {
		if _, err := a.Exec(`INSERT INTO channel_refusals VALUES (?, ?, ?, ?, ?) ON CONFLICT DO UPDATE SET problem = excluded.problem`,
			c.Name, r.Subject, state.Flag(r.Recipient), r.Problem, a.Now.UnixMilli()); err != nil {
			return nil, err
		}
	}
	return &clusterv1.Empty{}, nil
}

// Package sender delivers messages to one destination: a mail server, a webhook, a chat, PagerDuty, a monitor or a SIEM.
//
// It keeps no messages and never waits to retry. A message counts as delivered only when the destination confirmed it. Text from
// users stays text in every format, and no error contains a secret.
package sender

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/egress"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// DefaultTimeout limits one delivery, from the DNS lookup to the confirmation.
const DefaultTimeout = 15 * time.Second

// maxProblem limits the text of an error, in bytes. Part of it comes from the destination.
const maxProblem = 400

// Options are the settings that do not belong to one destination.
type Options struct {
	// Allowed restricts the addresses that the sender connects to. Nil allows all.
	Allowed *egress.Allowlist
	// Present rewrites messages just before they are sent. It may be nil.
	Present func(context.Context, []Message) []Message
	// Timeout replaces DefaultTimeout.
	Timeout time.Duration
	// Now is the time for signatures and mail headers. The default is time.Now.
	Now func() time.Time
}

// Sender delivers messages to one destination. It is not safe for concurrent use. Close releases its connections.
type Sender struct {
	dest    Destination
	secrets Secrets
	options Options
	url     *url.URL
	transport
	// tokens is nil without OAuth.
	tokens *tokenSource
}

// New checks the destination and its secrets, and returns a sender. It does not connect.
func New(d Destination, secrets Secrets, o Options) (*Sender, error) {
	u, err := d.check(secrets)
	if err != nil {
		return nil, err
	}
	if o.Timeout == 0 {
		o.Timeout = DefaultTimeout
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	t, err := newTransport(u.Hostname(), d, secrets, o.Allowed)
	if err != nil {
		return nil, err
	}
	s := &Sender{dest: d, secrets: secrets, options: o, url: u, transport: t}
	if d.OAuth.URL != "" {
		if s.tokens, err = newTokenSource(d, secrets.Secret, o); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// Send delivers messages in order: at least one, and at most Type.BatchSize. After an error, some of them may have
// arrived. A mail is delivered if one recipient gets it.
func (s *Sender) Send(ctx context.Context, messages []Message) error {
	_, err := s.SendTo(ctx, s.dest.To, messages)
	return err
}

// SendTo is Send for the given recipients of a mail. It returns those that the server did not accept.
func (s *Sender) SendTo(ctx context.Context, to []string, messages []Message) ([]Missed, error) {
	missed, err := s.attempt(ctx, to, messages)
	// Chats limit the length of a post, each in its own way. A person is better served by a part than by nothing.
	isChat := s.dest.Type == Slack || s.dest.Type == Teams
	if isChat && len(messages) == 1 && CauseOf(err) == Rejected {
		return s.attempt(ctx, to, []Message{messages[0].abridged()})
	}
	return missed, err
}

func (s *Sender) attempt(ctx context.Context, to []string, messages []Message) (missed []Missed, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.options.Timeout)
	defer cancel()
	if s.options.Present != nil {
		messages = s.options.Present(ctx, messages)
	}
	switch s.dest.Type {
	case Email:
		missed, err = s.sendMail(ctx, to, messages)
	case Teams:
		err = s.sendTeams(ctx, messages)
	case Splunk:
		err = s.sendSplunk(ctx, messages)
	case Heartbeat:
		err = s.sendHeartbeat(ctx, messages[0])
	case Webhook:
		err = s.sendWebhook(ctx, messages[0])
	case Slack:
		err = s.postJSON(ctx, slackPayload(messages), nil)
	case PagerDuty:
		err = s.sendPagerDuty(ctx, messages[0])
	case Syslog, CEF:
		err = s.sendSyslog(ctx, messages)
	case OCSF:
		err = s.sendOCSF(ctx, messages)
	}
	if err == nil {
		return missed, nil
	}
	return nil, s.explain(ctx, advisePin(err))
}

// Cause says what a failure tells about another attempt.
type Cause int

const (
	// Unavailable has nothing to do with the messages.
	Unavailable Cause = iota
	// Rejected is an answer that the messages may have caused. Many services also give it for a wrong key.
	Rejected
	// ServerError usually passes, but a message can cause it each time.
	ServerError
	// Gone means that the destination asks for no more messages.
	Gone
)

// CauseOf returns the cause of an *Error, and Unavailable for anything else.
func CauseOf(err error) Cause {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Cause
	}
	return Unavailable
}

// Error is a failed delivery.
type Error struct {
	// Problem is one line without secrets.
	Problem string
	Cause   Cause
	// RetryAfter is the pause that the destination asked for, or zero.
	RetryAfter time.Duration
}

func (e *Error) Error() string { return e.Problem }

// explain turns any failure into an *Error.
func (s *Sender) explain(ctx context.Context, err error) *Error {
	out := &Error{}
	var (
		known   *Error
		request *url.Error
		network net.Error
	)
	if errors.As(err, &request) { // its text has the whole URL, which may be the secret
		err = request.Err
	}
	if errors.As(err, &known) {
		out.Cause, out.RetryAfter = known.Cause, known.RetryAfter
	}
	problem := err.Error()
	if known == nil && (errors.Is(ctx.Err(), context.DeadlineExceeded) || errors.As(err, &network) && network.Timeout()) {
		problem = fmt.Sprintf("no answer within %s", s.options.Timeout)
	}
	out.Problem = clip.Ellipsis(oneLine(s.url.Host+": "+s.redact(problem)), maxProblem)
	return out
}

// redact removes the secrets from text that the destination sent back.
func (s *Sender) redact(text string) string {
	withoutScheme := func(token string) string { return token[strings.LastIndexByte(token, ' ')+1:] }
	secrets := []string{s.secrets.Secret, url.QueryEscape(s.secrets.Secret), withoutScheme(s.secrets.Token)}
	switch {
	case s.dest.Type.HasSecretURL():
		secrets = append(secrets, strings.TrimPrefix(s.url.Path, "/"), s.url.RawQuery, s.url.Query().Get("sig"))
	case s.dest.Type.IsSIEM():
		secrets = append(secrets, withoutScheme(s.secrets.Secret))
	case s.tokens != nil:
		secrets = append(secrets, s.tokens.token)
	}
	for _, secret := range secrets {
		if secret != "" {
			text = strings.ReplaceAll(text, secret, "[redacted]")
		}
	}
	return text
}

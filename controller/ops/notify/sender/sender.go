// Package sender delivers messages to one destination: a mail server, a webhook, Slack, PagerDuty or a SIEM.
//
// It keeps no state and never retries. A message counts as delivered only when the destination confirmed it. Text from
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
	"github.com/cassandra-security-manager/csm/internal/clip"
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

// Sender delivers messages to one destination. Close releases its connections.
type Sender struct {
	dest    Destination
	secrets Secrets
	options Options
	url     *url.URL
	transport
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
	return &Sender{dest: d, secrets: secrets, options: o, url: u, transport: t}, nil
}

// Send delivers messages in order: at least one, and at most Type.BatchSize. After an error, some of them may have
// arrived.
func (s *Sender) Send(ctx context.Context, messages []Message) error {
	ctx, cancel := context.WithTimeout(ctx, s.options.Timeout)
	defer cancel()
	if s.options.Present != nil {
		messages = s.options.Present(ctx, messages)
	}
	var err error
	switch s.dest.Type {
	case Email:
		err = s.sendMail(ctx, messages)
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
		return nil
	}
	return s.explain(ctx, err)
}

// Error is a failed delivery.
type Error struct {
	// Problem is one line without secrets.
	Problem string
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
	if errors.As(err, &request) { // its text has the whole URL, which is Slack's secret
		err = request.Err
	}
	if errors.As(err, &known) {
		out.RetryAfter = known.RetryAfter
	}
	problem := err.Error()
	if errors.Is(ctx.Err(), context.DeadlineExceeded) || errors.As(err, &network) && network.Timeout() {
		problem = fmt.Sprintf("no answer within %s", s.options.Timeout)
	}
	out.Problem = clip.Ellipsis(oneLine(s.url.Host+": "+s.redact(problem)), maxProblem)
	return out
}

// redact removes the secret from text that the destination sent back.
func (s *Sender) redact(text string) string {
	secret := s.secrets.Secret
	switch s.dest.Type {
	case Slack:
		secret = strings.TrimPrefix(s.url.Path, "/")
	case OCSF:
		secret = secret[strings.LastIndexByte(secret, ' ')+1:]
	}
	if secret == "" {
		return text
	}
	return strings.ReplaceAll(text, secret, "[redacted]")
}

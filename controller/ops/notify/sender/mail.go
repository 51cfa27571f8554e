package sender

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/textproto"
	"slices"
	"strings"

	"github.com/wneessen/go-mail"

	"github.com/cassandra-security-manager/csm/internal/clip"
	"github.com/cassandra-security-manager/csm/shared/cli"
)

// sendMail sends all messages in one plain-text mail, so that the end of an outage does not flood a mailbox.
func (s *Sender) sendMail(ctx context.Context, messages []Message) error {
	m, err := s.composeMail(messages)
	if err != nil {
		return err
	}
	client, err := mail.NewClient(s.url.Hostname(), s.mailOptions(ctx)...)
	if err != nil {
		return err
	}
	session, err := client.DialToSMTPClientWithContext(ctx)
	var reply *textproto.Error
	switch {
	case errors.As(err, &reply) && reply.Code == 535:
		return fmt.Errorf("the server refused the user name or password: %w", reply)
	case err != nil:
		return err
	}
	if err := client.SendWithSMTPClient(session, m); err != nil {
		return err
	}
	_ = client.CloseWithSMTPClient(session) // the server has accepted the mail
	return nil
}

func (s *Sender) mailOptions(ctx context.Context) []mail.Option {
	options := []mail.Option{
		mail.WithTimeout(s.options.Timeout), mail.WithTLSConfig(s.tls), mail.WithoutNoop(), mail.WithoutRset(),
		// The library's own context ends after the greeting, but the connection must last until ctx ends.
		mail.WithDialContextFunc(func(context.Context, string, string) (net.Conn, error) {
			if s.url.Scheme == "smtps" {
				return s.dialTLS(ctx)
			}
			return s.dial(ctx)
		}),
	}
	if s.url.Scheme == "smtp" {
		options = append(options, mail.WithTLSPolicy(mail.TLSMandatory))
	} else {
		options = append(options, mail.WithTLSPolicy(mail.NoTLS))
	}
	if s.dest.Username != "" {
		options = append(options, mail.WithUsername(s.dest.Username), mail.WithPassword(s.secrets.Secret),
			mail.WithOpportunisticSMTPAuth(mail.SMTPAuthPlain, mail.SMTPAuthLogin))
	}
	return options
}

func (s *Sender) composeMail(messages []Message) (*mail.Msg, error) {
	m := mail.NewMsg()
	if err := errors.Join(m.From(s.dest.From), m.To(s.dest.To...)); err != nil {
		return nil, err
	}
	m.Subject(mailSubject(messages))
	m.SetDateWithValue(s.options.Now())
	m.SetUserAgent("csm/" + cli.Version)
	m.SetGenHeader("Auto-Submitted", "auto-generated") // RFC 3834: no out-of-office replies
	var body strings.Builder
	for _, message := range messages {
		body.WriteString(message.text() + "\n")
		if a := message.Attachment; a != nil {
			m.AttachReadSeeker(a.Name, bytes.NewReader(a.Content), mail.WithFileContentType(mail.ContentType(a.MediaType)))
		}
	}
	fmt.Fprintf(&body, "-- \nCSM system %s\n", messages[0].System)
	m.SetBodyString(mail.TypeTextPlain, body.String())
	return m, nil
}

// mailSubject names the most severe message.
func mailSubject(messages []Message) string {
	worst := slices.MaxFunc(messages, func(a, b Message) int { return a.codes().cef - b.codes().cef })
	// A mail program would decode "=?" as the start of an encoded word (RFC 2047), which can hide line ends.
	subject := "[CSM] " + clip.Ellipsis(strings.ReplaceAll(worst.title(), "=?", "= ?"), 160)
	if len(messages) > 1 {
		subject += fmt.Sprintf(" (and %d more)", len(messages)-1)
	}
	return subject
}

package sender

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	netmail "net/mail"
	"net/netip"
	"net/textproto"
	"os"
	"strings"
	"time"

	"github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"
)

// Missed is a recipient that the server did not accept, while others got the mail.
type Missed struct {
	Recipient, Problem string
	// Temporary is set for a reply such as "mailbox full" or "greylisted".
	Temporary bool
}

// sendMail runs the transaction itself, because the library gives up a mail when one recipient is refused.
func (s *Sender) sendMail(ctx context.Context, to []string, messages []Message) (missed []Missed, err error) {
	m, err := s.composeMail(messages)
	if err != nil {
		return nil, err
	}
	session, err := s.openSMTP(ctx)
	if err != nil {
		return nil, err
	}
	if err := session.Mail(envelopeAddress(s.dest.From)); err != nil {
		return nil, fmt.Errorf("the server refused the sender: %w", err)
	}
	for _, recipient := range to {
		err = session.Rcpt(envelopeAddress(recipient))
		if code := replyCode(err); code != 0 {
			missed = append(missed, Missed{Recipient: recipient, Problem: s.explain(ctx, err).Problem, Temporary: code < 500})
		} else if err != nil {
			return nil, err
		}
	}
	if len(missed) == len(to) {
		return nil, fmt.Errorf("the server accepted no recipient: %w", err)
	}
	data, err := session.Data()
	if err != nil {
		return nil, err
	}
	if _, err := m.WriteTo(data); err != nil {
		return nil, err
	}
	if err := data.Close(); replyCode(err) >= 500 {
		return nil, &Error{Problem: err.Error(), Cause: Rejected}
	} else if err != nil {
		return nil, err
	}
	_ = session.Quit() // the server has accepted the mail
	return missed, nil
}

// replyCode returns the code of a negative reply, or 0.
func replyCode(err error) int {
	if reply, ok := errors.AsType[*textproto.Error](err); ok {
		return reply.Code
	}
	return 0
}

func envelopeAddress(checked string) string {
	a, _ := netmail.ParseAddress(checked)
	return (&netmail.Address{Address: a.Address}).String()
}

// openSMTP connects and logs in. The connection is closed when ctx ends.
func (s *Sender) openSMTP(ctx context.Context) (*smtp.Client, error) {
	options, err := s.loginOptions(ctx)
	if err != nil {
		return nil, err
	}
	var conn net.Conn
	if s.url.Scheme == "smtps" {
		conn, err = s.dialTLS(ctx)
	} else {
		conn, err = s.dial(ctx)
	}
	if err != nil {
		return nil, err
	}
	startTLS := mail.NoTLS
	if s.url.Scheme == "smtp" {
		startTLS = mail.TLSMandatory
	}
	host, _ := os.Hostname()
	local, _ := sourceIP(conn.LocalAddr().String())
	client, err := mail.NewClient(s.url.Hostname(), append(options, mail.WithTimeout(s.options.Timeout),
		mail.WithTLSConfig(s.tls), mail.WithTLSPolicy(startTLS), mail.WithHELO(cmp.Or(s.dest.Helo, heloName(host, local))),
		mail.WithDialContextFunc(func(context.Context, string, string) (net.Conn, error) { return conn, nil }))...)
	if err != nil {
		return nil, err
	}
	session, err := client.DialToSMTPClientWithContext(ctx)
	switch {
	case replyCode(err) != 535:
		return session, err
	case s.tokens != nil:
		s.tokens.renewAt = time.Time{} // only a new token has a permission that was granted meanwhile
		return nil, fmt.Errorf("the server refused the OAuth token; check that the client may send as %s: %w", s.dest.Username, err)
	case strings.Contains(err.Error(), "5.7.139"):
		return nil, fmt.Errorf("the server refused the password; Microsoft 365 needs --oauth-url: %w", err)
	}
	return nil, fmt.Errorf("the server refused the user name or password: %w", err)
}

func (s *Sender) loginOptions(ctx context.Context) ([]mail.Option, error) {
	user := mail.WithUsername(s.dest.Username)
	switch {
	case s.tokens != nil:
		token, err := s.tokens.get(ctx, s.options.Now())
		return []mail.Option{user, mail.WithPassword(token), mail.WithSMTPAuth(mail.SMTPAuthXOAUTH2)}, err
	case s.dest.Username != "":
		return []mail.Option{user, mail.WithPassword(s.secrets.Secret),
			mail.WithOpportunisticSMTPAuth(mail.SMTPAuthPlain, mail.SMTPAuthLogin)}, nil
	}
	return nil, nil
}

// heloName returns a fully qualified host name, or else an address literal (RFC 5321, section 4.1.4).
func heloName(host string, local netip.Addr) string {
	switch {
	case strings.Contains(host, "."):
		return host
	case local.Is6():
		return "[IPv6:" + local.String() + "]"
	}
	return "[" + local.String() + "]"
}

package sender

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/wneessen/go-mail"

	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// composeMail puts all messages into one plain-text mail, so that the end of an outage does not flood a mailbox.
func (s *Sender) composeMail(messages []Message) (*mail.Msg, error) {
	m := mail.NewMsg()
	if err := errors.Join(m.From(s.dest.From), m.To(s.dest.To...)); err != nil {
		return nil, err
	}
	m.Subject(mailSubject(messages))
	m.SetDateWithValue(s.options.Now())
	m.SetUserAgent("csm/" + term.Version)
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

package sender

import (
	"bytes"
	"mime"
	"net/mail"
	"strings"
	"testing"
)

// awkward is a name that means something in every format.
const awkward = "=SUM(A1)|x\\ <!channel> <b>&\r\nBcc: eve@example.net\n=?utf-8?q?=0A?= src=1\u2028"

func awkwardMessage() Message {
	m := message()
	m.Summary, m.Actor, m.Reason, m.Details = awkward, awkward, awkward, map[string]string{"name": awkward}
	return m
}

func TestANameCannotAddAMailHeader(t *testing.T) {
	s, err := New(Destination{Type: Email, URL: "smtp://mail.example.net", From: "csm@example.net",
		To: []string{"Ops <ops@example.net>"}},
		Secrets{}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	composed, err := s.composeMail([]Message{awkwardMessage(), message()})
	if err != nil {
		t.Fatal(err)
	}
	var raw bytes.Buffer
	if _, err := composed.WriteTo(&raw); err != nil {
		t.Fatal(err)
	}
	parsed, err := mail.ReadMessage(&raw)
	if err != nil {
		t.Fatal(err)
	}
	subject, _ := new(mime.WordDecoder).DecodeHeader(parsed.Header.Get("Subject"))
	if parsed.Header.Get("Bcc") != "" || strings.ContainsAny(subject, "\r\n") ||
		!strings.HasPrefix(subject, "[CSM] HIGH: =SUM") ||
		!strings.HasSuffix(subject, "(and 1 more)") || !strings.HasPrefix(parsed.Header.Get("Content-Type"), "text/plain") {
		t.Errorf("%q in %v", subject, parsed.Header)
	}
}

func TestANameIsNoMarkupInSlack(t *testing.T) {
	payload := slackPayload([]Message{awkwardMessage()})
	text := payload["text"].(string)
	if strings.ContainsAny(text, "<>\r") || strings.Contains(text, "\nBcc") || payload["mrkdwn"] != false ||
		!strings.Contains(text, "&lt;!channel&gt; &lt;b&gt;&amp;") {
		t.Error(text)
	}
}

func TestANameStaysOneValueInSyslogAndCEF(t *testing.T) {
	m := awkwardMessage()
	m.Type = "a b\nc"
	line := syslogLine(Syslog, m)
	fields := strings.SplitN(line, " ", 8)
	got := decode[Message](t, []byte(fields[7]))
	if strings.ContainsAny(line, "\r\n") || fields[5] != "a_b_c" || got.Actor != "'"+awkward ||
		got.Details["name"] != "'"+awkward {
		t.Error(line)
	}
	line = syslogLine(CEF, m)
	for _, want := range []string{
		`|a b c|'=SUM(A1)\|x\\ <!channel> <b>&  Bcc: eve@example.net =?utf-8?q?=0A?= src=1 |8|rt=1780315200123 `,
		` suser='\=SUM(A1)|x\\ <!channel> <b>& \nBcc: eve@example.net\n\=?utf-8?q?\=0A?\= src\=1  outcome=ok `,
	} {
		if !strings.Contains(line, want) || strings.ContainsAny(line, "\r\n") {
			t.Errorf("want %s\nin %s", want, line)
		}
	}
	if m.Details["name"] != awkward {
		t.Error("formatting changed the message")
	}
}

func TestALongSyslogMessageIsShortenedAndSaysSo(t *testing.T) {
	m := message()
	for _, field := range m.freeText() {
		*field = strings.Repeat("<", 2048) // six bytes each in JSON
	}
	line := syslogLine(Syslog, m)
	if got := decode[Message](t, []byte(strings.SplitN(line, " ", 8)[7])); len(line) > maxSyslog || !got.Truncated {
		t.Errorf("%d bytes: %s", len(line), line)
	}
}

func TestMistakesInADestinationAreExplained(t *testing.T) {
	email := func(url, to, user string) Destination {
		return Destination{Type: Email, URL: url, From: "csm@example.net", To: []string{to}, Username: user}
	}
	for _, c := range []struct {
		d            Destination
		secret, want string
	}{
		{Destination{Type: "smtp"}, "", "unknown channel type"},
		{Destination{Type: Webhook, URL: "https://example.net"}, "", "needs a signing secret"},
		{Destination{Type: Webhook, URL: "https://example.net"}, "short", "shorter than 16"},
		{Destination{Type: Webhook, URL: "example.net/hook"}, signingSecret, "needs a URL like https://"},
		{Destination{Type: Webhook, URL: "https://a:b@example.net"}, signingSecret, "user name or password"},
		{Destination{Type: Slack, URL: "https://example.net/x"}, "", "is a secret"},
		{Destination{Type: OCSF, URL: "http://example.net"}, "", "not encrypted"},
		{Destination{Type: OCSF, URL: "https://example.net"}, "a\nb", "several lines"},
		{Destination{Type: Syslog, URL: "udp://example.net"}, "", "needs a URL like tls://"},
		{Destination{Type: Syslog, URL: "tls://example.net:70000"}, "", "between 1 and 65535"},
		{Destination{Type: Syslog, URL: "tls://example.net", CACertificates: "ca.pem"}, "", "no PEM certificate"},
		{Destination{Type: CEF, URL: "tls://example.net", To: []string{"a@example.net"}}, "",
			"only for channels of type email"},
		{email("smtp://example.net", "a@example.net\r\nBcc: b@example.net", ""), "", "not one mail address"},
		{email("smtp://example.net", "a@example.net", "csm"), "", "both a user name and a password"},
		{email("smtp+plain://example.net", "a@example.net", "csm"), "pw", "without encryption"},
	} {
		_, err := New(c.d, Secrets{Secret: c.secret}, Options{})
		wantError(t, err, c.want)
	}
}

func TestAnEndWithARemedyDoesNotReadAsFixed(t *testing.T) {
	for remedy, want := range map[string]string{"": "RESOLVED: s", "renew it": "CLOSED, NOT FIXED: s"} {
		if got := (Message{Summary: "s", Resolved: true, Remedy: remedy}).title(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

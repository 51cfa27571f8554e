package sender

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	// auditFacility is "log audit" in RFC 5424, section 6.2.1.
	auditFacility = 13
	// syslogTime has six fractional digits, the most that RFC 5424 allows. rsyslog misreads nine.
	syslogTime = "2006-01-02T15:04:05.000000Z07:00"
	// maxSyslog stays below rsyslog's default limit of 8,096 bytes, at which it would cut the JSON.
	maxSyslog = 8000
	// rejectionWait is how long the sender listens for a rejection before it closes the connection.
	rejectionWait = 200 * time.Millisecond
)

// sendSyslog sends messages over one TLS connection, framed as in RFC 5425.
//
// Syslog has no acknowledgement. The sender therefore closes its side and waits for the receiver to close too (section
// 4.4), which a receiver does only after it has read everything before.
func (s *Sender) sendSyslog(ctx context.Context, messages []Message) error {
	var frames bytes.Buffer
	for _, m := range splitForSyslog(s.dest.Type, messages) {
		line := syslogLine(s.dest.Type, m)
		fmt.Fprintf(&frames, "%d %s", len(line), line)
	}
	conn, err := s.dialTLS(ctx)
	if err != nil {
		return err
	}
	if _, err := conn.Write(frames.Bytes()); err != nil {
		return closedEarly(err)
	}
	// In TLS 1.3 a server rejects a client certificate after the handshake. Its close must not pass for a confirmation.
	_ = conn.SetReadDeadline(time.Now().Add(rejectionWait))
	if _, err := io.Copy(io.Discard, conn); !errors.Is(err, os.ErrDeadlineExceeded) {
		return closedEarly(cmp.Or(err, io.EOF))
	}
	_ = conn.SetReadDeadline(time.Time{})
	if err := conn.CloseWrite(); err != nil {
		return err
	}
	// Under TLS 1.3 Netty, and so Logstash and Graylog, ignores close_notify and closes only at the end of the TCP stream.
	if tcp, ok := conn.NetConn().(*net.TCPConn); ok {
		_ = tcp.CloseWrite() // fails if the receiver has closed already
	}
	_, err = io.Copy(io.Discard, conn)
	return err
}

func closedEarly(err error) error {
	return fmt.Errorf("the server closed the connection early; it may require another client certificate: %w", err)
}

// syslogLine formats a message as RFC 5424, with JSON or CEF as its text. The system's ID is the host name, because
// each controller may send.
func syslogLine(t Type, m Message) string {
	header := fmt.Sprintf("<%d>1 %s %s csm - %s - ", auditFacility*8+m.codes().syslog,
		m.Time.UTC().Format(syslogTime), headerField(m.System, 255), headerField(m.Type, 32))
	format := jsonText
	if t == CEF {
		format = cefText
	}
	m = m.withoutFormulas()
	line := header + format(m)
	for limit := 1024; len(line) > maxSyslog && limit >= 64; limit /= 4 {
		line = header + format(m.shortened(limit))
	}
	return line
}

// headerField reduces s to the printable ASCII that a field of the header allows.
func headerField(s string, limit int) string {
	s = strings.Map(func(r rune) rune {
		if r <= ' ' || r > '~' {
			return '_'
		}
		return r
	}, s)
	return cmp.Or(s[:min(len(s), limit)], "-")
}

func jsonText(m Message) string {
	b, _ := json.Marshal(m) // strings, numbers and a time from the state cannot fail
	return string(b)
}

var (
	cefHeader = strings.NewReplacer(`\`, `\\`, `|`, `\|`)
	cefValue  = strings.NewReplacer(`\`, `\\`, `=`, `\=`)
)

// cefLimits are the lengths in CEF's extension dictionary. A receiver cuts a longer value without saying so.
var cefLimits = map[string]int{"msg": 1023, "reason": 1023, "suser": 1023}

// cefJSONLimits are those of the keys that hold JSON, which is split and never cut. flexString2 keeps room for the numbers of a part.
var cefJSONLimits = map[string]int{"cs5": 4000, "flexString2": 1023 - 30}

// cefText formats a message in the Common Event Format, version 0.
func cefText(m Message) string {
	text, _ := formatCEF(m)
	return text
}

// formatCEF also reports whether a value exceeds cefJSONLimits.
func formatCEF(m Message) (text string, overflows bool) {
	var extension []string
	add := func(key, value string) {
		if value == "" {
			return
		}
		if limit := cefLimits[key]; limit > 0 && len(value) > limit {
			value, m.Truncated = clip.Ellipsis(value, limit), true
		}
		if limit := cefJSONLimits[key]; limit > 0 && len(value) > limit {
			overflows = true
		}
		lines := strings.Split(value, "\n")
		for i, line := range lines {
			lines[i] = cefValue.Replace(oneLine(line))
		}
		extension = append(extension, key+"="+strings.Join(lines, `\n`))
	}
	custom := func(key, label, value string) {
		if value != "" {
			add(key+"Label", label)
			add(key, value)
		}
	}
	add("rt", strconv.FormatInt(m.Time.UnixMilli(), 10))
	add("externalId", m.ID)
	add("deviceExternalId", m.System)
	add("suser", m.Actor)
	if ip, ok := sourceIP(m.Source); ok && ip.Is4() {
		add("src", ip.String())
	} else if ok {
		custom("c6a2", "Source IPv6 Address", ip.String())
	}
	add("outcome", m.Result)
	add("reason", m.Reason)
	fields := object{"details": m.Details, "before": m.Before, "after": m.After}
	msg := strings.Join(append([]string{m.Summary}, m.Items...), "\n")
	if len(msg) > cefLimits["msg"] && len(m.Items) > 0 {
		msg, fields["items"] = m.Summary, m.Items
	}
	add("msg", msg)
	custom("cs1", "tenant", m.Tenant)
	custom("cs2", "resource", m.Resource)
	custom("cs3", "alert", m.Alert)
	custom("cs4", "remedy", m.Remedy)
	if len(m.Details)+len(m.Before)+len(m.After) > 0 || fields["items"] != nil {
		values, _ := json.Marshal(fields)
		custom("cs5", "values", string(values))
	}
	if m.Count > 0 {
		add("cnt", strconv.Itoa(m.Count))
	}
	custom("cs6", "checkpoint", m.Checkpoint)
	if m.Sequence != nil {
		custom("cn1", "sequence", strconv.FormatUint(*m.Sequence, 10))
	}
	m.addParticularsToCEF(custom)
	if m.Truncated {
		custom("cn2", "truncated", "1")
	}
	header := func(s string) string { return cefHeader.Replace(clip.Ellipsis(oneLine(s), 512)) }
	return fmt.Sprintf("CEF:0|CSM|csm-controller|%s|%s|%s|%d|%s",
		header(term.Version), header(m.Type), header(m.Summary), m.codes().cef, strings.Join(extension, " ")), overflows
}

// sourceIP parses an IP address with or without a port.
func sourceIP(source string) (netip.Addr, bool) {
	if withPort, err := netip.ParseAddrPort(source); err == nil {
		return withPort.Addr().Unmap().WithZone(""), true
	}
	addr, err := netip.ParseAddr(source)
	return addr.Unmap().WithZone(""), err == nil
}

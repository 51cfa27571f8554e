package sender

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Message is one event as it leaves the system. Its JSON form is the body of a webhook and the text of a syslog message.
type Message struct {
	// ID is the same in every delivery of the message, so that a receiver can drop duplicates.
	ID string `json:"id"`
	// Sequence is the event's position in the audit log. Tests and checkpoints have none.
	Sequence *uint64   `json:"sequence,omitempty"`
	Time     time.Time `json:"time"`
	// System identifies the CSM installation.
	System string `json:"system"`
	Type   string `json:"type"`
	// Severity is info, low, medium, high or critical.
	Severity string `json:"severity"`
	Security bool   `json:"security,omitempty"`
	Summary  string `json:"summary"`
	Remedy   string `json:"remedy,omitempty"`
	Tenant   string `json:"tenant,omitempty"`
	Resource string `json:"resource,omitempty"`
	Actor    string `json:"actor,omitempty"`
	// Source is the address that the actor's request came from.
	Source string `json:"source,omitempty"`
	Result string `json:"result,omitempty"`
	// Code says why the result is not "ok". Reason is the explanation that the actor gave.
	Code        string `json:"code,omitempty"`
	Reason      string `json:"reason,omitempty"`
	Correlation string `json:"correlation,omitempty"`
	// Count is the number of events that this one summarises.
	Count int `json:"count,omitempty"`
	// Alert is shared by all messages about one alert. The last one has Resolved set.
	Alert    string `json:"alert,omitempty"`
	Resolved bool   `json:"resolved,omitempty"`
	// Items list what a grouped alert or a bulk action is about.
	Items   []string          `json:"items,omitempty"`
	Details map[string]string `json:"details,omitempty"`
	// Before and After hold the values that the event changed.
	Before map[string]string `json:"before,omitempty"`
	After  map[string]string `json:"after,omitempty"`
	Particulars
	// Checkpoint is a signed checkpoint of the audit log.
	Checkpoint string `json:"checkpoint,omitempty"`
	// Truncated says that a size limit removed some fields. The audit log has the whole event.
	Truncated bool `json:"truncated,omitempty"`
	// Link opens the screen of the web interface that shows the resource.
	Link string `json:"link,omitempty"`
	// Attachment is delivered only by mail and webhooks.
	Attachment *Attachment `json:"attachment,omitempty"`
}

// Attachment is a file that comes with a message, such as a report.
type Attachment struct {
	Name      string `json:"name"`
	MediaType string `json:"mediaType"`
	Content   []byte `json:"content"`
}

// severityCodes are the numbers and names of a severity in each format.
type severityCodes struct {
	syslog, cef, ocsf int
	pagerDuty         string
}

var severities = map[string]severityCodes{
	"info":     {syslog: 6, cef: 1, ocsf: 1, pagerDuty: "info"},
	"low":      {syslog: 5, cef: 3, ocsf: 2, pagerDuty: "info"},
	"medium":   {syslog: 4, cef: 5, ocsf: 3, pagerDuty: "warning"},
	"high":     {syslog: 3, cef: 8, ocsf: 4, pagerDuty: "error"},
	"critical": {syslog: 2, cef: 10, ocsf: 5, pagerDuty: "critical"},
}

func (m Message) codes() severityCodes {
	if m.Resolved {
		return severities["info"]
	}
	return cmp.Or(severities[m.Severity], severities["info"])
}

// title is the message in one line, for people.
func (m Message) title() string {
	label := m.Severity
	switch {
	case m.Resolved && m.Remedy != "": // something is left to do
		label = "closed, not fixed"
	case m.Resolved:
		label = "resolved"
	}
	return strings.ToUpper(label) + ": " + oneLine(m.Summary)
}

// text is the message for people. Only the title starts in the first column, so a value cannot pose as another message.
func (m Message) text() string {
	var b strings.Builder
	b.WriteString(m.title() + "\n")
	for _, item := range m.Items {
		fmt.Fprintf(&b, "  - %s\n", oneLine(item))
	}
	for _, values := range []struct {
		suffix string
		byName map[string]string
	}{{"", m.Details}, {" before", m.Before}, {" after", m.After}} {
		for _, name := range slices.Sorted(maps.Keys(values.byName)) {
			fmt.Fprintf(&b, "  %s%s: %s\n", oneLine(name), values.suffix, clip.Ellipsis(oneLine(values.byName[name]), 200))
		}
	}
	for _, f := range [][2]string{
		{"Next", m.Remedy}, {"Open", m.Link},
		{"Resource", m.Resource}, {"Actor", m.Actor}, {"From", m.Source}, {"Result", m.Result},
		{"Reason", m.Reason}, {"Time", m.Time.UTC().Format(time.RFC3339)}, {"Event", m.Type + " " + m.ID},
	} {
		if f[1] != "" {
			fmt.Fprintf(&b, "  %s: %s\n", f[0], oneLine(f[1]))
		}
	}
	return b.String()
}

// textWithin returns at most limit bytes of text. It leaves out items first, because the next step and the link follow them.
func (m Message) textWithin(limit int) string {
	text, all := m.text(), m.Items
	for n := len(all); len(text) > limit && n > 0; {
		n = n * 3 / 4
		m.Items = append(all[:n:n], shortenedNote)
		text = m.text()
	}
	return clip.Ellipsis(text, limit)
}

const shortenedNote = "(shortened for this chat; the audit log has the whole message)"

// freeText returns the fields whose text a user can influence.
func (m *Message) freeText() []*string {
	return []*string{&m.Summary, &m.Remedy, &m.Resource, &m.Actor, &m.Reason, &m.Correlation}
}

// withoutFormulas returns the message with no text that a spreadsheet would evaluate when a SIEM exports it as a cell.
func (m Message) withoutFormulas() Message {
	for _, field := range m.freeText() {
		*field = noFormula(*field)
	}
	for _, values := range []*map[string]string{&m.Details, &m.Before, &m.After} {
		*values = maps.Clone(*values)
		for name, value := range *values {
			(*values)[name] = noFormula(value)
		}
	}
	return m
}

// shortened returns the message with fields of at most limit bytes, and without its lists.
func (m Message) shortened(limit int) Message {
	for _, field := range m.freeText() {
		*field = clip.Ellipsis(*field, limit)
	}
	m.Items, m.Details, m.Before, m.After, m.Truncated = nil, nil, nil, nil, true
	m.Related, m.Touched = nil, nil
	return m
}

// abridged returns the message with its first items only. Its text fits the 2,000 characters that Discord accepts.
func (m Message) abridged() Message {
	short := m.shortened(200)
	for _, item := range m.Items[:min(len(m.Items), 3)] {
		short.Items = append(short.Items, clip.Ellipsis(item, 150))
	}
	short.Items = append(short.Items, shortenedNote)
	return short
}

// oneLine replaces line ends, control characters and overrides of the writing direction with spaces.
func oneLine(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.In(r, unicode.Zl, unicode.Zp, unicode.Bidi_Control) {
			return ' '
		}
		return r
	}, s)
}

func noFormula(s string) string {
	if s != "" && strings.ContainsRune("=+-@\t\r", rune(s[0])) {
		return "'" + s
	}
	return s
}

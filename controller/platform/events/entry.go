package events

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Entry is an event as the log stores and hashes it. docs/reference/audit-format.md specifies the encoding.
type Entry struct {
	Seq, Revision uint64
	Time          time.Time
	// Body is the JSON of the event. It is stored, exported and hashed byte for byte, and never encoded again.
	Body []byte
}

// Leaf returns the data of the entry's leaf in the Merkle tree. It holds only the hash of the body, so the tree can be
// built and checked by a party that cannot read the body.
func (e Entry) Leaf() []byte {
	return fmt.Appendf(make([]byte, 0, 128), "csm-audit-v1\n%d\n%d\n%d\n%x\n", e.Seq, e.Revision, e.Time.UnixMilli(),
		sha256.Sum256(e.Body))
}

// Hash returns the leaf hash of RFC 6962, section 2.1.
func (e Entry) Hash() tlog.Hash { return tlog.RecordHash(e.Leaf()) }

// Event decodes the entry.
func (e Entry) Event() (Event, error) {
	out := Event{Seq: e.Seq, Revision: e.Revision, Time: e.Time}
	if err := json.Unmarshal(e.Body, &out); err != nil {
		return Event{}, fmt.Errorf("decode audit event %d: %w", e.Seq, err)
	}
	return out, nil
}

// Limits of an event. Texts are in bytes.
const (
	maxName    = 2048
	maxText    = 8192
	maxValues  = 128
	maxRelated = 16
)

// Bounded returns the event within the limits of the log. A text that was cut ends in an ellipsis, and the value
// "omitted" counts the values that were left out.
func (e Event) Bounded() Event {
	for _, s := range []*string{&e.Type, &e.Code, &e.Actor, &e.Source, &e.Reason, &e.Correlation, &e.Command, &e.Resource,
		&e.Message, &e.OnBehalfOf} {
		*s = clip.Ellipsis(*s, maxName)
	}
	e.Tenant = clip.Ellipsis(e.Tenant, 63)
	e.Related = slices.Clone(e.Related[:min(len(e.Related), maxRelated)])
	for i, name := range e.Related {
		e.Related[i] = clip.Ellipsis(name, maxName)
	}
	e.Details, e.Before, e.After = e.Details.bounded(), e.Before.bounded(), e.After.bounded()
	return e
}

func (v Values) bounded() Values {
	size, valid := 0, true
	for name, value := range v {
		size += len(name) + len(value)
		valid = valid && len(name) <= 256 && utf8.ValidString(name) && utf8.ValidString(value)
	}
	if valid && size <= maxText && len(v) <= maxValues { // nearly always, and issuing waits for it
		return v
	}
	out, room := make(Values, len(v)), 2*maxText
	for _, name := range slices.Sorted(maps.Keys(v)) {
		if len(out) == maxValues || room <= 0 {
			out["omitted"] = strconv.Itoa(len(v) - len(out))
			break
		}
		name, value := clip.Ellipsis(name, 256), clip.Ellipsis(v[name], maxText)
		out[name], room = value, room-len(name)-len(value)
	}
	return out
}

// Encode returns the body of the event's Entry. It does not use encoding/json, whose escapes have changed between Go
// releases: controllers of different releases must write the same bytes.
func (e Event) Encode() []byte {
	b := object(append(make([]byte, 0, 1024), '{'))
	b.text("id", e.ID)
	b.number("part", e.Part)
	b.text("type", e.Type)
	b.text("severity", e.Severity.String())
	if e.Security {
		b.name("security")
		b = append(b, "true"...)
	}
	b.text("result", string(e.Result))
	b.text("code", e.Code)
	b.text("message", e.Message)
	b.text("actor", e.Actor)
	b.text("onBehalfOf", e.OnBehalfOf)
	b.text("source", e.Source)
	b.text("reason", e.Reason)
	b.text("correlation", e.Correlation)
	b.text("command", e.Command)
	b.text("tenant", e.Tenant)
	b.text("resource", e.Resource)
	b.list("related", e.Related)
	b.list("touched", e.Touched)
	b.list("items", e.Items)
	b.number("count", e.Count)
	b.values("details", e.Details)
	b.values("before", e.Before)
	b.values("after", e.After)
	b.list("sealed", e.Sealed)
	return append(b, '}')
}

// object is a JSON object that is being written. Members with a zero value are left out.
type object []byte

func (b *object) name(name string) {
	if (*b)[len(*b)-1] != '{' {
		*b = append(*b, ',')
	}
	*b = append(appendString(*b, name), ':')
}

func (b *object) text(name, value string) {
	if value != "" {
		b.name(name)
		*b = appendString(*b, value)
	}
}

func (b *object) number(name string, value int) {
	if value != 0 {
		b.name(name)
		*b = strconv.AppendInt(*b, int64(value), 10)
	}
}

func (b *object) list(name string, values []string) {
	if len(values) == 0 {
		return
	}
	b.name(name)
	separator := byte('[')
	for _, v := range values {
		*b, separator = appendString(append(*b, separator), v), ','
	}
	*b = append(*b, ']')
}

func (b *object) values(name string, values Values) {
	if len(values) == 0 {
		return
	}
	b.name(name)
	*b = append(*b, '{')
	for _, key := range slices.Sorted(maps.Keys(values)) {
		b.name(key)
		*b = appendString(*b, values[key])
	}
	*b = append(*b, '}')
}

// appendString appends a JSON string. It escapes quotes, backslashes and ASCII control characters, and nothing else.
func appendString(b []byte, s string) []byte {
	b = append(b, '"')
	plain := 0
	for plain < len(s) && s[plain] >= 0x20 && s[plain] < 0x7f && s[plain] != '"' && s[plain] != '\\' {
		plain++
	}
	b = append(b, s[:plain]...)
	for _, r := range s[plain:] {
		switch {
		case r == '"' || r == '\\':
			b = append(b, '\\', byte(r))
		case r < 0x20 || r == 0x7f:
			b = fmt.Appendf(b, `\u%04x`, r)
		default:
			b = utf8.AppendRune(b, r)
		}
	}
	return append(b, '"')
}

package sender

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

// Particulars are the members of a Message that only programs read. All but Part and Parts are those of events.Event.
type Particulars struct {
	OnBehalfOf string   `json:"onBehalfOf,omitempty"`
	Command    string   `json:"command,omitempty"`
	Related    []string `json:"related,omitempty"`
	Touched    []string `json:"touched,omitempty"`
	// Part counts from 1 to Parts if a size limit has split the message.
	Part  int `json:"part,omitempty"`
	Parts int `json:"parts,omitempty"`
}

// addParticularsToCEF puts what CEF has no key for into its last two custom strings.
func (m Message) addParticularsToCEF(custom func(key, label, value string)) {
	custom("flexString1", "onBehalfOf", m.OnBehalfOf)
	m.OnBehalfOf = ""
	more, _ := json.Marshal(struct { // strings and numbers cannot fail
		Code        string `json:"code,omitempty"`
		Correlation string `json:"correlation,omitempty"`
		Security    bool   `json:"security,omitempty"`
		Particulars
	}{m.Code, m.Correlation, m.Security, m.Particulars})
	if string(more) != "{}" {
		custom("flexString2", "more", string(more))
	}
}

// syslogReserve is the room for the header of a line and the numbers of a part, in bytes.
const syslogReserve = 450

// splitForSyslog replaces each message that is too long for one line by parts that share out its lists and values.
// Parts after the first get IDs of their own, because receivers drop duplicates by ID.
func splitForSyslog(t Type, messages []Message) (out []Message) {
	fits := func(m Message) bool {
		if m = m.withoutFormulas(); t != CEF {
			return len(jsonText(m)) <= maxSyslog-syslogReserve
		}
		text, overflows := formatCEF(m)
		return len(text) <= maxSyslog-syslogReserve && !overflows
	}
	for _, m := range messages {
		parts := m.split(fits)
		for i, part := range parts {
			if len(parts) > 1 {
				part.Part, part.Parts = i+1, len(parts)
			}
			if i > 0 {
				part.ID = fmt.Sprintf("%s-%d", m.ID, i+1)
			}
			out = append(out, part)
		}
	}
	return out
}

// split halves a message until each part fits, or holds a single element.
func (m Message) split(fits func(Message) bool) []Message {
	if fits(m) {
		return []Message{m}
	}
	n := len(m.Details) + len(m.Before) + len(m.After) + len(m.Items) + len(m.Related) + len(m.Touched)
	if n < 2 || !fits(m.elements(0, 0)) {
		return []Message{m}
	}
	return append(m.elements(0, n/2).split(fits), m.elements(n/2, n).split(fits)...)
}

// elements returns the message with only a range of the elements of its values and lists, which are counted through.
func (m Message) elements(from, to int) Message {
	take := func(list []string) []string {
		taken := list[min(from, len(list)):min(to, len(list))]
		from, to = max(from-len(list), 0), max(to-len(list), 0)
		return taken
	}
	for _, values := range []*map[string]string{&m.Details, &m.Before, &m.After} {
		taken := map[string]string{}
		for _, name := range take(slices.Sorted(maps.Keys(*values))) {
			taken[name] = (*values)[name]
		}
		*values = taken
	}
	m.Items, m.Related, m.Touched = take(m.Items), take(m.Related), take(m.Touched)
	return m
}

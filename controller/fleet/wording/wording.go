// Package wording words the messages of rollouts and rotations for readers, from a code and fields.
//
// Controllers of different releases must store and hash the same bytes, so the sentences that Apply builds can never
// change. Readers get the sentences of this package in their place. Nothing stores them or decides by them.
package wording

import (
	"strconv"
	"strings"
	"time"
)

// Message is one fact. The zero value has no wording.
type Message struct {
	Code Code
	// Node and Others are short names. Client describes an application. Detail comes from an agent or from Cassandra.
	Node, Others, Store, Port, Client, Detail string
	// Leaf is the start of a certificate's fingerprint.
	Leaf string
	// Stays and Goes are "new" or "previous": a rollback swaps the two roots.
	Stays, Goes string
	Count, Of   int
	Time        time.Time
}

// Or returns the message's sentence, or stored if it has none.
func (m Message) Or(stored string) string {
	if m.Code == AsStored {
		return stored
	}

	text := strings.NewReplacer("{node}", m.Node, "{others}", m.Others, "{store}", m.Store, "{port}", m.Port, "{client}", m.Client,
		"{stays}", m.Stays, "{goes}", m.Goes, "{leaf}", m.Leaf,
		"{count}", strconv.Itoa(m.Count), "{of}", strconv.Itoa(m.Of), "{time}", m.Time.UTC().Format(time.RFC3339)).
		Replace(catalogue[m.Code])
	if m.Detail != "" {
		text += ": " + m.Detail
	}
	return text
}

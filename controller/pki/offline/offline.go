// Package offline is a certificate that was signed while every controller was dead: the entry by which it is recorded later. The command
// csm reads it and csm-controller writes it, so this package knows neither the state nor the quorum.
package offline

import "time"

// Kind marks an Entry.
const Kind = "csm-offline-entry/1"

// Entry is the file that must be imported once a controller lives again.
type Entry struct {
	Kind     string    `json:"kind"`
	SystemID string    `json:"systemId"`
	Tenant   string    `json:"tenant"`
	Node     string    `json:"node,omitempty"`
	Host     string    `json:"host"`
	Time     time.Time `json:"time"`
	Reason   string    `json:"reason"`
	Record   []byte    `json:"record"`
}

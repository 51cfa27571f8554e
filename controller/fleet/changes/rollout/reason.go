package rollout

import (
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

// Reason is one thing that a rollout, a rotation or a migration waits for. Engines return it without words.
type Reason struct {
	// Code is a stable kebab-case word, usually that of a gate.
	Code string `json:"code"`
	// Node is the affected node, or empty for all nodes.
	Node  string      `json:"node,omitempty"`
	Cause cause.Cause `json:"cause,omitzero" doc:"message and remedy as codes with fields"`

	// These are empty until a reader calls Worded.
	Message      string                `json:"message"`
	Remedy       string                `json:"remedy,omitempty"`
	ScreenRemedy string                `json:"screenRemedy,omitempty" doc:"the remedy with the web interface's buttons in place of commands"`
	Command      *health.RemedyCommand `json:"command,omitempty" doc:"the command of the remedy, if an operation carries it out"`

	Obstacle    string `json:"obstacle,omitempty" doc:"set when only an operator can end it: the code of the node's obstacle"`
	NeedsPerson bool   `json:"needsPerson,omitempty" doc:"a migration's wait that never ends by itself"`
	// Except is a value for a rotation's --except, or a migration's --allow-client.
	Except string `json:"except,omitempty" doc:"the exception that ends this wait; unseen stands for an unknown number of clients"`
	// Since is when the reason began. Until is when it ends by itself.
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
}

// NodeReason returns a reason about one node, whose name it also gives to the cause.
func NodeReason(code, node string, why cause.Cause) Reason {
	why.Node = node
	return Reason{Code: code, Node: node, Cause: why}
}

// Worded returns the reasons with the messages and remedies of their causes. The commands in them name the cluster.
func Worded(cluster string, reasons []Reason) []Reason {
	out := slices.Clone(reasons)
	for i, r := range out {
		out[i].Message, out[i].Remedy, out[i].Command = r.Cause.Message(), r.Cause.Remedy(cluster), r.Cause.Command(cluster)
		out[i].ScreenRemedy = r.Cause.ScreenRemedy(cluster)
	}
	return out
}

// OfRing reports whether the reason comes from the members' reports, so that a new health check may resolve it.
func (r Reason) OfRing() bool {
	return slices.Contains(ringCodes, r.Code)
}

var ringCodes = []string{"ring-known", "ring-no-views", "ring-few-views", "ring-views-differ", "ring-two-of-one",
	"ring-joining", "ring-leaving", "ring-moving", "member-down", "agent-away", "member-unseen", "up", "settled", "replica-down",
	"quorum-failed", "busy", "health-unknown", "health-unprobed"}

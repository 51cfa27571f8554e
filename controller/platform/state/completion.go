package state

import (
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
)

// Completion adds to an event what the state knows after the command. It sees every event, also those of a Recorder.
// command is nil if no handler ran. The rules of Handle apply, but it must not write, and an error stops the controller.
type Completion func(a *Apply, command proto.Message, e events.Event) (events.Event, error)

type completionSince struct {
	number int
	run    Completion
}

// CompleteSince runs completions, in order, once the given migration or alteration is in force.
func (r *Registry) CompleteSince(number int, all ...Completion) {
	for _, c := range all {
		r.completions = append(r.completions, completionSince{number, c})
	}
}

func (r *Registry) complete(a *Apply, e events.Event) (_ events.Event, err error) {
	e.OnBehalfOf, e.Items = "", nil // earlier releases drop both from a recorded event
	for _, c := range r.completions {
		if err == nil && a.InForce(c.number) {
			e, err = c.run(a, a.command, e)
		}
	}
	return e, err
}

package state

import (
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
)

// Completion adds to an event what the state knows after the command. It sees every event, also those of a Recorder.
// command is nil if no handler ran. The rules of Handle apply, but it must not write, and an error stops the controller.
type Completion func(a *Apply, command proto.Message, e events.Event) (events.Event, error)

// Complete runs completions on every event, in order.
func (r *Registry) Complete(all ...Completion) { r.completions = append(r.completions, all...) }

func (r *Registry) complete(a *Apply, e events.Event) (_ events.Event, err error) {
	e.OnBehalfOf, e.Items = "", nil // only a completion may set them
	for _, completion := range r.completions {
		if e, err = completion(a, a.command, e); err != nil {
			break
		}
	}
	return e, err
}

package links

import "github.com/cassandra-security-manager/csm/shared/fault"

// A Drainer is a Table that can end connections without losing the messages in flight.
type Drainer interface {
	// Drainable returns nil if Drain can reach the sockets of the port's process. It changes nothing.
	Drainable(Port) error
	// Drain shuts down the direction of each connection that carries no messages. The sending Cassandra reads the end of
	// the stream, closes the connection and opens another. Drain does not wait for that, and skips closed connections.
	Drain(Port, []Link) error
}

// ErrUndrainable returns the error for a host on which connections can only be reset.
func ErrUndrainable(why string) error {
	return fault.New(fault.Refused, "cannot-drain", "connections cannot be drained: %s", why).
		Do("see \"Connections on old certificates\" in docs/guides/agent.md")
}

// IsUndrainable tells ErrUndrainable from a failure to ask the helper.
func IsUndrainable(err error) bool { return fault.HasReason(err, "cannot-drain") }

// drainerOf returns the table as a Drainer if it can drain the port's connections.
func drainerOf(table Table, p Port) (Drainer, error) {
	d, ok := table.(Drainer)
	if !ok {
		return nil, ErrUndrainable("the system is not Linux")
	}
	return d, d.Drainable(p)
}

// Close drains or resets connections of a port. After an error, some may already be closed.
func Close(table Table, p Port, links []Link, drain bool) error {
	if drain {
		d, err := drainerOf(table, p)
		if err != nil {
			return err
		}
		return d.Drain(p, links)
	}

	for _, l := range links {
		if err := table.Cut(l); err != nil {
			return err
		}
	}
	return nil
}

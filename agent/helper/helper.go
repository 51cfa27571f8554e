// Package helper carries requests from the agent to a small process with one privilege that the agent lacks: running
// nodetool (package reload) or closing a connection (package links). systemd starts a helper behind a socket for each
// request. Without systemd the agent starts it as a child.
//
// A request names a goal and never a program: the helper's local configuration fixes what it does. Messages are limited
// in size, each answer carries its request's ID, and only one request is in flight at a time.
package helper

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxFrame bounds a message, in bytes.
const maxFrame = 512 << 10

// message is a request, an answer or a fault.
type message struct {
	ID     uint64          `json:"id"`
	Body   json.RawMessage `json:"body,omitempty"`
	Reason string          `json:"reason,omitempty"`
	Error  string          `json:"error,omitempty"`
	Remedy string          `json:"remedy,omitempty"`
}

// Serve runs the helper's side. It passes requests from rw to do one at a time, and returns nil when the agent
// disconnects. It sends do's answer even if do also returns an error.
func Serve[Q, A any](rw io.ReadWriter, do func(Q) (A, error)) error {
	for {
		var m message
		if err := receive(rw, &m); err != nil {
			if errors.Is(err, io.EOF) || errors.Is(err, os.ErrClosed) || errors.Is(err, net.ErrClosed) {
				return nil
			}
			return err
		}
		a := message{ID: m.ID}
		var q Q
		err := json.Unmarshal(m.Body, &q)
		if err != nil {
			err = fault.New(fault.Refused, "helper-refused", "the request is not understood").Do("agent and helper must be of one version")
		} else {
			var answer A
			answer, err = do(q)
			body, merr := json.Marshal(answer)
			if merr != nil {
				return merr
			}
			a.Body = body
		}
		if err != nil {
			f := fault.From(err)
			a.Reason, a.Error, a.Remedy = f.Reason, f.Message, f.Remedy
		}
		if err := send(rw, a); err != nil {
			return err
		}
	}
}

// send and receive frame a JSON message by its length, big-endian uint32.
func send(w io.Writer, m message) error {
	b, err := json.Marshal(m)
	if err != nil {
		return err
	}
	if len(b) > maxFrame {
		return fault.New(fault.Internal, "frame-too-large", "a message of %d bytes", len(b))
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...))
	return err
}

func receive(r io.Reader, m *message) error {
	var h [4]byte
	if _, err := io.ReadFull(r, h[:]); err != nil {
		return err
	}
	n := binary.BigEndian.Uint32(h[:])
	if n > maxFrame {
		return fault.New(fault.Invalid, "frame-too-large", "a message of %d bytes", n)
	}
	b := make([]byte, n)
	if _, err := io.ReadFull(r, b); errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	} else if err != nil {
		return err
	}
	return json.Unmarshal(b, m)
}

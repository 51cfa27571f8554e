// Package cqlrelay copies the bytes of one CQL connection to and from a gRPC stream. Each hop between a controller and a node uses it,
// so each applies the same limits.
package cqlrelay

import (
	"context"
	"errors"
	"io"
	"net"
	"time"
)

const (
	// Lifetime ends every connection. It is above the time that one request may work on roles.
	Lifetime = 10 * time.Minute
	// MaxBytes limits each direction of a connection.
	MaxBytes = 1 << 30
	// maxChunk is the bound of the data in one message.
	maxChunk = 32 << 10
)

// ErrTooLarge means that a connection has carried MaxBytes in one direction.
var ErrTooLarge = errors.New("the relayed connection has reached its limit of bytes")

// Stream is one side of a gRPC stream. Both functions must return once that stream has ended.
type Stream struct {
	Send    func(data []byte) error
	Receive func() ([]byte, error)
}

// Copy carries bytes in both directions until one of them or ctx ends, and closes conn. It returns nil if a side has hung up.
// The caller must then end the stream.
func Copy(ctx context.Context, conn net.Conn, s Stream) error {
	return copyUpTo(ctx, conn, s, MaxBytes)
}

func copyUpTo(ctx context.Context, conn net.Conn, s Stream, limit int) error {
	ctx, cancel := context.WithTimeout(ctx, Lifetime)
	defer cancel()
	defer conn.Close()

	buffer := make([]byte, maxChunk)
	read := func() ([]byte, error) {
		n, err := conn.Read(buffer)
		return append([]byte(nil), buffer[:n]...), err // gRPC may keep a message after Send
	}
	write := func(data []byte) error {
		_, err := conn.Write(data)
		return err
	}

	ended := make(chan error, 2)
	go func() { ended <- forward(read, s.Send, limit) }()
	go func() { ended <- forward(s.Receive, write, limit) }()

	select {
	case <-ctx.Done():
		return ctx.Err()
	case err := <-ended:
		if errors.Is(err, io.EOF) {
			return nil
		}
		return err
	}
}

func forward(from func() ([]byte, error), to func([]byte) error, bytesLeft int) error {
	for {
		data, err := from()
		if err != nil {
			return err
		}
		if bytesLeft -= len(data); bytesLeft < 0 {
			return ErrTooLarge
		}
		if err := to(data); err != nil {
			return err
		}
	}
}

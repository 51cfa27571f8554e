package cqlrelay

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
)

func TestAConnectionEndsAtItsLimitOfBytes(t *testing.T) {
	ignore := func([]byte) error { return nil }
	silent := func() ([]byte, error) {
		<-t.Context().Done()
		return nil, io.EOF
	}
	flood := func() ([]byte, error) { return make([]byte, 10), nil }

	for name, c := range map[string]struct {
		stream Stream
		use    func(net.Conn) (int64, error)
	}{
		"from the stream": {Stream{ignore, flood}, func(c net.Conn) (int64, error) { return io.Copy(io.Discard, c) }},
		"to the stream": {Stream{ignore, silent}, func(c net.Conn) (int64, error) {
			n, err := c.Write(make([]byte, 4*maxChunk))
			return int64(n), err
		}},
	} {
		near, far := net.Pipe()
		go func() { _, _ = c.use(near) }()

		if err := copyUpTo(t.Context(), far, c.stream, 100); !errors.Is(err, ErrTooLarge) {
			t.Errorf("%s: got %v, want %v", name, err, ErrTooLarge)
		}
	}
}

func TestTheEndOfTheContextClosesTheConnection(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	near, far := net.Pipe()

	err := Copy(ctx, far, Stream{Receive: func() ([]byte, error) {
		<-t.Context().Done()
		return nil, io.EOF
	}})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("copy: got %v, want %v", err, context.Canceled)
	}
	if _, err := near.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("read: got %v, want %v", err, io.EOF)
	}
}

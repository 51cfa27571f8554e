package wire

import (
	"bufio"
	"encoding/gob"
	"errors"
	"net/rpc"
	"os"
	"time"
)

// Pipes combines two pipes into one connection.
type Pipes struct{ Reader, Writer *os.File }

func (p Pipes) Read(b []byte) (int, error)  { return p.Reader.Read(b) }
func (p Pipes) Write(b []byte) (int, error) { return p.Writer.Write(b) }

// Close closes both pipes.
func (p Pipes) Close() error { return errors.Join(p.Reader.Close(), p.Writer.Close()) }

// Line carries one call at a time, in the format of net/rpc. On each side a single goroutine both reads and writes.
// rpc.Client and rpc.Server.ServeConn hand each call to another goroutine, which costs more than the pipes do.
// A Line is also the codec for rpc.Server.ServeRequest.
type Line struct {
	Pipes
	in     *gob.Decoder
	out    *gob.Encoder
	buffer *bufio.Writer
}

// NewLine returns a Line over p. Nothing may have been read from p yet.
func NewLine(p Pipes) *Line {
	buffer := bufio.NewWriter(p)
	return &Line{Pipes: p, in: gob.NewDecoder(p), out: gob.NewEncoder(buffer), buffer: buffer}
}

// Call makes a call and waits for its answer. After an error, such as os.ErrDeadlineExceeded, the line must not be used again.
func (l *Line) Call(method string, in, out any, timeout time.Duration) error {
	if err := l.Reader.SetReadDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	if err := l.send(&rpc.Request{ServiceMethod: Service + "." + method}, in); err != nil {
		return err
	}
	var r rpc.Response
	if err := l.in.Decode(&r); err != nil {
		return err
	}
	if r.Error != "" {
		return errors.New(r.Error)
	}
	return l.in.Decode(out)
}

func (l *Line) send(header, body any) error {
	return errors.Join(l.out.Encode(header), l.out.Encode(body), l.buffer.Flush())
}

// ReadRequestHeader implements rpc.ServerCodec.
func (l *Line) ReadRequestHeader(r *rpc.Request) error { return l.in.Decode(r) }

// ReadRequestBody implements rpc.ServerCodec.
func (l *Line) ReadRequestBody(body any) error { return l.in.Decode(body) }

// WriteResponse implements rpc.ServerCodec.
func (l *Line) WriteResponse(r *rpc.Response, body any) error { return l.send(r, body) }

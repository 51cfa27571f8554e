package cli

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// event is one event of a watch.
type event struct {
	Type     string          `json:"type"`
	Revision uint64          `json:"revision"`
	Object   json.RawMessage `json:"object,omitempty"`
	Age      string          `json:"age,omitempty"`
	raw      json.RawMessage
}

// ErrDone is returned by a watch callback to end the watch without an error.
var ErrDone = errors.New("done")

// watchFrom calls see for each event of a collection after the revision since, until see returns an error. If the
// controller goes away, it resumes on the next one.
func (s *Session) watchFrom(ctx context.Context, collection string, since uint64, see func(event) error) error {
	for {
		q := url.Values{"watch": {"true"}, "since": {fmt.Sprint(since)}}
		a, err := s.Client.do(ctx, call{Method: http.MethodGet, Path: "/v1/" + collection, Query: q, stream: true})
		if err != nil {
			return err
		}
		err = readEvents(a.stream, func(e event) error {
			if e.Revision > since {
				since = e.Revision
			}
			if e.Age != "" { // the next request reports the age, or finds a current controller
				return errOldStream
			}
			return see(e)
		})
		a.stream.Close()
		switch {
		case errors.Is(err, ErrDone):
			return nil
		case ctx.Err() != nil:
			return timedOut(ctx, cmp.Or(err, ctx.Err()))
		case err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF):
			if endsWatch(err) {
				return err
			}
		}
		s.Detail("the stream ended (%v), going on after revision %d", err, since)
		select { // avoid a tight loop if the controller closes the stream at once
		case <-ctx.Done():
		case <-time.After(500 * time.Millisecond):
		}
	}
}

var errOldStream = errors.New("the controller's state is old")

// endsWatch is false for an error that a new request can cure, by refreshing the session or asking another controller.
func endsWatch(err error) bool {
	f, ok := errors.AsType[*fault.Error](err)
	if !ok {
		return false
	}
	return f.Reason != "token-expired" && f.Reason != "read-too-old"
}

// Watch calls see with each changed item of a list after the revision since, until see returns an error. It also calls
// see with a nil raw from time to time, while nothing changes.
func Watch[T any](ctx context.Context, s *Session, r op.Request[op.Page[T]], since int, see func(item T, raw json.RawMessage) error) error {
	if r.Err != nil {
		return r.Err
	}
	return s.watchFrom(ctx, r.Path, uint64(since), func(e event) error {
		var item T
		if e.Type == "BOOKMARK" {
			return see(item, nil)
		}
		if err := Decode(e.Object, &item); err != nil {
			return err
		}
		return see(item, e.Object)
	})
}

func readEvents(r io.Reader, see func(event) error) error {
	in := bufio.NewScanner(r)
	in.Buffer(make([]byte, 0, 64<<10), 8<<20)
	for in.Scan() {
		data, ok := bytes.CutPrefix(in.Bytes(), []byte("data: "))
		if !ok {
			continue
		}
		e := event{raw: bytes.Clone(data)}
		if err := json.Unmarshal(e.raw, &e); err != nil {
			return fault.Wrap(err, fault.Internal, "answer", "an event cannot be read")
		}
		if e.Type == "ERROR" {
			return problem(&http.Response{Status: "an error", Request: &http.Request{URL: &url.URL{}}}, e.Object)
		}
		if err := see(e); err != nil {
			return err
		}
	}
	if err := in.Err(); err != nil {
		return err
	}
	return io.EOF
}

// FollowEvents prints all changes until it is interrupted.
func (s *Session) FollowEvents() error { return s.follow(op.WatchEvents().Path) }

// follow prints the events of a collection until it is interrupted.
func (s *Session) follow(collection string) error {
	now, _, err := Get(s, op.WatchEvents().With(op.Paged(1, "")))
	if err != nil {
		return err
	}
	return s.watchFrom(s.Cmd.Context(), collection, now.Revision, func(e event) error {
		if e.Type == "BOOKMARK" {
			return nil
		}
		return s.printEvent(e)
	})
}

// printEvent prints one event in the chosen format.
func (s *Session) printEvent(e event) error {
	if s.Machine() {
		return term.WriteLine(s.Out, e.raw)
	}
	var o struct{ Name, State, Why string }
	_ = json.Unmarshal(e.Object, &o)
	if s.Format() == "name" {
		_, err := fmt.Fprintln(s.Out, term.OneLine(o.Name))
		return err
	}
	_, err := fmt.Fprintf(s.Out, "%s  %-8s  %s  %s\n", s.Now().Format(time.TimeOnly), strings.ToLower(e.Type),
		term.OneLine(o.Name), term.OneLine(strings.TrimSpace(o.State+"  "+o.Why)))
	return err
}

func (s *Session) copyStream(q call) error {
	q.stream = true
	a, err := s.Client.do(s.Cmd.Context(), q)
	if err != nil {
		return err
	}
	defer a.stream.Close()
	_, err = io.Copy(s.Out, a.stream)
	return err
}

package events_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

var login = events.Type{Name: "user.login", Security: true}

func TestEveryFieldSurvivesItsEncoding(t *testing.T) {
	odd := "a \"b\" \\ \n\x00\x7f <é> \u2028 😀"
	e := events.Event{ID: "id", Part: 2, Type: "a.b", Severity: events.High, Security: true, Result: events.Denied, Code: "c", Message: odd,
		Actor: "actor", Source: "::1", Reason: odd, Correlation: "x", Command: "y", Tenant: "t", Resource: "r", Related: []string{"p", odd},
		Touched: []string{"ADDED r"}, Count: 3, Details: events.Values{odd: odd, "e": ""}, Before: events.Values{"k": "1"},
		After: events.Values{"k": "2"}, Sealed: []string{"AAAA"}, OnBehalfOf: "user:a", Items: []string{odd}}
	for i, v := 3, reflect.ValueOf(e); i < v.NumField(); i++ {
		if v.Field(i).IsZero() {
			t.Errorf("this test must set %s", v.Type().Field(i).Name)
		}
	}
	body := e.Encode()
	if got, err := (events.Entry{Body: body}).Event(); err != nil || !reflect.DeepEqual(got, e) || strings.Contains(string(body), "\n") {
		t.Errorf("%s decodes to %+v, %v", body, got, err)
	}
}

func TestAnEventIsBounded(t *testing.T) {
	e := login.On("tenants/acme/users/" + strings.Repeat("é", 5000))
	e.Reason = "bad \xff byte"
	for i := range 500 {
		e = e.With(fmt.Sprint("k", i), strings.Repeat("x", 20_000))
	}
	e = e.Bounded()
	if body := e.Encode(); len(body) > 32<<10 || !utf8.Valid(body) || !strings.HasSuffix(e.Resource, "é…") ||
		e.Details["omitted"] != "498" {
		t.Errorf("%d bytes, %q omitted", len(body), e.Details["omitted"])
	}
}

// sink is a log that can be away, and that applies a command once for each ID.
type sink struct {
	away, losesAnswer error
	seen              map[string]bool
	got               []events.Event
	logged            strings.Builder
}

func newRecorder() (*events.Recorder, *sink, *clockwork.FakeClock) {
	s, clock := &sink{seen: map[string]bool{}}, clockwork.NewFakeClock()
	return events.NewRecorder(func(_ context.Context, id string, batch []events.Event) error {
		if s.away == nil && !s.seen[id] {
			s.got, s.seen[id] = append(s.got, batch...), true
		}
		return errors.Join(s.away, s.losesAnswer)
	}, clock, slog.New(slog.NewTextHandler(&s.logged, nil))), s, clock
}

func denied(actor string) events.Event {
	e := login.On("").Failed(fault.New(fault.Unauthenticated, "wrong-password", "wrong password"))
	e.Actor = actor
	return e
}

func (s *sink) total() (n int) {
	for _, e := range s.got {
		n += max(e.Count, 1)
	}
	return n
}

func TestAFloodIsSummarisedAndHidesNoOtherCaller(t *testing.T) {
	r, s, clock := newRecorder()
	for range 5000 {
		r.Record(t.Context(), denied("eve"))
	}
	r.Record(t.Context(), denied("bob"))
	for range 20 {
		r.Record(t.Context(), login.On("")) // successes are never summarised
	}
	clock.Advance(time.Minute)
	if err := r.Flush(t.Context()); err != nil || len(s.got) != 32 {
		t.Fatalf("%d events, %v", len(s.got), err)
	}
	if last := s.got[31]; s.got[10].Actor != "bob" || last.Count != 4990 || last.Actor != "eve" || last.Severity != events.Medium {
		t.Errorf("%+v", last)
	}
}

func TestAFloodOfManyCallersIsBoundedAndCounted(t *testing.T) {
	r, s, clock := newRecorder()
	for i := range 20_000 {
		r.Record(t.Context(), denied(fmt.Sprint(i%4000)))
	}
	clock.Advance(time.Minute)
	if err := r.Flush(t.Context()); err != nil || len(s.got) > 501 || s.total() != 20_000 {
		t.Errorf("%d events stand for %d, %v", len(s.got), s.total(), err)
	}
}

func TestEventsOutlastAnOutageOnceEach(t *testing.T) {
	r, s, clock := newRecorder()
	s.away = errors.New("no leader")
	for range 10_500 {
		r.Record(t.Context(), login.On(""))
	}
	clock.Advance(time.Hour)
	for range 2 {
		if r.Flush(t.Context()) == nil {
			t.Fatal("no error")
		}
		s.away, s.losesAnswer = nil, errors.New("unknown outcome")
	}
	s.losesAnswer = nil
	if err := r.Flush(t.Context()); err != nil || s.total() != 10_500 {
		t.Fatalf("%d events, %v", s.total(), err)
	}
	if last := s.got[len(s.got)-1]; last.Type != "audit.overflow" || last.Count != 500 || s.got[0].Details["occurred"] == "" {
		t.Errorf("first %+v, last %+v", s.got[0], last)
	}
}

func TestWhatCannotBeRecordedIsLogged(t *testing.T) {
	r, s, _ := newRecorder()
	s.away = errors.New("no leader")
	r.Record(t.Context(), denied("eve"))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := r.Run(ctx); err != nil || strings.Count(s.logged.String(), "wrong-password") != 1 {
		t.Errorf("%v, %s", err, &s.logged)
	}
}

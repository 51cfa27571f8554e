package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/ringview"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// A followed resource is read again after each event. It is also polled, because gates depend on the time and on agent
// reports. The view is redrawn every second to keep its durations current.
const (
	drawEvery  = time.Second
	lookEvery  = 3 * drawEvery
	eventPause = 250 * time.Millisecond
	readWithin = 5 * time.Second
)

// Followed is an operation that Show displays until it is over.
type Followed struct {
	// Collection is watched for events that signal a change.
	Collection string
	// Read fetches the resource again, which updates what Raw and View return.
	Read func(ctx context.Context) error
	Raw  func() json.RawMessage
	View func(now time.Time) ringview.View
	// Over reports whether nothing more will happen without an operator.
	Over func() bool
	// Again is the command that resumes the display.
	Again string
	// Running returns the error to report if --timeout expires first.
	Running func() error
}

// Show displays an operation until it is over, or until --timeout if that is given. Leaving the display does not stop
// the operation. If the controller fails, Show continues with the next one.
func (s *Session) Show(f Followed) error {
	ctx, cancel := s.WaitContext()
	defer cancel()
	watching, stop := context.WithCancel(ctx)
	defer stop()
	changed := s.changes(watching, f.Collection)
	tick := time.NewTicker(drawEvery)
	defer tick.Stop()
	p := &presenter{Session: s, Followed: f, screen: s.Screen()}
	var read time.Time
	for {
		if time.Since(read) >= lookEvery || !p.lost.IsZero() {
			if err := p.look(ctx); err != nil {
				return err
			}
			read = time.Now()
		}
		if err := p.present(); err != nil || p.lost.IsZero() && f.Over() {
			return err
		}
		select {
		case <-ctx.Done():
			if s.Cmd.Context().Err() == nil {
				return f.Running()
			}
			s.Say("")
			s.Say("only the display has ended; to show it again: %s", f.Again)
			return fmt.Errorf("interrupted: %w", context.Canceled)
		case <-changed:
			read = time.Time{}
		case <-tick.C:
		}
	}
}

// presenter displays a Followed in the requested output format.
type presenter struct {
	*Session
	Followed
	screen *term.Screen
	// asked is the controller that answers, and notice the latest message about that. lost is the time since which no
	// controller has answered.
	asked, notice string
	lost          time.Time
	// told is the content of the last JSON object that was printed.
	told []string
}

// look reads the resource again. Unreachable controllers are not an error, because the operation continues without csm.
func (p *presenter) look(ctx context.Context) error {
	within, cancel := context.WithTimeout(ctx, readWithin)
	defer cancel()
	err := p.Read(within)
	switch {
	case err == nil:
		p.answered(p.Client.answeredBy())
	case ctx.Err() != nil: // timed out or interrupted
	case fault.Is(err, fault.Unavailable):
		if p.lost.IsZero() {
			p.lost = p.Now()
		}
	default:
		return err
	}
	return nil
}

func (p *presenter) answered(by string) {
	if p.asked != "" && by != p.asked {
		p.notice = fmt.Sprintf("%s does not answer any more; %s is asked", p.asked, by)
	}
	p.asked, p.lost = by, time.Time{}
}

func (p *presenter) present() error {
	now := p.Now()
	v := p.View(now)
	v.Lost, v.Notice = p.lost, p.notice
	switch p.Format() {
	case "json", "jsonl":
		facts := ringview.Facts(v)
		if slices.Equal(facts, p.told) || !p.lost.IsZero() {
			return nil
		}
		p.told = facts
		return term.WriteLine(p.Out, p.Raw())
	case "yaml", "name":
		return nil
	}
	p.screen.Show(func(width, height int) []term.Line { return ringview.Lines(v, now, width, height) }, func() []string {
		return ringview.Facts(v)
	})
	return nil
}

// Ended prints the final result in the output formats that show no progress.
func (s *Session) Ended(raw json.RawMessage, name, text string) error {
	if f := s.Format(); f == "yaml" || f == "name" || s.Quiet && !s.Machine() {
		return s.Print(term.View{Object: raw, Text: text, Name: func(any) string { return name }})
	}
	return nil
}

// changes returns a channel that signals changes to a collection, at most a few times a second. It stays silent if
// events are unavailable.
func (s *Session) changes(ctx context.Context, collection string) <-chan struct{} {
	out := make(chan struct{}, 1)
	tell := func(event) error {
		select {
		case out <- struct{}{}:
		default: // a signal is already pending
		}
		return Pause(ctx, eventPause)
	}
	go func() {
		for ctx.Err() == nil {
			since, err := s.revisionWithin(ctx)
			if err == nil {
				err = s.watchFrom(ctx, collection, since, tell)
			}
			if f := fault.From(err); f != nil && f.Code != fault.Unavailable && f.Reason != "gone" {
				return
			}
			_ = Pause(ctx, drawEvery)
		}
	}()
	return out
}

func (s *Session) revisionWithin(ctx context.Context) (uint64, error) {
	within, cancel := context.WithTimeout(ctx, readWithin)
	defer cancel()
	v, _, err := Do(within, s, op.WatchEvents().With(op.Paged(1, ""), op.Linearizable()))
	return v.Revision, err
}

// WaitContext returns the context for a long wait. Only an explicit --timeout limits it.
func (s *Session) WaitContext() (context.Context, context.CancelFunc) {
	if s.Cmd.Flags().Changed("timeout") {
		return s.Global.Context(s.Cmd.Context())
	}
	return context.WithCancel(s.Cmd.Context())
}

// Refresh reads a resource again into v and raw, and keeps both after an error. The read is linearizable, so that a
// controller that is cut off cannot return stale data.
func Refresh[R any](ctx context.Context, s *Session, r op.Request[R], v *R, raw *json.RawMessage) error {
	result, body, err := Do(ctx, s, r.With(op.Linearizable()))
	if err == nil {
		*v, *raw = result, body
	}
	return err
}

// Pause waits, or returns earlier with the error of the context.
func Pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// Hand returns a suggested command, with enough names and flags to mean the same in any context.
func Hand(does, noun, verb, name, flags string) ringview.Hand {
	if strings.HasPrefix(name, "system/") {
		return ringview.Hand{Does: does,
			Command: strings.TrimSpace("csm " + noun + " " + verb + " " + resource.Last(name) + " --system " + flags)}
	}
	cluster := resource.Segment(name, "clusters")
	if cluster == "" {
		cluster = resource.Segment(name, "trustDomains")
	}
	line := "csm " + noun + " " + verb + " " + resource.Last(name) + " -c " + cluster
	return ringview.Hand{Does: does, Command: health.NewCommand(name, strings.TrimSpace(line+" "+flags)).Line}
}

// ReasonFlag is the placeholder for --reason in suggested commands.
const ReasonFlag = "--reason '…'"

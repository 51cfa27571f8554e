package state

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ErrTried is what Propose answers for a command that would be done, in a context of OnlyTry.
var ErrTried = errors.New("the command was tried and not done")

type onlyTry struct{}

// OnlyTry marks a context: commands proposed in it are judged as they would be now, and never done. A dry run is then the run itself
// up to its first command.
func OnlyTry(ctx context.Context) context.Context { return context.WithValue(ctx, onlyTry{}, true) }

// OnlyTries says whether a context is marked so. Each Log asks it first.
func OnlyTries(ctx context.Context) bool { return ctx.Value(onlyTry{}) != nil }

// Try decides a command by the state of this controller and takes back what it wrote. It gives ErrTried, or the fault that would refuse it.
func (s *Store) Try(p Proposal, now time.Time) error {
	e, err := NewEnvelope(p, now)
	if err != nil {
		return err
	}
	if err := s.Check(e); err != nil {
		return err
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.failed != nil {
		return s.failed
	}
	b := &batch{store: s, w: s.current.writer, head: s.head}
	b.head.clock = max(b.head.clock, now.UnixMilli())
	e.Stamp = timestamppb.New(time.UnixMilli(b.head.clock))
	if err := b.exec("BEGIN IMMEDIATE"); err != nil {
		return fault.Wrap(err, fault.Unavailable, "not-tried", "the state cannot be written here").Do("ask another controller")
	}
	s.memory.begin(e.Kind)
	_, err = b.handle(b.apply(s.head.applied+1, e), e)
	b.w.settle()
	s.memory.forget()
	if _, undo := b.w.ExecContext(context.Background(), "ROLLBACK"); undo != nil {
		return s.fail(fmt.Errorf("take back a trial: %w", undo))
	}
	switch {
	case err == nil:
		return ErrTried
	case errors.As(err, new(*fault.Error)):
		return err
	}
	return fault.Wrap(err, fault.Internal, "internal", "%s would fail", e.Kind)
}

package state

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ErrTried is returned by Propose in an OnlyTry context if the command would succeed.
var ErrTried = errors.New("the command was tried and not done")

type onlyTry struct{}

// OnlyTry returns a context in which proposals are checked against the current state but never applied. A dry run thus
// follows the real code path up to its first command.
func OnlyTry(ctx context.Context) context.Context { return context.WithValue(ctx, onlyTry{}, true) }

// OnlyTries reports whether ctx comes from OnlyTry. Every Log must check it before proposing.
func OnlyTries(ctx context.Context) bool { return ctx.Value(onlyTry{}) != nil }

// Try runs a command against the local state and rolls it back. It returns ErrTried if the command would succeed, and
// otherwise the fault.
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
	a := b.apply(s.head.applied+1, e)
	if s.NeedsDecision(e) {
		err = a.decide()
	}
	if err == nil {
		_, err = b.handle(a, e)
	}
	b.w.Settle()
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

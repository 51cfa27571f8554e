package cli

import (
	"encoding/json"

	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// A Viewer gives the human-readable form of a result. It leaves Object unset: -o json prints the response unchanged.
type Viewer[R any] = func(*Session, R) term.View

// One adapts the view of a list to a single item.
func One[T any](view Viewer[[]T]) Viewer[T] {
	return func(s *Session, item T) term.View { return view(s, []T{item}) }
}

// PrintGet is Get, and prints the result.
func PrintGet[R any](s *Session, r op.Request[R], view Viewer[R]) error {
	result, raw, err := Get(s, r)
	if err != nil {
		return err
	}
	return s.PrintRaw(raw, view(s, result))
}

// PrintSend is Send, and prints the result unless the change was a dry run.
func PrintSend[R any](s *Session, r op.Request[R], view Viewer[R]) error {
	result, raw, err := Send(s, r)
	if err != nil || s.DryRun {
		return err
	}
	return s.PrintRaw(raw, view(s, result))
}

// PrintOutcome is PrintSend for a change whose dry run also has a result to print.
func PrintOutcome[R any](s *Session, r op.Request[R], view Viewer[R]) error {
	result, raw, err := Send(s, r)
	if err != nil {
		return err
	}
	return s.PrintRaw(raw, view(s, result))
}

// PrintConfirmed is PrintSend for a change that the user must confirm.
func PrintConfirmed[R any](s *Session, r op.Request[R], view Viewer[R]) error {
	if err := ConfirmRequest(s, r); err != nil {
		return err
	}
	return PrintSend(s, r, view)
}

// SaySend is Send for a change that has no result to print. It says the message on stderr unless the change was a dry run.
func SaySend[R any](s *Session, r op.Request[R], format string, args ...any) error {
	_, _, err := Send(s, r)
	if err == nil && !s.DryRun {
		s.Say(format, args...)
	}
	return err
}

// SayConfirmed is SaySend for a change that the user must confirm, such as a deletion.
func SayConfirmed[R any](s *Session, r op.Request[R], format string, args ...any) error {
	if err := ConfirmRequest(s, r); err != nil {
		return err
	}
	return SaySend(s, r, format, args...)
}

// PrintList reads a whole list and prints it as a table, with one row for each item.
func PrintList[T any](s *Session, r op.Request[op.Page[T]], columns []term.Column, row func(T) []string) error {
	return PrintItems(s, r, 0, func(_ *Session, items []T) term.View {
		t := &term.Table{Columns: columns}
		for _, item := range items {
			t.Add(row(item)...)
		}
		return term.View{Table: t}
	})
}

// PrintItems reads up to limit items of a list (all if 0), and prints their view.
func PrintItems[T any](s *Session, r op.Request[op.Page[T]], limit int, view Viewer[[]T]) error {
	items, raws, doc, err := List(s, r, limit)
	if err != nil {
		return err
	}
	v := view(s, items)
	v.Items = raws
	return s.PrintRaw(doc, v)
}

// PrintRaw prints a response: raw in the formats for programs, and v in those for people.
func (s *Session) PrintRaw(raw json.RawMessage, v term.View) error {
	v.Object = raw
	return s.Print(v)
}

// Warn shows the warnings of a response.
func (s *Session) Warn(warnings []string) {
	for _, w := range warnings {
		s.Say("warning: %s", w)
	}
}

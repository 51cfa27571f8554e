package health

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"
)

func TestAFailingSourceHidesNoOther(t *testing.T) {
	source := func(kind string, err error) Source {
		return func(context.Context) ([]Condition, error) {
			if err != nil {
				return nil, err
			}
			return []Condition{{Type: kind}}, nil
		}
	}
	broken := errors.New("disk error")
	var s Sources
	s.Add(source("first", nil), nil)
	s.Add(source("", broken), source("slow", nil))
	s.Add(source("last", nil), nil)

	got := s.Conditions(t.Context())
	if len(got) != 3 || got[0].Type != "first" || got[1].Type != CheckFailed || got[2].Type != "last" {
		t.Errorf("conditions: %v", got)
	}
	if got = s.Diagnose(t.Context()); len(got) != 1 || got[0].Type != "slow" {
		t.Errorf("diagnosis: %v", got)
	}
}

func TestASourceThatPanicsHidesNoOther(t *testing.T) {
	broken := func(context.Context) ([]Condition, error) { panic("a defect") }
	sound := func(context.Context) ([]Condition, error) { return []Condition{{Type: "sound"}}, nil }
	s := Sources{Logger: slog.New(slog.DiscardHandler)}
	s.Add(broken, broken)
	s.Add(sound, sound)

	for name, ask := range map[string]func(context.Context) []Condition{"status": s.Conditions, "doctor": s.Diagnose} {
		var got []string
		for _, c := range ask(t.Context()) {
			got = append(got, c.Type)
		}
		if want := []string{CheckFailed, "sound"}; !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

func TestAPeerIsNotSentWhatItKnowsItself(t *testing.T) {
	source := func(kind string) Source {
		return func(context.Context) ([]Condition, error) { return []Condition{{Type: kind}}, nil }
	}
	var s Sources
	s.Add(source("own"), nil)
	s.Add(SameEverywhere(source("replicated")), nil)

	if got := s.Conditions(t.Context()); len(got) != 2 {
		t.Errorf("conditions: got %v, want both", got)
	}
	if got := s.ConditionsForPeer(t.Context()); len(got) != 1 || got[0].Type != "own" {
		t.Errorf("conditions for a peer: got %v, want only own", got)
	}
}

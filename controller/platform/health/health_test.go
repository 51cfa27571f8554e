package health

import (
	"context"
	"errors"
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

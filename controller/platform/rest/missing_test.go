package rest

import (
	"context"
	"errors"
	"net/http"
	"testing"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// lagging is a controller that applies some entries when it is asked to be current.
type lagging struct {
	Quorum
	State
	applied, lag uint64
	err          error
}

func (l *lagging) Linearize(context.Context) error {
	l.applied += l.lag
	return l.err
}

func (l *lagging) Applied() uint64 { return l.applied }

func TestWhatALaggingControllerDoesNotKnowIsNotSaidToBeMissing(t *testing.T) {
	none := fault.New(fault.NotFound, "no-policy", "there is none")
	behind := fault.New(fault.Unavailable, "behind", "not yet")
	for _, c := range []struct {
		name         string
		change, late bool
		proposals    int64
		behind       error
		quorum       lagging
		again        bool
		code         fault.Code
	}{
		{"a read of what is nowhere", false, false, 0, nil, lagging{}, false, fault.NotFound},
		{"a read of what another controller made a moment ago", false, false, 0, nil, lagging{lag: 1}, true, fault.NotFound},
		{"a read without a quorum", false, false, 0, nil, lagging{err: behind}, false, fault.NotFound},
		{"a read while acknowledged writes are not applied", false, false, 0, behind, lagging{}, false, fault.Unavailable},
		{"a change of what is nowhere", true, false, 0, nil, lagging{}, false, fault.NotFound},
		{"a change of what another controller made a moment ago", true, false, 0, nil, lagging{lag: 1}, true, fault.NotFound},
		{"a change of what arrived while it was looked for", true, false, 0, nil, lagging{applied: 1}, true, fault.NotFound},
		{"a change without a quorum", true, false, 0, nil, lagging{err: behind}, false, fault.Unavailable},
		{"a change that was half done", true, false, 1, nil, lagging{lag: 1}, false, fault.NotFound},
		{"a change that was done and is not applied here", true, true, 1, nil, lagging{}, false, fault.Unknown},
	} {
		q := &Request{}
		q.late.Store(c.late)
		q.proposals.Store(c.proposals)
		s := &API{Deps: Deps{Name: "csm1", Quorum: &c.quorum, State: &c.quorum}}
		again, err := s.missing(context.WithValue(t.Context(), requestKey{}, q), c.change, c.behind, none)
		if again != c.again || !fault.Is(err, c.code) || errors.Is(err, none) != (c.code == fault.NotFound) {
			t.Errorf("%s: %t, %v", c.name, again, err)
		}
	}
}

func TestAPublicReadThatFindsNothingDoesNotAskTheLeader(t *testing.T) {
	quorum := lagging{lag: 1}
	s := &API{Deps: Deps{Quorum: &quorum, State: &quorum}}
	read := s.answering(&huma.Operation{Method: http.MethodGet}, Public, handler{run: func(context.Context, any) (any, error) {
		return nil, fault.New(fault.NotFound, "no-policy", "there is none")
	}})
	if _, err := read(withRequest(t.Context(), &Request{api: s}), nil); err == nil || quorum.applied != 0 {
		t.Errorf("applied %d entries: %v", quorum.applied, err)
	}
}

package compliancecli

import (
	"errors"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func TestAnOutdatedAssessmentDoesNotPass(t *testing.T) {
	refused := errors.New("no permission")
	if got := checkAge(time.Hour, refused); !fault.Is(got, fault.Stale) {
		t.Errorf("after an hour: got %v, want a stale assessment", got)
	}
	if got := checkAge(5*time.Minute, refused); got != nil {
		t.Errorf("after five minutes: got %v, want no error", got)
	}
}

func TestTheWaitForAnAssessmentEndsWithoutATimeoutFlag(t *testing.T) {
	root := cli.Root()
	s := &cli.Session{Global: term.Of(root), Cmd: root}
	root.SetContext(t.Context())
	if err := errors.Join(root.ParseFlags(nil), limitWait(s)); err != nil {
		t.Fatal(err)
	}

	ctx, cancel := s.WaitContext()
	defer cancel()
	if _, limited := ctx.Deadline(); !limited || s.Timeout != term.DefaultTimeout {
		t.Errorf("got a deadline: %t, after %s; want one after %s", limited, s.Timeout, term.DefaultTimeout)
	}
}

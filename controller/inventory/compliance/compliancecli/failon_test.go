package compliancecli

import (
	"errors"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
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

package wording

import (
	"errors"
	"io"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestRewordingChangesOnlyTheWordsOfACopy(t *testing.T) {
	stored := fault.New(fault.Invalid, "bad-exceptions", "as stored").Do("resume it")

	got := fault.From(RotationRefusals.Reword(stored))
	if want := fault.New(fault.Invalid, "bad-exceptions", "a pause takes no exceptions").Do("resume it"); *got != *want {
		t.Errorf("got %#v, want %#v", got, want)
	}
	if stored.Message != "as stored" {
		t.Errorf("got the stored message %q, want it unchanged", stored.Message)
	}
}

func TestOtherErrorsAreNotReworded(t *testing.T) {
	for _, want := range []error{nil, io.EOF, fault.NoReason()} {
		if got := RotationRefusals.Reword(want); !errors.Is(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

package wording

import (
	"strings"
	"testing"
)

func TestEachCodeHasASentenceWithKnownFields(t *testing.T) {
	for code := Code(1); code < endOfCodes; code++ {
		if got := (Message{Code: code}).Or(""); got == "" || strings.Contains(got, "{") {
			t.Errorf("code %d: got %q, want a sentence without placeholders", code, got)
		}
	}
}

func TestHistoryKeepsWhatThePersonWrote(t *testing.T) {
	for stored, want := range map[string]string{
		"started (takeover, root to root): costs $1": "started the take-over by root: costs $1",
		"not waited for any more: seen-1: a: b":      "stopped waiting for seen-1: a: b",
		"paused: turned round: no":                   "paused: turned round: no",
	} {
		if got := History(stored); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

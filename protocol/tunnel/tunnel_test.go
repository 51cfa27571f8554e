package tunnel

import (
	"errors"
	"io"
	"strings"
	"testing"
)

func TestOutputOfLoginScriptsIsSkippedUpToALimit(t *testing.T) {
	for before, want := range map[string]error{
		"":                                nil,
		"Welcome\nno newline":             nil,
		strings.Repeat("x\n", MaxMessage): ErrNoGreeting,
	} {
		session, err := Connect(strings.NewReader(before+Greeting), io.Discard)
		if !errors.Is(err, want) {
			t.Errorf("after %.20q: %v, want %v", before, err, want)
		} else if err == nil {
			<-session.CloseChan() // the end of the input ends the session
		}
	}
	if _, err := Connect(strings.NewReader("csm-agent tunnel 2\n"), io.Discard); !errors.Is(err, ErrNoGreeting) {
		t.Errorf("another version: %v", err)
	}
}

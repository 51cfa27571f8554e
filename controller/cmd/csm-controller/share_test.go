package main

import (
	"io"
	"testing"
)

func TestOnlyTheEndOfTheShareProvesACopy(t *testing.T) {
	const share = "csm-recovery-1:abcdefghijklmnop"
	for _, c := range []struct {
		typed []string
		want  bool
	}{
		{[]string{"ijklmnop"}, true},
		{[]string{share}, true},
		{[]string{"", "mnop", "IJKLMNOP", "ijklmnop"}, true},
		{[]string{"", "p", "abcdefgh", "later"}, false},
	} {
		lines := make(chan string, len(c.typed))
		for _, line := range c.typed {
			lines <- line
		}

		if got := askForEnd(t.Context(), io.Discard, lines, []byte(share)); got != c.want || len(lines) > 0 {
			t.Errorf("%q: got %t with %d lines unread, want %t after the last", c.typed, got, len(lines), c.want)
		}
	}
}

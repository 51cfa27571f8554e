//go:build linux

package main

import (
	"strings"
	"testing"
)

func TestALongLineIsCutAfterAWord(t *testing.T) {
	for line, want := range map[string]string{
		strings.Repeat("ä", 100):          strings.Repeat("ä", 100),
		strings.Repeat("ä", 101):          strings.Repeat("ä", 99) + "…",
		strings.Repeat("certificate ", 9): strings.Repeat("certificate ", 8) + "…",
	} {
		if got := fit(line); got != want {
			t.Errorf("fit(%q): got %q, want %q", line, got, want)
		}
	}
}

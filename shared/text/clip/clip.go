// Package clip cuts a text to a limit. Every result is valid UTF-8, as protobuf requires of a string.
//
// Handlers of the replicated state store these results. Controllers of all releases must store the same bytes, so the
// result for a given text must never change.
package clip

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// Bytes returns at most limit bytes of s, cut between characters. Each run of invalid bytes becomes one U+FFFD.
func Bytes(s string, limit int) string {
	s = strings.ToValidUTF8(s, "\uFFFD")
	if len(s) <= limit {
		return s
	}
	for limit > 0 && !utf8.RuneStart(s[limit]) {
		limit--
	}
	return s[:limit]
}

// Ellipsis returns at most limit bytes of s, and ends a text that it cut with "…". Each invalid byte becomes U+FFFD.
// The limit must be at least 3.
func Ellipsis(s string, limit int) string {
	if s = repair(s); len(s) <= limit {
		return s
	}
	return Bytes(s, limit-len("…")) + "…"
}

// Runes returns at most limit characters of s. Each invalid byte becomes U+FFFD.
func Runes(s string, limit int) string { return repair(fmt.Sprintf("%.*s", limit, s)) }

func repair(s string) string {
	if utf8.ValidString(s) {
		return s
	}
	return string([]rune(s))
}

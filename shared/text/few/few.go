// Package few shortens a list for a reader: it names the first items, and counts the rest.
//
// Handlers of the replicated state store some of these texts, so the result for a given list must not change.
package few

import (
	"fmt"
	"strings"
)

// Join returns "a, b and 3 more".
func Join(items []string, limit int) string {
	return strings.Join(items[:min(len(items), limit)], ", ") + AndMore(len(items)-limit)
}

// AndMore returns " and 3 more" for a caller that has only counted the rest. It returns "" if there is no rest.
func AndMore(rest int) string {
	if rest <= 0 {
		return ""
	}
	return fmt.Sprintf(" and %d more", rest)
}

// Lines returns the first items, and the line "and 3 more". It does not modify items.
func Lines(items []string, limit int) []string {
	if len(items) <= limit {
		return items
	}
	return append(items[:limit:limit], fmt.Sprintf("and %d more", len(items)-limit))
}

// Items is like Lines, but ends with "3 more", for a caller that joins the items in its own way.
func Items(items []string, limit int) []string {
	if len(items) <= limit {
		return items
	}
	return append(items[:limit:limit], fmt.Sprintf("%d more", len(items)-limit))
}

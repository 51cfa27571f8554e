package few

import (
	"strings"
	"testing"
)

func TestAListIsShortenedOnlyAboveItsLimit(t *testing.T) {
	for _, c := range []struct{ list, join, lines, items string }{
		{},
		{list: "a b", join: "a, b", lines: "a|b", items: "a|b"},
		{list: "a b c", join: "a, b and 1 more", lines: "a|b|and 1 more", items: "a|b|1 more"},
		{list: "a b c d e", join: "a, b and 3 more", lines: "a|b|and 3 more", items: "a|b|3 more"},
	} {
		list := strings.Fields(c.list)

		if got := Join(list, 2); got != c.join {
			t.Errorf("Join(%q) = %q, want %q", c.list, got, c.join)
		}
		if got := strings.Join(Lines(list, 2), "|"); got != c.lines {
			t.Errorf("Lines(%q) = %q, want %q", c.list, got, c.lines)
		}
		if got := strings.Join(Items(list, 2), "|"); got != c.items {
			t.Errorf("Items(%q) = %q, want %q", c.list, got, c.items)
		}
		if got := strings.Join(list, " "); got != c.list {
			t.Errorf("the caller's list became %q, want %q", got, c.list)
		}
	}
}

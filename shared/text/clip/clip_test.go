package clip

import (
	"testing"
	"unicode/utf8"
)

// Released controllers store these results. See the package's comment before you change a row.
func TestCutsFallBetweenCharacters(t *testing.T) {
	for _, c := range []struct {
		text                   string
		limit                  int
		bytes, ellipsis, runes string
	}{
		{"", 3, "", "", ""},
		{"abcde", 5, "abcde", "abcde", "abcde"},
		{"abcdef", 5, "abcde", "ab…", "abcde"},
		{"äöüäöü", 5, "äö", "ä…", "äöüäö"},
		{"äöüäöü", 6, "äöü", "ä…", "äöüäöü"},
		{"🔑🔑", 3, "", "…", "🔑🔑"},
		{"a\xff\xfeb", 8, "a\uFFFDb", "a\uFFFD\uFFFDb", "a\uFFFD\uFFFDb"},
		{"ab\xffc", 4, "ab", "a…", "ab\uFFFDc"},
	} {
		got := [...]string{Bytes(c.text, c.limit), Ellipsis(c.text, c.limit), Runes(c.text, c.limit)}
		if want := [...]string{c.bytes, c.ellipsis, c.runes}; got != want {
			t.Errorf("%q to %d: got %q, want %q", c.text, c.limit, got, want)
		}
	}
}

func TestEveryCutIsValidAndWithinItsLimit(t *testing.T) {
	const text = "aä€🔑\x80\x80\x80\x80\xf0\x9f\x94z\xc3"
	for limit := 3; limit < 3*len(text); limit++ {
		for _, got := range []string{Bytes(text, limit), Ellipsis(text, limit)} {
			if len(got) > limit || !utf8.ValidString(got) {
				t.Errorf("to %d bytes: %q", limit, got)
			}
		}
	}
}

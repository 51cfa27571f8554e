package term

import (
	"strings"
	"unicode"

	"golang.org/x/text/width"
)

// clean makes untrusted text safe for one line of a terminal. It replaces line breaks and tabs with spaces, and removes
// control characters, bidirectional marks and other invisible characters.
func clean(s string) string {
	return strings.Map(func(r rune) rune {
		if r == '\n' || r == '\t' || r == '\u2028' || r == '\u2029' {
			return ' '
		}
		if r < 0x20 || r == 0x7f || (r >= 0x80 && r < 0xa0) || unicode.Is(unicode.Cf, r) {
			return -1
		}
		return r
	}, s)
}

// OneLine makes untrusted text safe to print on one line, by removing control characters and line breaks.
func OneLine(s string) string { return clean(s) }

// cleanText is clean for a text of several lines.
func cleanText(s string) string {
	lines := strings.Split(s, "\n")
	for i, l := range lines {
		cells := strings.Split(l, "\t")
		for j, c := range cells {
			cells[j] = clean(c)
		}
		lines[i] = strings.Join(cells, "\t")
	}
	return strings.Join(lines, "\n")
}

// Columns returns the display width of s. Wide East Asian characters count as two, and combining marks as zero.
func Columns(s string) (n int) {
	for _, r := range s {
		n += columns(r)
	}
	return n
}

func columns(r rune) int {
	if unicode.In(r, unicode.Mn, unicode.Me) {
		return 0
	}
	switch width.LookupRune(r).Kind() {
	case width.EastAsianWide, width.EastAsianFullwidth:
		return 2
	}
	return 1
}

// Cut shortens s to at most most columns. A shortened text ends in "…".
func Cut(s string, most int) string {
	if Columns(s) <= most {
		return s
	}
	n := 0
	for i, r := range s {
		if n += columns(r); n > most-1 {
			if most < 1 {
				return ""
			}
			return s[:i] + "…"
		}
	}
	return s
}

// Wrap breaks s between words into lines of at most most columns. It splits a word that is longer than a line.
func Wrap(s string, most int) (out []string) {
	most = max(most, 2)
	line := ""
	for _, word := range strings.Fields(clean(s)) {
		for {
			switch {
			case line == "" && Columns(word) <= most:
				line = word
			case line != "" && Columns(line)+1+Columns(word) <= most:
				line += " " + word
			case line != "":
				out, line = append(out, line), ""
				continue
			default:
				head := prefix(word, most)
				out, word = append(out, head), word[len(head):]
				continue
			}
			break
		}
	}
	return append(out, line)
}

// prefix is as much of a word as fits.
func prefix(word string, most int) string {
	n := 0
	for i, r := range word {
		if n += columns(r); n > most {
			return word[:i]
		}
	}
	return word
}

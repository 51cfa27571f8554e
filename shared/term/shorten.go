package term

import "fmt"

// These limits make an error fit on an 80 by 24 terminal, with its labels and the prompt.
const (
	rowWidth    = 72
	messageRows = 17
	remedyRows  = 6
)

// shorten leaves out the middle of a text that needs more than the given rows. The start of an error says what failed, and
// its end says why.
func shorten(text string, rows int) string {
	chars := []rune(text)
	starts := rowStarts(chars)
	if len(starts) <= rows {
		return text
	}
	const tailRows = 2
	headEnd, tailStart := starts[rows-tailRows-1], starts[len(starts)-tailRows]
	head := string(chars[:headEnd])
	if chars[headEnd-1] != '\n' {
		head += "\n"
	}
	return fmt.Sprintf("%s[%d characters left out; -v shows them]\n%s", head, tailStart-headEnd, string(chars[tailStart:]))
}

// rowStarts returns the index at which each row begins when long lines wrap.
func rowStarts(chars []rune) []int {
	starts := []int{0}
	for i := 1; i < len(chars); i++ {
		if chars[i-1] == '\n' || i-starts[len(starts)-1] >= rowWidth && chars[i] != '\n' {
			starts = append(starts, i)
		}
	}
	return starts
}

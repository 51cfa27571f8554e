package term

import (
	"cmp"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/term"
)

// minWrapWidth is the narrowest column in which a wrapped sentence is still easy to read.
const minWrapWidth = 32

var (
	// unbroken matches the pieces that a line break must not split: code in backquotes, a command, or else a word.
	unbroken = regexp.MustCompile("[^\\s`]*`[^`]*`[^\\s`]*" + `|csm(?:-agent|-controller)? [a-z-][^;]*;?|\S+`)
	// pasted matches a flag, a comment, a relative path or an encoded key. Their line is probably meant for a shell or a file.
	pasted = regexp.MustCompile(`^--?[a-zA-Z]|^#$|^\./|^[A-Za-z0-9+/=]{66,}$`)
	// lineLabel matches a line's indentation and its label, such as "  do:  ", or the time and phase of a timeline.
	lineLabel = regexp.MustCompile(`^ *(?:[a-z]{1,8}: +|[a-z-]{1,12}  +|- |critical |\d{4}-\S+ \S+ \S+  \S+ +)?`)
)

// terminalWidth returns the number of columns of w. It is 0 for a pipe, a file, and a terminal that reports no size.
func terminalWidth(w io.Writer) int {
	f, ok := w.(*os.File)
	if !ok {
		return 0
	}

	width, _, err := term.GetSize(int(f.Fd()))
	if err != nil {
		return 0
	}
	return width
}

// fill breaks a text that starts at column indent, and indents the further lines. Width 0 means no limit. Unlike Wrap it
// never splits a word or a command, so that they can be copied.
func fill(text string, indent, width int) string {
	if width == 0 || indent+Columns(text) <= width {
		return text
	}

	var lines []string
	for _, piece := range unbroken.FindAllString(text, -1) {
		if last := len(lines) - 1; last >= 0 && indent+Columns(lines[last])+1+Columns(piece) <= width {
			lines[last] += " " + piece
		} else {
			lines = append(lines, piece)
		}
	}
	return strings.Join(lines, "\n"+strings.Repeat(" ", indent))
}

// fillSentence is fill for a line that may be another program's command or a key, which it leaves whole.
func fillSentence(text string, indent, width int) string {
	if width == 0 || slices.ContainsFunc(unbroken.FindAllString(text, -1), pasted.MatchString) {
		return text
	}
	return fill(text, indent, width)
}

// fillProse breaks each long line of a text, and aligns the rest behind the line's label.
func fillProse(text string, width int) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		label := lineLabel.FindString(line)
		lines[i] = label + fillSentence(line[len(label):], len(label), width)
	}
	return strings.Join(lines, "\n")
}

// tableLayout places the columns of a table, by their indexes.
type tableLayout struct {
	columns []Column
	widths  []int
	// beside holds the columns that have a heading. Each cell of the others gets a labelled line below its row.
	beside, below []int
	limit         int
	color         bool
}

// layout moves the widest columns below their rows until the others fit into limit. The first column always stays.
func (t *Table) layout(wide, color bool, limit int) tableLayout {
	l := tableLayout{columns: t.Columns, widths: make([]int, len(t.Columns)), limit: limit, color: color}
	for i, c := range t.Columns {
		if c.Wide && !wide {
			continue
		}

		l.beside, l.widths[i] = append(l.beside, i), Columns(c.Name)
		for _, row := range t.Rows {
			l.widths[i] = max(l.widths[i], Columns(cellAt(row, i)))
		}
	}

	for limit > 0 && len(l.beside) > 1 && !l.fits(t.Rows) {
		widest := slices.MaxFunc(l.beside[1:], func(a, b int) int { return cmp.Or(l.widths[a]-l.widths[b], a-b) })
		l.beside = slices.DeleteFunc(l.beside, func(i int) bool { return i == widest })
		l.below = append(l.below, widest)
	}
	slices.Sort(l.below)
	return l
}

// lastColumn returns the index of the last column with a heading, and where it starts.
func (l tableLayout) lastColumn() (index, start int) {
	for _, i := range l.beside[:len(l.beside)-1] {
		start += l.widths[i] + 2
	}
	return l.beside[len(l.beside)-1], start
}

// fits reports whether the columns with a heading fit. The last one may wrap if no column is below the rows.
func (l tableLayout) fits(rows [][]string) bool {
	last, start := l.lastColumn()
	room := l.limit - start
	if l.widths[last] <= room {
		return true
	}
	if room < minWrapWidth || len(l.below) > 0 {
		return false
	}

	return !slices.ContainsFunc(rows, func(row []string) bool {
		return slices.ContainsFunc(unbroken.FindAllString(cellAt(row, last), -1), func(piece string) bool { return Columns(piece) > room })
	})
}

// line returns the cells that stand beside each other, with two spaces between them and none at the end.
func (l tableLayout) line(cell func(i int) (string, Style)) string {
	var b strings.Builder
	last, start := l.lastColumn()
	for _, i := range l.beside {
		text, style := cell(i)
		pad := strings.Repeat(" ", max(l.widths[i]-Columns(text), 0))
		switch {
		case l.columns[i].Right:
			b.WriteString(pad + paint(text, style, l.color) + "  ")
		case i == last:
			b.WriteString(paint(fill(text, start, l.limit), style, l.color))
		default:
			b.WriteString(paint(text, style, l.color) + pad + "  ")
		}
	}
	return strings.TrimRight(b.String(), " ") + "\n"
}

func (l tableLayout) row(row []string) string {
	out := l.line(func(i int) (string, Style) {
		text := cmp.Or(cellAt(row, i), "-")
		return text, l.columns[i].styleOf(text)
	})

	for _, i := range l.below {
		if text := cellAt(row, i); text != "" {
			label := "  " + strings.ToLower(l.columns[i].Name) + ": "
			out += paint(label, Dim, l.color) + paint(fill(text, Columns(label), l.limit), l.columns[i].styleOf(text), l.color) + "\n"
		}
	}
	return out
}

func (c Column) styleOf(cell string) Style {
	if c.Style == nil {
		return Plain
	}
	return c.Style(cell)
}

func cellAt(row []string, i int) string {
	if i >= len(row) {
		return ""
	}
	return clean(row[i])
}

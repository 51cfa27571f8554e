package term

import (
	"fmt"
	"io"
	"strings"
)

// Column of a table.
type Column struct {
	Name string
	// Wide shows it with -o wide only.
	Wide bool
	// Right aligns figures.
	Right bool
	// Style colours a cell on a terminal.
	Style func(cell string) Style
}

// Style is how a cell looks on a terminal.
type Style int

// Styles.
const (
	Plain Style = iota
	Good
	Warn
	Bad
	Dim
	Strong
)

var escapes = [...]string{Good: "\x1b[32m", Warn: "\x1b[33m", Bad: "\x1b[31m", Dim: "\x1b[2m", Strong: "\x1b[1m"}

// Table is columns and rows of the same length.
type Table struct {
	Columns []Column
	Rows    [][]string
}

// Add appends a row.
func (t *Table) Add(cells ...string) { t.Rows = append(t.Rows, cells) }

// write prints the table within limit columns. With limit 0, each row is one line.
func (t *Table) write(w io.Writer, wide, color bool, limit int) error {
	l := t.layout(wide, color, limit)
	if len(l.beside) == 0 {
		return nil
	}

	var b strings.Builder
	b.WriteString(l.line(func(i int) (string, Style) { return clean(t.Columns[i].Name), Dim }))
	for _, row := range t.Rows {
		b.WriteString(l.row(row))
	}

	_, err := io.WriteString(w, b.String())
	return err
}

func paint(s string, st Style, color bool) string {
	if !color || st == Plain {
		return s
	}
	return escapes[st] + s + "\x1b[0m"
}

// Paint returns s in the style if color is true, and otherwise unchanged.
func (st Style) Paint(s string, color bool) string { return paint(s, st, color) }

// Pairs are lines of "key: value" for one thing, aligned.
type Pairs [][2]string

// Add appends a line; an empty value is left out.
func (p *Pairs) Add(key, format string, args ...any) {
	if v := fmt.Sprintf(format, args...); v != "" {
		*p = append(*p, [2]string{key, v})
	}
}

func (p Pairs) write(w io.Writer, limit int) error {
	width := 0
	for _, kv := range p {
		width = max(width, Columns(kv[0]))
	}
	var b strings.Builder
	for _, kv := range p {
		lines := strings.Split(kv[1], "\n")
		fmt.Fprintf(&b, "%s:%s  %s\n", kv[0], strings.Repeat(" ", width-Columns(kv[0])), fillSentence(clean(lines[0]), width+3, limit))
		for _, l := range lines[1:] {
			fmt.Fprintf(&b, "%s   %s\n", strings.Repeat(" ", width), fillSentence(clean(l), width+3, limit))
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

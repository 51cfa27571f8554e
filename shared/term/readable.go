package term

import (
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

var (
	// verbatim matches what the reader may type: code in backquotes, a command, a flag's value and an example.
	verbatim = regexp.MustCompile("`[^`]*`" + `|\bcsm(?:-agent|-controller)? [a-z-][^;\n]*|(?:--[a-z-]+|\blike|such as|for example) \S+`)
	// token matches a word without the punctuation around it.
	token      = regexp.MustCompile(`[^\s("]*[^\s()",;:.]`)
	goDuration = regexp.MustCompile(`^(?:\d+h)?\d+m[\d.]+s$|^\d+\.\d{4,}m?s$`)
)

// Readable rewrites the names, durations and times in a message for stderr. Controllers cannot do that: they do not know the
// reader's tenant and time zone, and some of their texts are replicated.
//
// Pipes, the formats other than table, and -v keep the exact values.
func (g *Global) Readable(text string) string { return g.wording(g.Err).rewrite("", text) }

// Fitted is Readable for prose of several lines, which it also breaks at the width of the terminal.
func (g *Global) Fitted(text string) string {
	return fillProse(cleanText(g.Readable(text)), terminalWidth(g.Err))
}

// wording says how to rewrite texts. Nil leaves them as they are.
type wording struct {
	tenant string
	typed  string
	zone   *time.Location // nil keeps RFC 3339
}

// wording rewrites only for a terminal: scripts read piped results and notes.
func (g *Global) wording(w io.Writer) *wording {
	if !Terminal(w) {
		return nil
	}
	return g.errorWording(w)
}

// errorWording also rewrites for a pipe, except the times. Scripts read an error's reason and exit code, not its text.
func (g *Global) errorWording(w io.Writer) *wording {
	switch {
	case g.Verbose || g.Format() != "table":
		return nil
	case Terminal(w):
		return &wording{tenant: g.ImpliedTenant, typed: g.typed, zone: time.Local}
	}
	return &wording{tenant: g.ImpliedTenant, typed: g.typed}
}

// rewrite takes the heading under which the text is shown, if it has one.
func (w *wording) rewrite(heading, text string) string {
	if w == nil {
		return text
	}
	var out strings.Builder
	kept, done := verbatim.FindAllStringIndex(text, -1), 0
	for _, at := range token.FindAllStringIndex(text, -1) {
		for len(kept) > 0 && kept[0][1] <= at[0] {
			kept = kept[1:]
		}
		if len(kept) > 0 && kept[0][0] < at[1] {
			continue
		}
		before := text[:at[0]]
		if before == "" {
			before = heading
		}
		out.WriteString(text[done:at[0]] + w.word(before, text[at[0]:at[1]]))
		done = at[1]
	}
	return out.String() + text[done:]
}

// remedy rewrites only durations: the reader may have to type a remedy's names and times as they are.
func (w *wording) remedy(text string) string {
	if w == nil {
		return text
	}
	return new(wording).rewrite("", text)
}

func (w *wording) word(before, word string) string {
	if strings.Contains(w.typed, " "+word+" ") {
		return word
	}
	quoted := strings.HasSuffix(before, `"`)
	if kind, short, ok := shortName(w.tenant, word); ok {
		if quoted {
			short, _, _ = strings.Cut(short, " ")
		}
		if quoted || endsWithKind(before, kind) {
			return short
		}
		return kind + " " + short
	}
	if quoted {
		return word
	}
	if d, err := time.ParseDuration(word); err == nil && goDuration.MatchString(word) {
		return duration.Format(d)
	}
	if t, err := time.Parse(time.RFC3339, word); err == nil && w.zone != nil && !t.Equal(never) {
		return t.In(w.zone).Format("2006-01-02 15:04:05 MST")
	}
	return word
}

// view rewrites a table or pairs. Text may be a file or a script, so it must be marked as Prose.
func (w *wording) view(v View) View {
	if w == nil {
		return v
	}
	if v.Table != nil {
		table := &Table{Columns: v.Table.Columns}
		for _, row := range v.Table.Rows {
			row = slices.Clone(row)
			for i := range min(len(row), len(table.Columns)) {
				row[i] = w.rewrite(table.Columns[i].Name, row[i])
			}
			table.Add(row...)
		}
		v.Table = table
	}
	if v.Prose {
		v.Text = w.rewrite("", v.Text)
	}
	v.Pairs = slices.Clone(v.Pairs)
	for i, pair := range v.Pairs {
		v.Pairs[i][1] = w.rewrite(pair[0], pair[1])
	}
	return v
}

// Package document is the one model of a report, and its renderers for PDF, HTML, CSV and JSON.
//
// All text is untrusted. No renderer interprets it, and none drops a character without showing that it did.
package document

import (
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// MaxPrintedRows is how many rows of a table PDF and HTML show. They say how many more there are.
const MaxPrintedRows = 2000

// Document is a report before it is rendered.
type Document struct {
	Title    string          `json:"title"`
	Subtitle string          `json:"subtitle,omitempty"`
	Tenant   string          `json:"tenant"`
	Actor    string          `json:"actor" doc:"the user whose rights the report used"`
	Time     time.Time       `json:"time"`
	Sections []ReportSection `json:"sections"`
}

// ReportSection is a part of a document. Renderers show its fields in this order, and each is optional.
type ReportSection struct {
	Title   string         `json:"title,omitempty"`
	Text    []string       `json:"text,omitempty" doc:"paragraphs"`
	Figures []ReportFigure `json:"figures,omitempty"`
	Chart   *ReportChart   `json:"chart,omitempty"`
	Table   *ReportTable   `json:"table,omitempty"`
	Code    string         `json:"code,omitempty" doc:"text whose lines and characters matter, such as a signed note"`
}

// ReportFigure is a headline number.
type ReportFigure struct {
	Label string `json:"label"`
	Value string `json:"value"`
	Tone  Tone   `json:"tone,omitempty"`
}

// The kinds of charts.
const (
	Bar  = "bar"
	Line = "line"
)

// ReportChart has one value of each series for each label. Bars stack their series.
type ReportChart struct {
	Kind   string         `json:"kind" enum:"bar,line"`
	Labels []string       `json:"labels"`
	Series []ReportSeries `json:"series"`
}

// ReportSeries is a named list of values.
type ReportSeries struct {
	Name   string    `json:"name"`
	Tone   Tone      `json:"tone,omitempty"`
	Values []float64 `json:"values"`
}

// ReportTable holds rows whose cells are a string, an int, a float64, a time.Time or nil.
type ReportTable struct {
	Columns []ReportColumn `json:"columns"`
	Rows    [][]any        `json:"rows"`
	// Empty replaces a table without rows in PDF and HTML.
	Empty string `json:"empty,omitempty"`
	// Main marks the one table that CSV holds.
	Main bool `json:"main,omitempty"`
	// DataOnly leaves the table out of PDF and HTML.
	DataOnly bool `json:"-"`
	// Attachment is the name under which PDF and HTML carry all rows as a CSV file.
	Attachment string `json:"-"`
}

// Add appends a row.
func (t *ReportTable) Add(cells ...any) { t.Rows = append(t.Rows, cells) }

// Type is the type of a column's cells.
type Type string

// The types. Status is text that ToneOf colours.
const (
	Text   Type = "text"
	Status Type = "status"
	Number Type = "number"
	Time   Type = "time"
)

// ReportColumn describes the cells at one position of each row.
type ReportColumn struct {
	Name  string `json:"name" example:"notAfter"`
	Title string `json:"title" example:"Expires"`
	Type  Type   `json:"type" enum:"text,status,number,time"`
	// DataOnly leaves the column out of PDF and HTML.
	DataOnly bool `json:"-"`
}

// printed returns the table as PDF and HTML show it, and a note if that lacks rows.
func (t *ReportTable) printed() (columns []ReportColumn, rows [][]string, note string) {
	rows = make([][]string, min(len(t.Rows), MaxPrintedRows))
	for i, c := range t.Columns {
		if c.DataOnly {
			continue
		}
		columns = append(columns, c)
		for r := range rows {
			text := visible(Format(t.Rows[r][i], time.DateOnly))
			if c.Type == Status && text == "not-met" {
				text = "not met"
			}
			rows[r] = append(rows[r], text)
		}
	}
	switch {
	case len(rows) == 0:
		note = t.Empty
	case len(rows) < len(t.Rows):
		note = fmt.Sprintf("These are the first %d of %d rows. The JSON format holds all of them.", len(rows), len(t.Rows))
	}
	return columns, rows, note
}

// Format returns a cell as text. Times are in UTC and use the layout.
func Format(cell any, layout string) string {
	switch v := cell.(type) {
	case nil:
		return ""
	case string:
		return v
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case time.Time:
		return v.UTC().Format(layout)
	}
	return fmt.Sprint(cell)
}

// visible spells out control characters, and those that change the writing direction of the text around them.
func visible(s string) string {
	return spellOut(s, func(r rune) bool {
		return r != '\n' && (unicode.IsControl(r) || unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp))
	})
}

// spellOut replaces the selected characters by their code points, such as [U+1F512].
func spellOut(s string, selects func(rune) bool) string {
	if !strings.ContainsFunc(s, selects) {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		if selects(r) {
			fmt.Fprintf(&b, "[%U]", r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// byline says whose report this is.
func (d *Document) byline() string {
	line := d.Time.UTC().Format("2 January 2006, 15:04 UTC") + "  ·  " + d.Actor
	if d.Tenant == "" {
		return line
	}
	return "Tenant " + d.Tenant + "  ·  " + line
}

// WriteJSON writes the whole document.
func (d *Document) WriteJSON(w io.Writer) error { return json.NewEncoder(w).Encode(d) }

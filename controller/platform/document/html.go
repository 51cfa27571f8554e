package document

import (
	_ "embed"
	"encoding/base64"
	"html/template"
	"io"
	"sync"
)

//go:embed report.html
var pageSource string

type printedTable struct {
	Columns []ReportColumn
	Rows    [][]string
	Note    string
}

var page = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("report").Funcs(template.FuncMap{
		"visible": visible,
		"toneOf":  ToneOf,
		"byline":  (*Document).byline,
		"draw":    func(c *ReportChart) drawing { return c.draw(620) },
		"attachment": func(t *ReportTable) template.URL {
			return template.URL("data:text/csv;base64," + base64.StdEncoding.EncodeToString(t.attachment()))
		},
		"printed": func(t *ReportTable) (p printedTable) {
			p.Columns, p.Rows, p.Note = t.printed()
			return p
		},
	}).Parse(pageSource))
})

// WriteHTML writes one page that loads nothing and runs no script.
func (d *Document) WriteHTML(w io.Writer) error { return page().Execute(w, d) }

package sections

import (
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// MinuteLayout is how reports print the time of an observation.
const MinuteLayout = "2 Jan 2006, 15:04"

// FirstLines joins the first n lines, and says how many more there are.
func FirstLines(lines []string, n int) string { return strings.Join(few.Lines(lines, n), "\n") }

// TimeCell leaves the cell of a zero time empty.
func TimeCell(t time.Time) any {
	if t.IsZero() {
		return nil
	}
	return t.UTC()
}

// Column returns a column that every format shows.
func Column(name, title string, kind document.Type) document.ReportColumn {
	return document.ReportColumn{Name: name, Title: title, Type: kind}
}

// DataColumn returns a column that PDF and HTML leave out.
func DataColumn(name string) document.ReportColumn {
	return document.ReportColumn{Name: name, Title: name, Type: document.Text, DataOnly: true}
}

// Figure returns a count that has its tone unless it is zero.
func Figure(label string, n int, tone document.Tone) document.ReportFigure {
	if n == 0 {
		tone = ""
	}
	return document.ReportFigure{Label: label, Value: document.Format(n, ""), Tone: tone}
}

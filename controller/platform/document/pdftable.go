package document

import "strings"

const (
	cellPadding = 5.0
	pillPadding = 5.0
)

var (
	cellStyle   = style{regular, 8, ink}
	columnStyle = style{bold, 7.5, muted}
	pillStyle   = style{bold, 7, ink}
)

// grid is the columns of a table with their widths, padding included.
type grid struct {
	columns []ReportColumn
	widths  []float64
}

func (p *printer) table(t *ReportTable) {
	columns, rows, note := t.printed()
	if len(rows) > 0 {
		g := grid{columns, p.columnWidths(columns, rows)}
		p.need(64)
		p.y += 2
		p.tableHead(g)
		for _, row := range rows {
			p.tableRow(g, row)
		}
		p.y += 10
	}
	if note != "" {
		p.paragraph(noteStyle, note)
	}
}

// columnWidths gives each column the width of its longest line if that fits. Otherwise the widest columns share what the
// others leave.
func (p *printer) columnWidths(columns []ReportColumn, rows [][]string) []float64 {
	widths := make([]float64, len(columns))
	total := 0.0
	for i, c := range columns {
		widths[i] = p.measure(columnStyle, c.Title)
		for _, row := range rows {
			for line := range strings.SplitSeq(p.printable(cellStyle, row[i]), "\n") {
				widths[i] = max(widths[i], p.measure(cellStyle, line))
			}
		}
		if widths[i] += 2 * cellPadding; c.Type == Status {
			widths[i] += 2 * pillPadding
		}
		total += widths[i]
	}
	for limit := p.width; total > p.width; limit-- {
		total = 0
		for i := range widths {
			widths[i] = min(widths[i], limit)
			total += widths[i]
		}
	}
	for i := range widths {
		widths[i] *= p.width / total
	}
	return widths
}

// wrapRow returns the lines of each cell, and the most lines that one has.
func (p *printer) wrapRow(g grid, s style, row []string) (cells [][]string, height int) {
	for i, text := range row {
		cells = append(cells, p.wrap(s, text, g.widths[i]-2*cellPadding))
		height = max(height, len(cells[i]))
	}
	return cells, height
}

func (p *printer) tableHead(g grid) {
	var titles []string
	for _, c := range g.columns {
		titles = append(titles, c.Title)
	}
	cells, lines := p.wrapRow(g, columnStyle, titles)
	p.fill(sunken, margin, p.y, p.width, float64(lines)*columnStyle.leading()+8, 0)
	p.y += 4
	for n := range lines {
		p.tableLine(g, columnStyle, cells, n)
	}
	p.y += 4
}

// tableRow keeps a row on one page, unless it is taller than half a page.
func (p *printer) tableRow(g grid, row []string) {
	turnIfNeeded := func(height float64) {
		if p.y+height > p.bottom {
			p.newPage()
			p.tableHead(g)
		}
	}
	cells, lines := p.wrapRow(g, cellStyle, row)
	turnIfNeeded(min(float64(lines)*cellStyle.leading()+9, p.bottom/2))
	p.y += 4.5
	for n := range lines {
		turnIfNeeded(cellStyle.leading())
		p.tableLine(g, cellStyle, cells, n)
	}
	p.y += 4
	p.fill(rule, margin, p.y, p.width, 0.5, 0)
}

// tableLine prints line n of each cell.
func (p *printer) tableLine(g grid, s style, cells [][]string, n int) {
	x, baseline := margin, p.y+s.size
	for i, lines := range cells {
		switch kind := g.columns[i].Type; {
		case n >= len(lines) || lines[n] == "":
		case kind == Number:
			p.write(s, x+g.widths[i]-cellPadding-p.measure(s, lines[n]), baseline, lines[n])
		case kind == Status && s == cellStyle:
			colors, pill := palettes[ToneOf(lines[n])], pillStyle
			pill.color = colors.text
			p.fill(colors.soft, x+cellPadding, p.y-0.5, p.measure(pill, lines[n])+2*pillPadding, 11.5, 5.5)
			p.write(pill, x+cellPadding+pillPadding, baseline-0.3, lines[n])
		default:
			p.write(s, x+cellPadding, baseline, lines[n])
		}
		x += g.widths[i]
	}
	p.y += s.leading()
}

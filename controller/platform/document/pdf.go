package document

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"codeberg.org/go-pdf/fpdf"
)

// Lengths are in points.
const (
	margin       = 46.0
	footerHeight = 56.0
	// maxPortraitColumns is the number of columns beyond which the pages are turned.
	maxPortraitColumns = 7
)

var (
	bodyStyle    = style{regular, 9.5, ink}
	noteStyle    = style{regular, 8.5, muted}
	headingStyle = style{bold, 13, ink}
	codeStyle    = style{mono, 6.8, ink}
)

// printer lays out a document from top to bottom.
type printer struct {
	pdf   *fpdf.Fpdf
	faces map[string]*face
	// width is that of the text, bottom is where the footer begins, and y is where the next element begins.
	width, bottom, y float64
	// spelledOut is set once a character was replaced by its code point.
	spelledOut  bool
	attachments []fpdf.Attachment
}

// WritePDF writes A4 pages with embedded fonts and a bookmark for each section.
func (d *Document) WritePDF(w io.Writer) error {
	p := &printer{pdf: fpdf.New(d.orientation(), "pt", "A4", ""), faces: map[string]*face{}}
	width, height := p.pdf.GetPageSize()
	p.width, p.bottom = width-2*margin, height-footerHeight
	p.pdf.SetAutoPageBreak(false, 0)
	p.pdf.SetTitle(p.printable(bodyStyle, d.Title), true)
	p.pdf.SetCreator("Cassandra Security Manager", false)
	p.pdf.SetLang("en")
	p.pdf.SetCreationDate(d.Time)
	p.pdf.SetModificationDate(d.Time)
	p.newPage()
	p.head(d)
	for _, s := range d.Sections {
		p.section(s)
	}
	if p.spelledOut {
		p.y += 8
		p.paragraph(noteStyle, "A character that this file's fonts lack appears as its Unicode number in brackets. "+
			"The HTML and JSON formats hold the character itself.")
	}
	p.footers(d)
	p.pdf.SetAttachments(p.attachments)
	return p.pdf.Output(w)
}

func (d *Document) orientation() string {
	for _, s := range d.Sections {
		if s.Table == nil || s.Table.DataOnly {
			continue
		}
		shown := slices.DeleteFunc(slices.Clone(s.Table.Columns), func(c ReportColumn) bool { return c.DataOnly })
		if len(shown) > maxPortraitColumns {
			return "L"
		}
	}
	return "P"
}

func (p *printer) newPage() {
	p.pdf.AddPage()
	p.y = margin
}

// need starts a new page unless this one has room for the height.
func (p *printer) need(height float64) {
	if p.y+height > p.bottom && p.y > margin {
		p.newPage()
	}
}

func (p *printer) fill(c color, x, y, w, h, radius float64) {
	p.pdf.SetFillColor(c.r, c.g, c.b)
	if radius == 0 {
		p.pdf.Rect(x, y, w, h, "F")
		return
	}
	p.pdf.RoundedRect(x, y, w, h, radius, "1234", "F")
}

func (p *printer) paragraph(s style, text string) {
	for _, line := range p.wrap(s, text, p.width) {
		p.need(s.leading())
		p.write(s, margin, p.y+s.size, line)
		p.y += s.leading()
	}
	p.y += 5
}

func (p *printer) head(d *Document) {
	p.fill(brand, 0, 0, p.width+2*margin, 7, 0)
	p.paragraph(style{bold, 8.5, brand}, "Cassandra Security Manager")
	p.paragraph(style{bold, 22, ink}, d.Title)
	p.y -= 5
	if d.Subtitle != "" {
		p.paragraph(style{regular, 11, muted}, d.Subtitle)
	}
	p.paragraph(noteStyle, d.byline())
	p.fill(rule, margin, p.y+3, p.width, 0.8, 0)
	p.y += 16
}

func (p *printer) footers(d *Document) {
	s := style{regular, 7.5, muted}
	title := p.printable(s, shorten(d.Title, p.width/2)+"  ·  "+cmp.Or(d.Tenant, d.Actor))
	for page, pages := 1, p.pdf.PageCount(); page <= pages; page++ {
		p.pdf.SetPage(page)
		p.fill(rule, margin, p.bottom+14, p.width, 0.6, 0)
		p.write(s, margin, p.bottom+28, title)
		number := fmt.Sprintf("Page %d of %d", page, pages)
		p.write(s, margin+p.width-p.measure(s, number), p.bottom+28, number)
	}
}

func (p *printer) section(s ReportSection) {
	var chart drawing
	if s.Chart != nil {
		chart = s.Chart.draw(p.width)
	}
	if s.Title != "" {
		p.y += 10
		// A heading stays with the beginning of its content.
		p.need(40 + 28*float64(len(s.Text)) + max(chart.Height, 56))
		p.bookmark(s.Title)
		p.paragraph(headingStyle, s.Title)
	}
	for _, text := range s.Text {
		p.paragraph(bodyStyle, text)
	}
	p.figures(s.Figures)
	p.chart(chart)
	if s.Table != nil && !s.Table.DataOnly {
		p.table(s.Table)
	}
	if content := s.Table.attachment(); content != nil {
		p.attachments = append(p.attachments, fpdf.Attachment{Filename: s.Table.Attachment, Content: content})
		p.paragraph(noteStyle, "Attached to this PDF: "+s.Table.Attachment+". If your viewer shows no attachments, use the HTML format.")
	}
	p.code(s.Code)
}

func (p *printer) bookmark(title string) {
	// fpdf encodes a bookmark for the current font, which must be a Unicode one. head has loaded it.
	p.pdf.SetFont(bold, "", headingStyle.size)
	p.pdf.Bookmark(p.printable(headingStyle, title), 0, p.y)
}

func (p *printer) figures(all []ReportFigure) {
	const gap, height, perRow = 7.0, 50.0, 5
	for row := range slices.Chunk(all, perRow) {
		p.need(height + gap)
		p.y += 2
		width := (p.width+gap)/float64(min(len(all), perRow)) - gap
		for i, f := range row {
			x, colors := margin+float64(i)*(width+gap), palettes[f.Tone]
			p.fill(colors.soft, x, p.y, width, height, 4)
			p.write(style{regular, 7.5, muted}, x+9, p.y+16, f.Label)
			p.write(style{bold, 17, colors.text}, x+9, p.y+38, f.Value)
		}
		p.y += height + gap + 4
	}
}

func (p *printer) chart(d drawing) {
	if d.Height == 0 {
		return
	}
	p.need(d.Height + 4)
	top := p.y + 4
	p.pdf.SetLineCapStyle("round")
	for _, line := range d.Paths {
		p.pdf.SetDrawColor(line.Color.r, line.Color.g, line.Color.b)
		p.pdf.SetLineWidth(line.Width)
		for i, to := range line.Points[1:] {
			p.pdf.Line(margin+line.Points[i].X, top+line.Points[i].Y, margin+to.X, top+to.Y)
		}
	}
	for _, b := range d.Boxes {
		p.fill(b.Color, margin+b.X, top+b.Y, b.W, b.H, 0)
	}
	s := style{regular, labelSize, muted}
	for _, l := range d.Labels {
		text := p.printable(s, l.Text)
		shift := map[string]float64{"middle": 0.5, "end": 1}[l.Anchor] * p.measure(s, text)
		p.write(s, max(margin+l.X-shift, margin), top+l.Y, text)
	}
	p.y = top + d.Height + 10
}

func (p *printer) code(text string) {
	if text == "" {
		return
	}
	lines := slices.Concat([]string{""}, p.wrap(codeStyle, strings.TrimRight(text, "\n"), p.width-18), []string{""})
	p.need(float64(len(lines)) * codeStyle.leading())
	for _, line := range lines {
		p.need(codeStyle.leading())
		p.fill(sunken, margin, p.y, p.width, codeStyle.leading()+0.5, 0)
		p.write(codeStyle, margin+9, p.y+codeStyle.size, line)
		p.y += codeStyle.leading()
	}
	p.y += 10
}

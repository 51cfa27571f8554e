package document

import (
	"bytes"
	"compress/gzip"
	_ "embed"
	"io"
	"strings"

	"golang.org/x/image/font"
	"golang.org/x/image/font/gofont/gobold"
	"golang.org/x/image/font/gofont/gomono"
	"golang.org/x/image/font/gofont/goregular"
	"golang.org/x/image/font/sfnt"
	"golang.org/x/image/math/fixed"
)

//go:embed font/DroidSansFallbackFull.ttf.gz
var compressedFallback []byte

// The font families. fallback has the Chinese and Japanese characters.
const (
	regular  = "regular"
	bold     = "bold"
	mono     = "mono"
	fallback = "fallback"
)

// style is how text looks. Its size is in points.
type style struct {
	family string
	size   float64
	color  color
}

func (s style) leading() float64 { return s.size * 1.4 }

// face is a font that one PDF has loaded.
type face struct {
	ttf  []byte
	font *sfnt.Font
	// widths holds advances in units of the font size, and -1 for characters that the font lacks.
	widths   map[rune]float64
	embedded bool
}

func loadFace(family string) (f *face, err error) {
	f = &face{widths: map[rune]float64{}}
	f.ttf = map[string][]byte{regular: goregular.TTF, bold: gobold.TTF, mono: gomono.TTF}[family]
	if family == fallback {
		r, err := gzip.NewReader(bytes.NewReader(compressedFallback))
		if err != nil {
			return f, err
		}
		if f.ttf, err = io.ReadAll(r); err != nil {
			return f, err
		}
	}
	f.font, err = sfnt.Parse(f.ttf)
	return f, err
}

func (f *face) width(r rune) float64 {
	w, known := f.widths[r]
	if known {
		return w
	}
	w = -1
	// fpdf cannot write characters beyond the Basic Multilingual Plane.
	if f.font != nil && r < 0xffff {
		if glyph, _ := f.font.GlyphIndex(nil, r); glyph != 0 {
			advance, _ := f.font.GlyphAdvance(nil, glyph, fixed.I(1000), font.HintingNone)
			w = float64(advance) / 64 / 1000
		}
	}
	f.widths[r] = w
	return w
}

func (p *printer) face(family string) *face {
	if p.faces[family] == nil {
		f, err := loadFace(family)
		p.pdf.SetError(err)
		p.faces[family] = f
	}
	return p.faces[family]
}

// glyph returns the family that has a character, and its width in points. The width is negative if no font has it.
func (p *printer) glyph(s style, r rune) (family string, width float64) {
	if w := p.face(s.family).width(r); w >= 0 {
		return s.family, w * s.size
	}
	return fallback, p.face(fallback).width(r) * s.size
}

// printable spells out the characters that no font has. fpdf would print an empty box for them.
func (p *printer) printable(s style, text string) string {
	return spellOut(visible(text), func(r rune) bool {
		if r == '\n' {
			return false
		}
		_, width := p.glyph(s, r)
		p.spelledOut = p.spelledOut || width < 0
		return width < 0
	})
}

// measure returns the width of one line of printable text.
func (p *printer) measure(s style, line string) (width float64) {
	for _, r := range line {
		_, w := p.glyph(s, r)
		width += w
	}
	return width
}

// wrap returns printable lines that fit a width. It breaks after a space or punctuation if it can.
func (p *printer) wrap(s style, text string, width float64) (lines []string) {
	for paragraph := range strings.SplitSeq(p.printable(s, text), "\n") {
		start, breakAt, used := 0, 0, 0.0
		for i, r := range paragraph {
			_, w := p.glyph(s, r)
			for used+w > width+0.01 && i > start && r != ' ' {
				if breakAt <= start {
					breakAt = i
				}
				lines = append(lines, strings.TrimRight(paragraph[start:breakAt], " "))
				start, used = breakAt, p.measure(s, paragraph[breakAt:i])
			}
			used += w
			if s.family != mono && strings.ContainsRune(" ,/-", r) {
				breakAt = i + 1
			}
		}
		lines = append(lines, paragraph[start:])
	}
	return lines
}

// write prints one line of printable text with its baseline at y, and changes the font where a character needs it.
func (p *printer) write(s style, x, y float64, line string) {
	p.pdf.SetTextColor(s.color.r, s.color.g, s.color.b)
	start, family := 0, s.family
	flush := func(end int) {
		if end == start {
			return
		}
		if f := p.face(family); !f.embedded {
			// fpdf writes into the bytes of a font, which all reports share.
			p.pdf.AddUTF8FontFromBytes(family, "", bytes.Clone(f.ttf))
			f.embedded = true
		}
		p.pdf.SetFont(family, "", s.size)
		p.pdf.Text(x, y, line[start:end])
		x, start = x+p.measure(s, line[start:end]), end
	}
	for i, r := range line {
		if next, _ := p.glyph(s, r); next != family {
			flush(i)
			family = next
		}
	}
	flush(len(line))
}

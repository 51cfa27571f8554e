package document

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	maxBars   = 25
	labelSize = 8.0
)

// drawing is a chart as shapes, so that PDF and HTML show the same. Its unit is the point, from the top left.
type drawing struct {
	Width, Height float64
	Boxes         []box
	Paths         []path
	Labels        []label
}

type box struct {
	X, Y, W, H float64
	Color      color
}

type point struct{ X, Y float64 }

type path struct {
	Points []point
	Width  float64
	Color  color
}

// label is text whose baseline is at Y. Anchor is start, middle or end, as in SVG.
type label struct {
	X, Y   float64
	Text   string
	Anchor string
}

func (c *ReportChart) draw(width float64) drawing {
	d := drawing{Width: width}
	if len(c.Labels) == 0 {
		return d
	}
	if c.Kind == Line {
		c.drawLines(&d)
	} else {
		c.drawBars(&d)
	}
	x := 0.0
	for _, s := range c.Series {
		d.Boxes = append(d.Boxes, box{x, d.Height + 7, 7, 7, palettes[s.Tone].fill})
		d.Labels = append(d.Labels, label{x + 11, d.Height + 13.5, s.Name, "start"})
		x += 26 + estimateWidth(s.Name)
	}
	d.Height += 18
	return d
}

func (c *ReportChart) drawBars(d *drawing) {
	const step, thickness = 17.0, 11.0
	totals := make([]float64, min(len(c.Labels), maxBars))
	names := make([]string, len(totals))
	left := 0.0
	for i := range totals {
		for _, s := range c.Series {
			totals[i] += s.Values[i]
		}
		names[i] = shorten(visible(c.Labels[i]), d.Width*0.4)
		left = max(left, estimateWidth(names[i])+10)
	}
	scale := (d.Width - left - 40) / max(slices.Max(totals), 1)
	for i, total := range totals {
		x, y := left, float64(i)*step+3
		for _, s := range c.Series {
			if w := s.Values[i] * scale; w > 0 {
				d.Boxes = append(d.Boxes, box{x, y, max(w, 1), thickness, palettes[s.Tone].fill})
				x += max(w, 1)
			}
		}
		d.Labels = append(d.Labels, label{left - 7, y + 8.5, names[i], "end"}, label{x + 5, y + 8.5, short(total), "start"})
	}
	d.Height = float64(len(totals)) * step
	d.Paths = append(d.Paths, path{[]point{{left, 0}, {left, d.Height}}, 0.6, rule})
	if len(totals) < len(c.Labels) {
		d.Height += step
		note := fmt.Sprintf("The chart shows the first %d of %d groups.", len(totals), len(c.Labels))
		d.Labels = append(d.Labels, label{left, d.Height - 5, note, "start"})
	}
}

func (c *ReportChart) drawLines(d *drawing) {
	const left, top, height, gridLines = 34.0, 6.0, 120.0, 4
	low, high := 0.0, 1.0
	for _, s := range c.Series {
		low, high = min(low, slices.Min(s.Values)), max(high, slices.Max(s.Values))
	}
	step := roundUp((high - low) / gridLines)
	low, high = step*math.Floor(low/step), step*math.Ceil(high/step)
	y := func(v float64) float64 { return top + height*(high-v)/(high-low) }
	for v := low; v <= high; v += step {
		d.Paths = append(d.Paths, path{[]point{{left, y(v)}, {d.Width, y(v)}}, 0.6, rule})
		d.Labels = append(d.Labels, label{left - 6, y(v) + 3, short(v), "end"})
	}
	xs := positions(c.Labels, left+26, d.Width-26)
	for _, s := range c.Series {
		line := path{Width: 1.5, Color: palettes[s.Tone].fill}
		for i, v := range s.Values {
			line.Points = append(line.Points, point{xs[i], y(v)})
			if len(xs) <= 40 {
				d.Boxes = append(d.Boxes, box{xs[i] - 1.75, y(v) - 1.75, 3.5, 3.5, line.Color})
			}
		}
		d.Paths = append(d.Paths, line)
	}
	free := 0.0
	for i, x := range xs {
		if x >= free {
			d.Labels = append(d.Labels, label{x, top + height + 13, shorten(visible(c.Labels[i]), 60), "middle"})
			free = x + 70
		}
	}
	d.Height = top + height + 17
}

// positions spreads labels from left to right. Days keep their distances, so that a gap in a series shows.
func positions(labels []string, left, right float64) []float64 {
	if len(labels) == 1 {
		return []float64{(left + right) / 2}
	}
	xs := make([]float64, len(labels))
	days := true
	for i, l := range labels {
		day, err := time.Parse(time.DateOnly, l)
		xs[i] = float64(day.Unix())
		days = days && err == nil && (i == 0 || xs[i] > xs[i-1])
	}
	first, last := xs[0], xs[len(xs)-1]
	for i := range xs {
		share := float64(i) / float64(len(xs)-1)
		if days {
			share = (xs[i] - first) / (last - first)
		}
		xs[i] = left + share*(right-left)
	}
	return xs
}

// roundUp returns the next of 1, 2, 5, 10, 20 and so on.
func roundUp(v float64) float64 {
	for unit := 1.0; ; unit *= 10 {
		for _, factor := range []float64{1, 2, 5} {
			if v <= unit*factor {
				return unit * factor
			}
		}
	}
}

func short(v float64) string { return strconv.FormatFloat(math.Round(v*100)/100, 'f', -1, 64) }

// estimateWidth errs on the wide side, because the font of an HTML report is not known.
func estimateWidth(s string) (width float64) {
	for _, r := range s {
		switch {
		case r >= 0x2000:
			width += labelSize
		case r >= 'A' && r <= 'Z':
			width += labelSize * 0.72
		default:
			width += labelSize * 0.56
		}
	}
	return width
}

func shorten(s string, width float64) string {
	s = strings.ReplaceAll(s, "\n", " ")
	if estimateWidth(s) <= width {
		return s
	}
	for i := range s {
		if estimateWidth(s[:i]) > width-2*labelSize {
			return s[:i] + "…"
		}
	}
	return s
}

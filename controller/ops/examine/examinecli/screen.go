package examinecli

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strings"

	xterm "golang.org/x/term"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/verdict"
	"github.com/cassandra-security-manager/csm/controller/ops/examine"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

const (
	// margin is the width of the column of severities.
	margin = 10
	// A terminal's width counts between minWidth and maxWidth. A pipe gets maxWidth.
	minWidth, maxWidth = 60, 120
	// To fit on a screen, only fullProblems show their evidence and fixes, and lists end after shownItems.
	fullProblems, shownItems = 5, 3
)

// The values of --show.
const showCertificates, showCIS = "certificates", "cis"

var resultStyles = map[verdict.Result]term.Style{verdict.Met: term.Good, verdict.NotMet: term.Bad, verdict.Unknown: term.Dim}

var severityStyles = map[string]term.Style{"critical": term.Bad, "high": term.Bad, "medium": term.Warn}

// screen renders a report for people.
type screen struct {
	strings.Builder
	width, problems, items int
	color                  bool
	// height is zero unless the report should fit on a terminal.
	height int
	// shortened says that -o wide would show more.
	shortened bool
	// show holds the further parts that the user asked for.
	show []string
}

func newScreen(g *term.Global, show []string) *screen {
	s := &screen{width: maxWidth, problems: fullProblems, items: shownItems, color: g.Color(g.Out), show: show}
	if f, ok := g.Out.(*os.File); ok {
		if width, height, err := xterm.GetSize(int(f.Fd())); err == nil && width > 0 {
			s.width, s.height = min(max(width, minWidth), maxWidth), height
		}
	}

	if g.Format() == "wide" || g.Verbose {
		s.problems, s.items, s.height = math.MaxInt, math.MaxInt, 0
	}
	return s
}

// fit details as many problems as the terminal holds. If even one is too much, it repeats the verdict, which scrolls out of sight.
func (s *screen) fit(r *examine.Report) string {
	if s.height == 0 {
		return s.render(r)
	}

	for s.problems = fullProblems; s.problems > 0; s.problems-- {
		if text := s.render(r); strings.Count(text, "\n") < s.height {
			return text
		}
	}

	s.problems = fullProblems
	s.render(r)
	s.WriteString("\n")
	s.write("", term.Plain, r.Verdict, term.Strong)
	return s.String()
}

func (s *screen) render(r *examine.Report) string {
	s.Reset()
	s.shortened = false

	s.write("", term.Plain, r.Verdict, term.Strong)
	s.write("", term.Plain, r.Scope(), term.Plain)
	s.list("warning", term.Warn, s.shorten(r.Obstacles, max(s.items, fullProblems)))
	s.WriteString("\n")

	for i, p := range r.Problems {
		s.problem(p, r.Affected(p, s.items), i < s.problems)
	}
	if len(r.Problems) > 0 {
		s.WriteString("\n")
	}

	s.list("ports", term.Dim, s.shorten(r.TLSLines(), s.items))
	var unknown []string
	for _, u := range r.Unknown {
		unknown = append(unknown, strings.Join(u.Topics, ", ")+": "+u.Reason)
	}
	s.list("unknown", term.Dim, unknown)

	if slices.Contains(s.show, showCertificates) {
		s.certificates(r)
	}
	if slices.Contains(s.show, showCIS) {
		s.controls(r)
	}

	s.footer(r)
	return s.String()
}

func (s *screen) certificates(r *examine.Report) {
	lines := r.CertificateLines()
	if len(lines) == 0 {
		lines = []string{"no certificate"}
	}

	s.WriteString("\n")
	s.list("served", term.Dim, lines)
}

func (s *screen) controls(r *examine.Report) {
	s.WriteString("\n")
	for _, c := range r.CIS.Controls {
		text := "CIS " + c.ID + " " + c.Title
		if c.Reason != "" {
			text += ": " + c.Reason
		}
		s.write(fmt.Sprintf("%-*s", margin, c.Result), resultStyles[c.Result], text, term.Plain)
	}
}

func (s *screen) problem(p *examine.Problem, nodes string, full bool) {
	title := p.Title
	if nodes != "" {
		title += " (" + nodes + ")"
	}
	s.write(fmt.Sprintf("%-*s", margin, p.Severity), severityStyles[p.Severity], title, term.Strong)
	if !full {
		s.shortened = true
		return
	}

	detail := func(label, text string) {
		s.write(fmt.Sprintf("%*s%-6s", margin, "", label), term.Dim, text, term.Plain)
	}
	for _, evidence := range s.shorten(p.Evidence, s.items) {
		detail("seen:", evidence)
	}
	detail("fix:", p.Fix)
	if p.Command != "" {
		detail("or:", p.Command)
	}
}

func (s *screen) footer(r *examine.Report) {
	var notes []string
	if slices.ContainsFunc(r.Problems, (*examine.Problem).NeedsStages) {
		notes = append(notes, examine.RolloutWarning)
	}
	if slices.ContainsFunc(r.Problems, func(p *examine.Problem) bool { return p.Command != "" }) {
		notes = append(notes, "The csm commands need a controller and agents; `csm-controller dev` starts a trial.")
	}
	if s.shortened {
		notes = append(notes, "-o wide shows all details.")
	}

	if len(notes) > 0 {
		s.WriteString("\n")
		s.write("", term.Plain, strings.Join(notes, " "), term.Dim)
	}
}

// list writes lines, the first with a label in the margin.
func (s *screen) list(label string, style term.Style, lines []string) {
	for _, line := range lines {
		s.write(fmt.Sprintf("%-*s", margin, label), style, line, term.Plain)
		label = ""
	}
}

func (s *screen) shorten(lines []string, limit int) []string {
	if len(lines) <= limit {
		return lines
	}
	s.shortened = true
	return few.Lines(lines, limit-1)
}

// write wraps text beside a label. Servers choose parts of the text, so it removes control characters.
func (s *screen) write(label string, labelStyle term.Style, text string, style term.Style) {
	for _, line := range term.Wrap(term.OneLine(text), s.width-len(label)) {
		s.WriteString(labelStyle.Paint(label, s.color) + style.Paint(line, s.color) + "\n")
		label = strings.Repeat(" ", len(label))
	}
}

package term

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/term"
)

// Piece is a part of a line with one style. Its text may be untrusted: control characters are removed.
type Piece struct {
	Text  string
	Style Style
}

// Line is one line of a Screen.
type Line []Piece

// Text returns a line in one style.
func Text(st Style, format string, args ...any) Line {
	return Line{{fmt.Sprintf(format, args...), st}}
}

// String returns the line without styles.
func (l Line) String() string {
	var b strings.Builder
	for _, p := range l {
		b.WriteString(clean(p.Text))
	}
	return strings.TrimRight(b.String(), " ")
}

// Screen shows a changing display. On a terminal it redraws in place, in color if enabled. Otherwise it prints one
// timestamped line for each new fact.
type Screen struct {
	mu           sync.Mutex
	w            io.Writer
	size         func() (width, height int) // 0: no terminal
	now          func() time.Time
	color, quiet bool
	// The number of lines last drawn, and the terminal's size at that time.
	drawn, width, height int
	said                 map[string]bool
}

// Screen returns a Screen on stdout, because the display is the command's result. A dumb terminal gets plain lines.
func (g *Global) Screen() *Screen {
	size := func() (int, int) { return 0, 0 }
	if f, ok := g.Out.(*os.File); ok && Terminal(f) && g.Env("TERM") != "dumb" {
		size = func() (int, int) {
			w, h, err := term.GetSize(int(f.Fd()))
			if err != nil || w < 1 || h < 1 { // a serial line reports no size
				return 80, 24
			}
			return w, h
		}
	}
	s := NewScreen(g.Out, size, g.Color(g.Out), g.Now)
	s.quiet = g.Quiet
	return s
}

// NewScreen returns a Screen on w. size returns the terminal's current size, or zeros if there is no terminal.
func NewScreen(w io.Writer, size func() (width, height int), color bool, now func() time.Time) *Screen {
	return &Screen{w: w, size: size, color: color, now: now, said: map[string]bool{}}
}

// Live reports whether the screen redraws in place.
func (s *Screen) Live() bool { w, _ := s.size(); return w > 0 && !s.quiet }

// Show redraws the screen with the lines from draw, cut to the terminal's height. Without a terminal it prints facts
// instead. A fact is printed once, and again only if it disappears and returns.
func (s *Screen) Show(draw func(width, height int) []Line, facts func() []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.quiet {
		return
	}
	width, height := s.size()
	if width == 0 {
		s.tell(facts())
		return
	}
	lines := draw(width, height)
	if len(lines) > height-1 {
		lines = lines[:max(height-1, 0)]
	}
	var b strings.Builder
	b.WriteString("\x1b[?7l") // turn off wrapping: a font may make a line wider than we computed
	switch {
	case s.drawn > 0 && (width != s.width || height != s.height): // each terminal rewraps differently on resize
		b.WriteString("\x1b[H\x1b[2J")
	case s.drawn > 0:
		fmt.Fprintf(&b, "\x1b[%dA\r", s.drawn)
	}
	for _, l := range lines {
		b.WriteString(l.fit(width-1, s.color) + "\x1b[K\n")
	}
	b.WriteString("\x1b[J\x1b[?7h")
	s.drawn, s.width, s.height = len(lines), width, height
	_, _ = io.WriteString(s.w, b.String())
}

func (s *Screen) tell(facts []string) {
	now := map[string]bool{}
	for _, f := range facts {
		f = clean(f)
		if !s.said[f] && !now[f] {
			fmt.Fprintf(s.w, "%s  %s\n", s.now().UTC().Format("15:04:05Z"), f)
		}
		now[f] = true
	}
	s.said = now
}

// fit cuts a line to columns of a terminal.
func (l Line) fit(width int, color bool) string {
	var b strings.Builder
	line := l.String()
	left, whole, rest := width, Columns(line) <= width, len(line)
	for _, p := range l {
		text := clean(p.Text)
		text = text[:min(len(text), rest)] // no blanks at the end
		rest -= len(text)
		if n := Columns(text); !whole && n >= left {
			b.WriteString(paint(Cut(text+" ", left), p.Style, color)) // the extra space forces the …
			break
		}
		left -= Columns(text)
		b.WriteString(paint(text, p.Style, color))
	}
	return b.String()
}

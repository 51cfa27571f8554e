package term

import (
	"fmt"
	"io"
	"sync"
	"unicode/utf8"

	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Progress shows one changing line on a terminal, and a plain line per change elsewhere.
type Progress struct {
	mu    sync.Mutex
	w     io.Writer
	live  bool
	quiet bool
	last  string
	words *wording
}

// Progress on stderr.
func (g *Global) Progress() *Progress {
	return &Progress{w: g.Err, live: Terminal(g.Err), quiet: g.Quiet, words: g.wording(g.Err)}
}

// Show replaces the line.
func (p *Progress) Show(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := clean(p.words.rewrite("", fmt.Sprintf(format, args...)))
	if p.quiet || s == p.last {
		return
	}
	if p.live {
		fmt.Fprintf(p.w, "\r\x1b[K%s", clip.Runes(s, 200))
	} else {
		fmt.Fprintln(p.w, s)
	}
	p.last = s
}

// Done ends the line.
func (p *Progress) Done() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.live && !p.quiet && utf8.RuneCountInString(p.last) > 0 {
		fmt.Fprintln(p.w)
	}
	p.last = ""
}

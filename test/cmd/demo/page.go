//go:build linux

package main

import (
	"fmt"
	"io"
	"strings"
	"sync"
)

const columns = 100

// A page prints the lesson. Several goroutines may use it.
type page struct {
	mu      sync.Mutex
	out     io.Writer
	hasBold bool
}

func (p *page) say(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	fmt.Fprintf(p.out, format+"\n", args...)
}

func (p *page) heading(text string) {
	if p.hasBold {
		text = "\x1b[1m" + text + "\x1b[0m"
	}
	p.say("\n%s", text)
}

// result prints one line below a command.
func (p *page) result(line string) { p.say("%s", fit("  "+line)) }

// fit cuts a line that is too wide after a word.
func fit(line string) string {
	letters := []rune(line)
	if len(letters) <= columns {
		return line
	}

	kept := string(letters[:columns-1])
	if space := strings.LastIndexByte(kept, ' '); space > columns/2 {
		kept = kept[:space+1]
	}
	return kept + "…"
}

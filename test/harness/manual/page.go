// Package manual follows the pages of docs as their readers do: it takes the code blocks as they stand, puts the
// reader's own words in, and runs them.
package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// Page is the text of a page, or a part of it.
type Page string

// Block is a fenced block of code.
type Block struct {
	// Intro is the line of the page above it.
	Intro string
	// Language is the word behind the fence, like sh; it may be empty.
	Language, Text string
}

// Read returns a page by its name below docs.
func Read(t testing.TB, name string) Page {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../../../docs", name)) // tests are three folders deep
	if err != nil {
		t.Fatal(err)
	}
	return Page(text)
}

var heading = regexp.MustCompile(`(?m)^(#+) (.*)$`)

// Section is what stands below a heading, up to the next one that is not below it.
func (p Page) Section(t testing.TB, title string) Page {
	t.Helper()
	all := heading.FindAllStringSubmatchIndex(string(p), -1)
	level := func(h []int) int { return h[3] - h[2] }
	for i, h := range all {
		if string(p[h[4]:h[5]]) != title {
			continue
		}
		for _, next := range all[i+1:] {
			if level(next) <= level(h) {
				return p[h[1]:next[0]]
			}
		}
		return p[h[1]:]
	}
	t.Fatalf("the page has no section %q", title)
	return ""
}

var fenced = regexp.MustCompile("(?ms)([^\n]*)\n+^```([a-z]*)\n(.*?)^```$")

// Blocks are the code blocks in some languages, in their order; without a language all of them.
func (p Page) Blocks(languages ...string) (out []Block) {
	for _, m := range fenced.FindAllStringSubmatch(string(p), -1) {
		if len(languages) == 0 || slices.Contains(languages, m[2]) {
			out = append(out, Block{m[1], m[2], m[3]})
		}
	}
	return out
}

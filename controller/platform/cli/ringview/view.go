// Package ringview draws the progress of a change to a ring: each node's phase, what the change waits for and since
// when, what comes next, and how to stop it. Its functions are pure: they take a View and return lines.
//
// The display never exceeds the terminal's size. What does not fit is counted, and the last lines always say how to
// stop. Each node's phase is shown as a sign and a word, so colour is not needed.
package ringview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// View is the input for one display. Its strings may be untrusted.
type View struct {
	Title, About string
	State        string
	// Since is when State began, and Note gives the reason.
	Since time.Time
	Note  string
	// Steps are the phases of the change, in order. A change with one phase has none.
	Steps []Step
	Nodes []Node
	Waits []Wait
	Next  string
	// Until is the estimated end if nothing blocks the change, or zero if unknown. What names the thing that ends.
	Until time.Time
	What  string
	Hands []Hand
	// Leave tells the user that the change continues after the display is closed.
	Leave string
	// More is the command that lists all waits.
	More string
	// Notice is a message about the display itself.
	Notice string
	// Lost is the time since which no controller has answered, or zero.
	Lost time.Time
}

// Step is one phase of the change.
type Step struct {
	Name string
	At   Place
}

// Place says whether a step is pending, current or finished.
type Place int

// The places.
const (
	Later Place = iota
	Now
	Over
)

// Node is one node of the ring.
type Node struct {
	Name, Datacenter, Rack string
	// Phase is one of the words below.
	Phase  string
	Since  time.Time
	Detail string
}

// rack returns "datacenter/rack", or "?" if both are unknown.
func (n Node) rack() string { return cmp.Or(strings.Trim(n.Datacenter+"/"+n.Rack, "/"), "?") }

// Wait is one reason why the change is blocked, as the gate reports it.
type Wait struct {
	Code, Text, Remedy string
	Since, Until       time.Time
	// AtLeast means that the wait may have begun before Since.
	AtLeast bool
}

// Hand is a command that the operator can run on the change.
type Hand struct{ Does, Command string }

// sign describes how a phase is drawn. rest means that the node is idle in that phase.
type sign struct {
	word, mark string
	style      term.Style
	rest       bool
}

// signs lists the phases in display order.
var signs = []sign{
	{"failed", "✗", term.Bad, false},
	{"down", "↓", term.Bad, false},
	{"no-agent", "!", term.Bad, false},
	{"unproved", "?", term.Warn, false},
	{"moving", "→", term.Warn, false},
	{"told", "○", term.Warn, false},
	{"unsettled", "~", term.Warn, false},
	{"set-aside", "-", term.Warn, false},
	{"not-started", "~", term.Warn, false},
	{"proved", "✓", term.Good, true},
	{"pending", "·", term.Dim, true},
	{"gone", "-", term.Dim, true},
}

func signOf(phase string) sign {
	for _, s := range signs {
		if s.word == phase {
			return s
		}
	}
	return sign{phase, "~", term.Plain, false}
}

// counts returns the number of nodes in each phase.
func counts(nodes []Node) map[string]int {
	n := map[string]int{}
	for _, x := range nodes {
		n[x.Phase]++
	}
	return n
}

// span formats the time from since to now, or returns "" if since is zero.
func span(now, since time.Time) string {
	if since.IsZero() {
		return ""
	}
	return duration.Short(max(now.Sub(since), 0))
}

// Sentence formats the wait for explain, status and the live display.
func (w Wait) Sentence(now time.Time) string {
	out := w.Text
	if w.Code != "" {
		out += "  [" + w.Code + "]"
	}
	if s := span(now, w.Since); s != "" {
		out += " since " + s
		if w.AtLeast {
			out += " at least"
		}
	}
	return out
}

// WaitLines formats the waits and their remedies, wrapped to width columns (0 means no wrapping).
func WaitLines(waits []Wait, now time.Time, width int) (out []term.Line) {
	for _, w := range waits {
		out = append(out, labelled("waits: ", w.Sentence(now), term.Plain, width)...)
		if w.Remedy != "" {
			out = append(out, labelled("  do:  ", w.Remedy, term.Dim, width)...)
		}
	}
	return out
}

// labelled wraps text and puts label before its first line.
func labelled(label, text string, st term.Style, width int) (out []term.Line) {
	lines := []string{text}
	if width > 0 {
		lines = term.Wrap(text, width-len(label))
	}
	for i, l := range lines {
		if i > 0 {
			label = strings.Repeat(" ", len(label))
		}
		out = append(out, term.Line{{Text: label, Style: term.Dim}, {Text: l, Style: st}})
	}
	return out
}

// likeIt limits the number of waits with the same code in plain output.
const likeIt = 10

// Facts returns the current status, one fact per line, for logs and pipes.
func Facts(v View) []string {
	state := v.Title + ": " + v.State
	for _, s := range v.Steps {
		if s.At == Now {
			state += ", phase " + s.Name
		}
	}
	if v.Note != "" {
		state += ": " + v.Note
	}
	out := []string{state}
	if v.Notice != "" {
		out = append(out, v.Notice)
	}
	if !v.Lost.IsZero() {
		return append(out, "no controller answers; what was begun goes on, and is asked for again")
	}
	for _, n := range v.Nodes {
		if n.Phase == "pending" {
			continue
		}
		line := n.Name + ": " + n.Phase
		if n.Detail != "" {
			line += ": " + n.Detail
		}
		out = append(out, line)
	}
	told := map[string]int{}
	for _, w := range v.Waits {
		switch told[w.Code]++; {
		case told[w.Code] <= likeIt:
			out = append(out, "waits: "+w.Text+"  ["+w.Code+"]")
		case told[w.Code] == likeIt+1:
			out = append(out, "waits: more of the same  ["+w.Code+"]: "+v.More)
		}
	}
	if v.Next != "" {
		out = append(out, "next: "+v.Next)
	}
	for _, h := range v.Hands {
		out = append(out, h.Does+": "+h.Command)
	}
	return out
}

// byRack groups nodes by key and returns the keys in natural order.
func byRack(nodes []Node, key func(Node) string) (order []string, groups map[string][]Node) {
	groups = map[string][]Node{}
	for _, n := range nodes {
		k := key(n)
		if groups[k] == nil {
			order = append(order, k)
		}
		groups[k] = append(groups[k], n)
	}
	slices.SortFunc(order, natural)
	return order, groups
}

// natural orders r2 before r10.
func natural(a, b string) int {
	for a != "" && b != "" {
		x, y := digits(a), digits(b)
		if x != "" && y != "" {
			if c := cmp.Or(cmp.Compare(len(strings.TrimLeft(x, "0")), len(strings.TrimLeft(y, "0"))),
				cmp.Compare(strings.TrimLeft(x, "0"), strings.TrimLeft(y, "0"))); c != 0 {
				return c
			}
			a, b = a[len(x):], b[len(y):]
			continue
		}
		if a[0] != b[0] {
			return cmp.Compare(a[0], b[0])
		}
		a, b = a[1:], b[1:]
	}
	return cmp.Compare(len(a), len(b))
}

func digits(s string) string {
	return s[:len(s)-len(strings.TrimLeft(s, "0123456789"))]
}

func plural(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

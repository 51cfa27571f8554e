package ringview

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/term"
)

// ring draws the nodes in at most room lines (0 means no limit). It shows each node if that fits, or else a summary for
// each rack. If that does not fit either, it summarises each data centre and adds as many active racks as fit.
func ring(nodes []Node, now time.Time, width, room int) []term.Line {
	if len(nodes) == 0 {
		return nil
	}
	each := cells(nodes, now, width)
	if room <= 0 || len(each) <= room {
		return each
	}
	racks := sums(nodes, Node.rack, now, width)
	if len(racks) <= room {
		return racks
	}
	out := sums(nodes, func(n Node) string { return n.Datacenter }, now, width)
	if len(out) > room {
		return sums(nodes, func(Node) string { return "ring" }, now, width)[:1]
	}
	busy := []Node{}
	for _, n := range nodes {
		if !signOf(n.Phase).rest {
			busy = append(busy, n)
		}
	}
	if len(busy) == 0 {
		return out
	}
	for _, l := range sums(busy, Node.rack, now, width) {
		if len(out) == room {
			break
		}
		out = append(out, append(term.Line{{Text: "  "}}, l...))
	}
	return out
}

// label returns a rack's name, padded for the start of a row.
func label(name string, wide int) string {
	name = term.Cut(name, wide)
	return "  " + name + strings.Repeat(" ", wide-term.Columns(name)) + "  "
}

func labelWidth(names []string, width int) int {
	most := 4
	for _, n := range names {
		most = max(most, term.Columns(n))
	}
	return min(most, 20, max(width/3, 4))
}

// cells draws each node's sign, name and phase, and for an active node the time in that phase.
func cells(nodes []Node, now time.Time, width int) (out []term.Line) {
	order, groups := byRack(nodes, Node.rack)
	wide := labelWidth(order, width)
	cell := 0
	for _, n := range nodes {
		cell = max(cell, term.Columns(cellOf(n, now)))
	}
	perLine := max((width-wide-4+2)/(cell+2), 1)
	for _, rack := range order {
		for i, n := range groups[rack] {
			if i%perLine == 0 {
				name := ""
				if i == 0 {
					name = rack
				}
				out = append(out, term.Line{{Text: label(name, wide)}})
			}
			text := cellOf(n, now)
			pad := strings.Repeat(" ", cell-term.Columns(text)+2)
			l := &out[len(out)-1]
			*l = append(*l, term.Piece{Text: text, Style: signOf(n.Phase).style}, term.Piece{Text: pad})
		}
	}
	return out
}

func cellOf(n Node, now time.Time) string {
	s := signOf(n.Phase)
	text := fmt.Sprintf("%s %s %s", s.mark, n.Name, s.word)
	if !s.rest {
		text = strings.TrimSpace(text + " " + span(now, n.Since))
	}
	return text
}

// sums draws one line for each group: the number of nodes in each phase, and the names of the active ones.
func sums(nodes []Node, key func(Node) string, now time.Time, width int) (out []term.Line) {
	order, groups := byRack(nodes, key)
	wide := labelWidth(order, width)
	for _, k := range order {
		l := term.Line{{Text: label(k, wide)}}
		n := counts(groups[k])
		for _, s := range inOrder(n) {
			text := fmt.Sprintf("%s %d %s", s.mark, n[s.word], s.word)
			if !s.rest {
				text += named(groups[k], s.word, now, 3)
			}
			l = append(l, term.Piece{Text: text, Style: s.style}, term.Piece{Text: "  "})
		}
		out = append(out, l)
	}
	return out
}

// inOrder returns the signs of the phases in n: known phases in display order, then unknown ones.
func inOrder(n map[string]int) (out []sign) {
	for _, s := range signs {
		if n[s.word] > 0 {
			out = append(out, s)
		}
	}
	order := []string{}
	for word := range n {
		if signOf(word).style == term.Plain {
			order = append(order, word)
		}
	}
	slices.Sort(order)
	for _, word := range order {
		out = append(out, signOf(word))
	}
	return out
}

func named(nodes []Node, phase string, now time.Time, most int) string {
	var names []string
	k := 0
	for _, n := range nodes {
		if n.Phase != phase {
			continue
		}
		if k++; k <= most {
			names = append(names, strings.TrimSpace(n.Name+" "+span(now, n.Since)))
		}
	}
	if k > most {
		names = append(names, "…")
	}
	return " (" + strings.Join(names, ", ") + ")"
}

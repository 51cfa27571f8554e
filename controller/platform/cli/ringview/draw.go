package ringview

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// widest is the maximum width of the display, in columns.
const widest = 120

// Lines renders a view for a terminal and leaves one row for the cursor. A width of 0 means widest, and a height of 0
// means no limit.
func Lines(v View, now time.Time, width, height int) []term.Line {
	if width <= 0 || width > widest {
		width = widest
	}
	width--
	head, foot := heading(v, now, width), footing(v, width)
	if height <= 0 {
		return slices.Concat(head, ring(v.Nodes, now, width, 0), WaitLines(v.Waits, now, width), foot)
	}
	room := max(height-1, 1)
	if len(head)+len(foot) > room-2 { // drop the least important lines first
		head, foot = head[:min(len(head), 2)], brief(v, width)
	}
	if len(head)+len(foot) > room {
		return slices.Concat(head[:min(len(head), room)], foot)[:room]
	}
	room -= len(head) + len(foot)
	waits := WaitLines(v.Waits, now, width)
	if len(waits) > room/2 {
		waits = fewer(v, now, width, room/2)
	}
	nodes := ring(v.Nodes, now, width, room-len(waits))
	if left := room - len(nodes); len(waits) < left {
		if waits = WaitLines(v.Waits, now, width); len(waits) > left {
			waits = fewer(v, now, width, left)
		}
	}
	return slices.Concat(head, nodes, waits, foot)
}

func heading(v View, now time.Time, width int) []term.Line {
	title := term.Line{{Text: v.Title, Style: term.Strong}}
	if v.About != "" {
		title = append(title, term.Piece{Text: "  " + v.About})
	}
	state := term.Line{{Text: strings.TrimSpace(v.State + " " + span(now, v.Since)), Style: stateStyle(v.State)}}
	if v.Note != "" {
		state = append(state, term.Piece{Text: ": " + v.Note})
	}
	out := []term.Line{title, state}
	if !v.Lost.IsZero() {
		out[1] = term.Text(term.Bad, "no controller answers for %s: this is how it stood then; what was begun goes on", span(now, v.Lost))
	}
	if v.Notice != "" {
		out = append(out, term.Text(term.Warn, "%s", v.Notice))
	}
	if len(v.Steps) > 0 {
		out = append(out, steps(v.Steps))
	}
	if len(v.Nodes) > 0 {
		out = append(out, progress(v, now, width))
	}
	return out
}

func stateStyle(state string) term.Style {
	switch state {
	case "done", "rolled-back":
		return term.Good
	case "halted", "aborted":
		return term.Bad
	case "paused", "aborting", "waiting", "rolling-back":
		return term.Warn
	}
	return term.Plain
}

func steps(all []Step) (l term.Line) {
	for i, s := range all {
		if i > 0 {
			l = append(l, term.Piece{Text: "  "})
		}
		switch s.At {
		case Over:
			l = append(l, term.Piece{Text: "✓ " + s.Name, Style: term.Good})
		case Now:
			l = append(l, term.Piece{Text: "→ " + s.Name + " now", Style: term.Strong})
		default:
			l = append(l, term.Piece{Text: "· " + s.Name, Style: term.Dim})
		}
	}
	return l
}

// progress returns the progress bar, the counts and the estimated end.
func progress(v View, now time.Time, width int) term.Line {
	n := counts(v.Nodes)
	done, all := n["proved"], len(v.Nodes)-n["gone"]
	l := term.Line{}
	if width >= 60 && all > 0 {
		const cells = 20
		k := done * cells / all
		l = append(l, term.Piece{Text: "[" + strings.Repeat("#", k), Style: term.Good},
			term.Piece{Text: strings.Repeat(".", cells-k) + "] ", Style: term.Dim})
	}
	l = append(l, term.Piece{Text: fmt.Sprintf("%d of %d proved", done, all)})
	if v.Until.After(now) {
		l = append(l, term.Piece{Text: fmt.Sprintf(", %s in about %s (%s) if nothing holds it", v.What,
			duration.Short(v.Until.Sub(now)), v.Until.UTC().Format("15:04 UTC"))})
	}
	return l
}

func footing(v View, width int) (out []term.Line) {
	if v.Next != "" {
		out = append(out, labelled("next:  ", v.Next, term.Plain, width)...)
	}
	for _, h := range v.Hands {
		out = append(out, labelled(fmt.Sprintf("%-7s", h.Does+":"), h.Command, term.Plain, width)...)
	}
	if v.Leave != "" {
		out = append(out, labelled("leave: ", v.Leave, term.Dim, width)...)
	}
	return out
}

// brief returns the minimal footer: what blocks the change, and how to stop it.
func brief(v View, width int) (out []term.Line) {
	if len(v.Waits) > 0 {
		out = append(out, term.Line{{Text: term.Cut("waits: "+v.Waits[0].Text, width)}})
	}
	if len(v.Hands) > 0 {
		out = append(out, term.Line{{Text: v.Hands[0].Does + ": " + v.Hands[0].Command}})
	}
	return out
}

// fewer shows the first wait of each gate and counts the others, in at most room lines.
func fewer(v View, now time.Time, width, room int) (out []term.Line) {
	if room <= 0 {
		return nil
	}
	first, more := []Wait{}, map[string]int{}
	for _, w := range v.Waits {
		if more[w.Code]++; more[w.Code] == 1 {
			first = append(first, w)
		}
	}
	left := 0
	for i, w := range first {
		if n := more[w.Code] - 1; n > 0 {
			w.Text += " (and " + plural(n, "reason") + " of that kind more)"
		}
		lines := WaitLines([]Wait{w}, now, width)
		last := i == len(first)-1
		if keep := room - len(out); !last && len(lines) > keep-1 || len(lines) > keep {
			if len(out) == 0 && keep > 1 { // show as much of the first wait as fits
				out = append(out, lines[:min(len(lines), keep-1)]...)
				continue
			}
			left++
			continue
		}
		out = append(out, lines...)
	}
	if left > 0 && len(out) < room {
		out = append(out, labelled("waits: ", fmt.Sprintf("%s more: %s", plural(left, "gate"), v.More), term.Dim, 0)...)
	}
	return out
}

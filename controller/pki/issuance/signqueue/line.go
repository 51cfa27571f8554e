package signqueue

import (
	"cmp"
	"slices"
	"time"
)

// place is one request in the line.
type place struct {
	id    string
	due   time.Time
	seq   uint64        // order of arrival, which breaks ties of due
	turn  chan struct{} // closed when the turn is granted
	until time.Time     // when a place that is kept for a retry expires
}

// line holds places sorted by deadline, nearest first.
type line []*place

func comparePlaces(a, b *place) int { return cmp.Or(a.due.Compare(b.due), cmp.Compare(a.seq, b.seq)) }

// countAhead counts the places ahead of p.
func (l line) countAhead(p *place) int {
	n, _ := slices.BinarySearchFunc(l, p, comparePlaces)
	return n
}

func (l *line) add(p *place) { *l = slices.Insert(*l, l.countAhead(p), p) }

func (l *line) remove(p *place) {
	if i, ok := slices.BinarySearchFunc(*l, p, comparePlaces); ok {
		*l = slices.Delete(*l, i, i+1)
	}
}

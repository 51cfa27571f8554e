//go:build linux

package netlab

import "time"

// Link is one direction between two hosts. The zero value carries everything at once.
type Link struct {
	// Delay is the time that a packet takes; an answer takes that of the other direction.
	Delay time.Duration
	// Loss is the share of packets that are lost, from 0 to 1.
	Loss float64
	// Rate is in bytes a second; 0 is as fast as the machine. Packets wait for up to half a second before they are dropped.
	Rate int64
}

// backlog is the longest time that packets wait for a slow link: that of a deep buffer in a router.
const backlog = 500 * time.Millisecond

// pipe is a link with what has been sent over it.
type pipe struct {
	Link
	cut bool
	// free is when the last packet has left the sender.
	free time.Time
}

// admit says when a packet arrives, if it does. dice is a number from 0 to 1.
func (p *pipe) admit(now time.Time, size int, dice float64) (due time.Time, ok bool) {
	if p.cut || dice < p.Loss {
		return now, false
	}
	if p.Rate <= 0 {
		return now.Add(p.Delay), true
	}
	if p.free.Before(now) {
		p.free = now
	}
	if p.free.Sub(now) > backlog {
		return now, false
	}
	p.free = p.free.Add(time.Duration(int64(size) * int64(time.Second) / p.Rate))
	return p.free.Add(p.Delay), true
}

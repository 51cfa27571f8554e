//go:build linux

package main

import (
	"math/bits"
	"time"
)

const (
	// patience is how long a client asks one controller after the other before it gives up.
	patience = 20 * time.Second
	// calm is how long a majority must be untouched by every fault before it has to have answered.
	calm = 5 * time.Second
)

// Served reports whether a healthy quorum could have answered a request that began at a time: within the client's
// patience, one and the same majority of controllers was untouched by every fault for as long as calm. A fault touches
// a majority that holds its controller, or both ends of one of its links; that of a controller does so until again
// after its end.
func (s Schedule) Served(at time.Duration) bool {
	for all := range uint(1) << s.Controllers {
		if bits.OnesCount(all) == s.Controllers/2+1 && s.calmWithin(all, at, at+patience-calm) {
			return true
		}
	}
	return false
}

// calmWithin looks for a calm time of these controllers that begins from one time to another.
func (s Schedule) calmWithin(these uint, from, to time.Duration) bool {
	for moved := true; moved && from <= to; {
		moved = false
		for _, f := range s.Faults {
			if end := f.over(); f.touches(these) && f.At < from+calm && from < end {
				from, moved = end, true
			}
		}
	}
	return from <= to
}

func (f Fault) over() time.Duration {
	if f.network() {
		return f.end()
	}
	return f.end() + again
}

func (f Fault) touches(these uint) bool {
	in := func(controller int) bool { return these>>(controller-1)&1 == 1 }
	if f.Kind == SharedJump { // any majority holds one of its controllers
		return true
	}
	if !f.network() {
		return in(f.Controller)
	}
	for _, l := range f.Links {
		if in(l[0]) && in(l[1]) {
			return true
		}
	}
	return false
}

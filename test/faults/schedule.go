//go:build linux

package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Kind of a fault.
type Kind string

// The faults of a network cut or slow Links; those of a controller strike one.
const (
	Cut       Kind = "cut"
	Slow      Kind = "slow links"
	Kill      Kind = "kill -9"
	Pause     Kind = "pause"
	SlowDisk  Kind = "slow disk"
	HungDisk  Kind = "hung disk"
	FullDisk  Kind = "full disk"
	ClockJump Kind = "clock jump"
	// SharedJump is a time server that is wrong for most or all controllers, and perhaps for the agents.
	SharedJump Kind = "clocks jump"
	// LostTail comes alone, after all others: with two at once, an acknowledged write may be lost for good.
	LostTail Kind = "log cut short"
)

// Fault strikes at a time, for a time.
type Fault struct {
	Kind Kind
	// Shape is the name of what a network fault cuts or slows.
	Shape string
	At    time.Duration
	For   time.Duration
	// Controller from 1, for the faults of one.
	Controller int
	// Majority are the controllers of a SharedJump. WithAgents moves the clocks of the agents too.
	Majority   []int
	WithAgents bool
	// Links from one controller to another, for those of the network.
	Links [][2]int
	// By is how far the clock jumps, or the further delay of a packet.
	By time.Duration
}

func (f Fault) network() bool { return f.Kind == Cut || f.Kind == Slow }

func (f Fault) end() time.Duration { return f.At + f.For }

func (f Fault) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%6.2fs  %5.2fs  %-13s ", f.At.Seconds(), f.For.Seconds(), f.Kind)
	if f.network() || f.Kind == SharedJump {
		b.WriteString(f.Shape)
	} else {
		fmt.Fprintf(&b, "csm%d", f.Controller)
	}
	if f.By != 0 {
		fmt.Fprintf(&b, " by %s", f.By)
	}
	return b.String()
}

// Schedule is what happens to a quorum of Controllers within Length.
type Schedule struct {
	Seed        uint64
	Controllers int
	Length      time.Duration
	Faults      []Fault
}

func (s Schedule) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d, %d controllers, %s\n      at     for  fault\n", s.Seed, s.Controllers, s.Length)
	for _, f := range s.Faults {
		fmt.Fprintln(&b, f)
	}
	return b.String()
}

// Clocks reports whether the programs need clocks that can be set.
func (s Schedule) Clocks() bool {
	return slices.ContainsFunc(s.Faults, Fault.setsClocks)
}

func (f Fault) setsClocks() bool { return f.Kind == ClockJump || f.Kind == SharedJump }

const (
	length = 20 * time.Second
	// least and most of the time of a fault.
	least, most = 500 * time.Millisecond, 7 * time.Second
)

// Generate draws the schedule of a seed. It depends on nothing else. Each fifth seed has five controllers, each third
// sets the clocks of a majority and perhaps single ones, and each fourth ends with a log that lost its tail. Each seventh has only long pauses of disks.
func Generate(seed uint64) Schedule {
	r := rand.New(rand.NewPCG(seed, 0x63736d))
	s := Schedule{Seed: seed, Controllers: 3, Length: length}
	if seed%5 == 0 {
		s.Controllers = 5
	}
	if seed%7 == 0 {
		return withDiskPauses(s, r)
	}
	kinds := []Kind{Cut, Cut, Cut, Slow, Kill, Kill, Pause, SlowDisk, HungDisk, FullDisk}
	if seed%3 == 0 {
		kinds = append(kinds, slices.Repeat([]Kind{ClockJump}, 6)...) // many clash with the shared jump
		s.Faults = append(s.Faults, sharedJump(r, s.Controllers))
	}
	for range 4 + r.IntN(5) {
		f := Fault{Kind: kinds[r.IntN(len(kinds))], For: least + time.Duration(r.Int64N(int64(most-least)))}
		f.At = time.Duration(r.Int64N(int64(length - f.For)))
		if f.network() {
			f.Shape, f.Links = shape(r, s.Controllers)
		} else {
			f.Controller = 1 + r.IntN(s.Controllers)
		}
		switch f.Kind {
		case Slow:
			f.By = []time.Duration{20, 50, 100}[r.IntN(3)] * time.Millisecond
		case ClockJump:
			f.By = []time.Duration{-400 * 24 * time.Hour, -time.Hour, -5 * time.Minute, 5 * time.Minute, time.Hour,
				400 * 24 * time.Hour}[r.IntN(6)]
		}
		f.At, f.For = f.At.Round(10*time.Millisecond), f.For.Round(10*time.Millisecond)
		if !slices.ContainsFunc(s.Faults, f.clashes) {
			s.Faults = append(s.Faults, f)
		}
	}
	slices.SortStableFunc(s.Faults, func(a, b Fault) int { return int(a.At - b.At) })
	if seed%4 == 0 {
		s.Faults = append(s.Faults, Fault{Kind: LostTail, At: length, Controller: 1 + r.IntN(s.Controllers)})
	}
	return s
}

// sharedJump draws a jump that lasts long enough for the majority to write with the wrong time.
func sharedJump(r *rand.Rand, controllers int) Fault {
	const day = 24 * time.Hour
	f := Fault{Kind: SharedJump, For: most - time.Duration(r.IntN(3))*time.Second, WithAgents: r.IntN(2) == 0,
		By: []time.Duration{100 * day, time.Hour, day, 400 * day, -time.Hour, -day, -400 * day}[r.IntN(7)]}
	f.At = time.Duration(r.Int64N(int64(length - f.For))).Round(10 * time.Millisecond)

	var names []string
	size := controllers - r.IntN(controllers/2+1)
	for _, i := range slices.Sorted(slices.Values(r.Perm(controllers)[:size])) {
		f.Majority, names = append(f.Majority, i+1), append(names, fmt.Sprint("csm", i+1))
	}
	if f.WithAgents {
		names = append(names, "agents")
	}
	f.Shape = strings.Join(names, ", ")
	return f
}

// withDiskPauses pauses each disk in turn, which includes the leader's, and then all at once, as shared storage does.
func withDiskPauses(s Schedule, r *rand.Rand) Schedule {
	draw := func() time.Duration { return time.Duration(5+r.IntN(26)) * time.Second }
	at := time.Second
	for _, i := range r.Perm(s.Controllers) {
		f := Fault{Kind: HungDisk, At: at, For: draw(), Controller: i + 1}
		s.Faults, at = append(s.Faults, f), f.over()+time.Second
	}

	shared := draw()
	for i := range s.Controllers {
		s.Faults = append(s.Faults, Fault{Kind: HungDisk, At: at, For: shared, Controller: i + 1})
	}
	s.Length = at + shared + again + calm
	return s
}

// MayEnd reports whether a controller has a reason to end by itself. Slowness is none.
func (s Schedule) MayEnd(controller int) bool {
	return slices.ContainsFunc(s.Faults, func(f Fault) bool {
		return f.Controller == controller && !slices.Contains([]Kind{Pause, SlowDisk, HungDisk}, f.Kind)
	})
}

// clashes allows one fault per controller and one wrong time at once. With several, no clocks may agree.
func (f Fault) clashes(g Fault) bool {
	if f.network() || g.network() || f.At > g.end()+again || g.At > f.end()+again {
		return false
	}
	return f.Controller == g.Controller || f.setsClocks() && g.setsClocks()
}

// again is how long a controller may take until it works again after a fault of its own.
const again = 3 * time.Second

// shape draws which links of n controllers a fault of the network strikes.
func shape(r *rand.Rand, n int) (string, [][2]int) {
	order := r.Perm(n)
	for i := range order {
		order[i]++
	}
	a, b := order[0], order[1]
	switch r.IntN(6) {
	case 0:
		return "everything", between(order, order, true)
	case 1:
		return fmt.Sprintf("between csm%d and csm%d", a, b), between([]int{a}, []int{b}, true)
	case 2:
		return fmt.Sprintf("from csm%d to all others", a), between([]int{a}, order, false)
	case 3:
		return fmt.Sprintf("from all others to csm%d", a), between(order, []int{a}, false)
	case 4:
		half := slices.Clone(order[:n/2])
		slices.Sort(half)
		return fmt.Sprintf("around csm%s", strings.Trim(strings.ReplaceAll(fmt.Sprint(half), " ", ", csm"), "[]")), between(half,
			order[n/2:], true)
	}
	return fmt.Sprintf("around csm%d", a), between([]int{a}, order, true)
}

// between lists the links from one group to another, and back.
func between(from, to []int, back bool) (out [][2]int) {
	for _, a := range from {
		for _, b := range to {
			if a == b {
				continue
			}
			for _, l := range [][2]int{{a, b}, {b, a}} {
				if (l[0] == a || back) && !slices.Contains(out, l) {
					out = append(out, l)
				}
			}
		}
	}
	slices.SortFunc(out, func(a, b [2]int) int { return slices.Compare(a[:], b[:]) })
	return out
}

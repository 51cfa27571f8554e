//go:build linux

package main

import (
	"strings"
	"testing"
	"time"
)

func TestASeedGivesTheSameScheduleEachTime(t *testing.T) {
	kinds := map[Kind]int{}
	shapes := map[string]int{}
	for seed := uint64(1); seed <= 500; seed++ {
		s := Generate(seed)
		if again := Generate(seed); s.String() != again.String() {
			t.Fatalf("seed %d gives\n%s\nand\n%s", seed, s, again)
		}
		for i, f := range s.Faults {
			kinds[f.Kind]++
			if f.network() {
				shapes[strings.Fields(f.Shape)[0]]++
				if len(f.Links) == 0 {
					t.Errorf("seed %d: %s strikes nothing", seed, f)
				}
			}
			if f.end() > s.Length {
				t.Errorf("seed %d: %s ends too late", seed, f)
			}
			for _, g := range s.Faults[i+1:] {
				if f.clashes(g) && g.Kind != LostTail {
					t.Errorf("seed %d: %s and %s", seed, f, g)
				}
			}
		}
	}
	for _, k := range []Kind{Cut, Slow, Kill, Pause, SlowDisk, HungDisk, FullDisk, ClockJump, SharedJump, LostTail} {
		if kinds[k] < 50 {
			t.Errorf("500 seeds have %d of %q", kinds[k], k)
		}
	}
	if len(shapes) < 4 {
		t.Errorf("cuts have the shapes %v", shapes)
	}
}

func TestAHealthyMajorityHasToAnswer(t *testing.T) {
	second := time.Second
	others := [][2]int{{1, 2}, {2, 1}, {1, 3}, {3, 1}}
	all := append([][2]int{{2, 3}, {3, 2}}, others...)
	for _, c := range []struct {
		name   string
		faults []Fault
		want   bool
	}{
		{"nothing happens", nil, true},
		{"one is gone for good", []Fault{{Kind: Kill, Controller: 1, For: time.Hour}}, true},
		{"one is cut off for good", []Fault{{Kind: Cut, Links: others, For: time.Hour}}, true},
		{"two are gone for good",
			[]Fault{{Kind: Kill, Controller: 1, For: time.Hour}, {Kind: Pause, Controller: 2, For: time.Hour}}, false},
		{"two are gone for a while",
			[]Fault{{Kind: Kill, Controller: 1, For: 10 * second}, {Kind: Pause, Controller: 2, For: 10 * second}}, true},
		{"two are gone for too long",
			[]Fault{{Kind: Kill, Controller: 1, For: 13 * second}, {Kind: Pause, Controller: 2, For: 13 * second}}, false},
		{"everything is cut for a while", []Fault{{Kind: Cut, Links: all, For: 15 * second}}, true},
		{"everything is cut for too long", []Fault{{Kind: Cut, Links: all, For: 16 * second}}, false},
		{"every few seconds another one is gone",
			[]Fault{{Kind: Kill, Controller: 1, For: time.Hour}, {Kind: Pause, Controller: 2, At: 3 * second, For: second},
				{Kind: Pause, Controller: 2, At: 9 * second, For: second}}, true},
		{"and never is it calm",
			[]Fault{{Kind: Kill, Controller: 1, For: time.Hour}, {Kind: Pause, Controller: 2, At: 3 * second, For: second},
				{Kind: Pause, Controller: 2, At: 9 * second, For: 4 * second}}, false},
	} {
		if got := (Schedule{Controllers: 3, Faults: c.faults}).Served(0); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}

func TestContradictionsAreFoundAndCutToTheirSmallestPart(t *testing.T) {
	type op struct {
		in       Input
		out      Output
		from, to int
	}
	set := func(v string, after int) Input { return Input{Do: Set, Key: "p", Value: v, After: after} }
	get := Input{Do: Get, Key: "p"}
	grant, end, use := Input{Do: Grant, Key: "u"}, Input{Do: End, Key: "u"}, Input{Do: Use, Key: "u"}
	is := func(version int, v string) Output { return Output{State: State{version, v}} }
	for _, c := range []struct {
		name string
		ops  []op
		want int // lines of the smallest part; 0: no contradiction
	}{
		{"one after the other", []op{{set("a", 0), is(1, "a"), 1, 2}, {get, is(1, "a"), 3, 4}}, 0},
		{"at the same time", []op{{set("a", 0), is(1, "a"), 1, 5}, {get, is(0, ""), 2, 3}, {get, is(1, "a"), 2, 4}}, 0},
		{"an old value", []op{{get, is(0, ""), 0, 1}, {set("a", 0), is(1, "a"), 1, 2}, {get, is(1, "a"), 3, 4},
			{get, is(0, ""), 5, 6}, {set("b", 1), is(2, "b"), 7, 8}}, 2},
		{"an acknowledged write is lost", []op{{set("a", 0), is(1, "a"), 1, 2}, {set("b", 0), is(1, "b"), 3, 4}}, 2},
		{"an unknown outcome may go either way",
			[]op{{set("a", 0), Output{Unknown: true}, 1, 0}, {get, is(0, ""), 3, 4}, {get, is(1, "a"), 5, 6}}, 0},
		{"but not first so, then not",
			[]op{{set("a", 0), Output{Unknown: true}, 1, 0}, {get, is(1, "a"), 3, 4}, {get, is(0, ""), 5, 6}}, 3},
		{"two set after the same version", []op{{set("a", 0), is(1, "a"), 1, 4}, {set("b", 0), is(1, "b"), 1, 4}}, 2},
		{"one of two is refused", []op{{set("a", 0), is(1, "a"), 1, 4}, {set("b", 0), Output{Refused: true}, 1, 4}}, 0},
		{"one alone is refused", []op{{set("b", 0), Output{Refused: true}, 1, 4}}, 1},
		{"an access is used while it ends", []op{{grant, Output{}, 1, 2}, {end, Output{}, 3, 5}, {use, Output{}, 4, 6}}, 0},
		{"an access is used after its end",
			[]op{{grant, Output{}, 1, 2}, {use, Output{}, 3, 4}, {end, Output{}, 5, 6}, {use, Output{}, 7, 8}}, 3},
		{"an access is used after an end without an answer",
			[]op{{grant, Output{}, 1, 2}, {end, Output{Unknown: true}, 3, 0}, {use, Output{}, 7, 8}}, 0},
		{"a revocation is forgotten",
			[]op{{Input{Do: Issue, Key: "c"}, Output{}, 1, 2}, {Input{Do: Revoke, Key: "c"}, Output{}, 3, 4},
				{Input{Do: Get, Key: "c"}, is(0, active), 5, 6}}, 3},
	} {
		var h History
		now := time.Now()
		for _, o := range c.ops {
			h.began = now.Add(-time.Duration(o.to) * time.Hour)
			h.Add(1, o.in, o.out, h.began.Add(time.Duration(o.from)*time.Hour))
		}
		err := h.Check()
		if (err != nil) != (c.want > 0) || err != nil && strings.Count(err.Error(), "client") != c.want {
			t.Errorf("%s: want %d lines, got %v", c.name, c.want, err)
		}
	}
}

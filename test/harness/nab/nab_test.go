package nab

import (
	"math"
	"strings"
	"testing"
)

func TestScoreOfTheStandardProfile(t *testing.T) {
	s := Series{Values: make([]float64, 1000), Windows: []Window{{500, 599}}}
	for name, c := range map[string]struct {
		alarms []int
		want   float64
	}{
		"no alarm":                 {nil, 0},
		"at the window's start":    {[]int{500, 520}, 100},
		"in the window's middle":   {[]int{550}, 50 + 50*0.84828/0.98661},
		"a false alarm":            {[]int{200, 500}, 94.5},
		"an alarm during learning": {[]int{100, 500}, 100},
	} {
		var r Result
		alarms := make([]bool, len(s.Values))
		for _, row := range c.alarms {
			alarms[row] = true
		}
		r.Add(s, alarms)
		if math.Abs(r.Score()-c.want) > 0.01 {
			t.Errorf("%s: score %.2f, want %.2f", name, r.Score(), c.want)
		}
	}
}

func TestReadRows(t *testing.T) {
	for text, want := range map[string]int{"timestamp,value\r\na,1\r\nb,\r\n": 2, "\ufeff1\n2\n3": 3, "": 0, "t,v\na,x": -1,
		"t;v\na;1": -1} {
		got := 0
		if err := ReadRows(strings.NewReader(text), func(Row) error { got++; return nil }); err != nil {
			got = -1
		}
		if got != want {
			t.Errorf("%q: %d rows, want %d", text, got, want)
		}
	}
}

package backoff

import (
	"math"
	"testing"
	"time"
)

func TestAPauseDoublesUpToItsMaximum(t *testing.T) {
	p := Policy{First: 5 * time.Second, Max: time.Minute}
	for retries, want := range map[int]time.Duration{
		-1: p.First, 0: p.First, 1: 10 * time.Second, 3: 40 * time.Second, 4: p.Max, 31: p.Max, 64: p.Max, math.MaxInt: p.Max,
	} {
		if got := p.Pause(retries); got != want {
			t.Errorf("after %d retries: %s, want %s", retries, got, want)
		}
	}
	if got := (Policy{First: time.Hour, Max: time.Minute}).Pause(0); got != time.Minute {
		t.Errorf("a first pause above the maximum: %s", got)
	}
}

func TestJitterSpreadsAPauseOverItsRange(t *testing.T) {
	p := Policy{First: time.Second, Max: 8 * time.Second, Jitter: [2]float64{0.5, 1.5}}
	for _, c := range []struct {
		retries int
		draw    float64
		want    time.Duration
	}{{0, 0, 500 * time.Millisecond}, {0, 0.5, time.Second}, {1, 1, 3 * time.Second}, {9, 0, 4 * time.Second}, {9, 1, 12 * time.Second}} {
		if got := p.Jittered(c.retries, c.draw); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

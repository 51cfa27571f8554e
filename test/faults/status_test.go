//go:build linux

package main

import (
	"testing"
	"time"
)

func TestAStatusIsJudgedByTheWritesAroundIt(t *testing.T) {
	writesUntil := func(end time.Duration) (writes []span) {
		for at := time.Duration(0); at < end; at += askEvery {
			writes = append(writes, span{"csm1", at, at + 20*time.Millisecond})
		}
		return writes
	}

	for _, c := range []struct {
		by, says    string
		writesUntil time.Duration
		isTrue      bool
	}{
		{"csm2", possible, 20 * time.Second, true},
		{"csm2", possible, 7 * time.Second, true},
		{"csm2", possible, 4 * time.Second, false},
		{"csm2", impossible, 9 * time.Second, true},
		{"csm2", impossible, 20 * time.Second, false},
		{"csm2", unknown, 20 * time.Second, true},
		{"csm1", unknown, 20 * time.Second, false},
		{"csm1", "perhaps", 20 * time.Second, false},
	} {
		at := func(d time.Duration) claim { return claim{span{c.by, d, d}, c.says} }
		err := judgeClaims([]claim{at(10 * time.Second), at(11 * time.Second)}, writesUntil(c.writesUntil))
		if got := err == nil; got != c.isTrue {
			t.Errorf("%s says %s at 10s, and csm1 writes until %s: got %v, want true: %v", c.by, c.says, c.writesUntil, err, c.isTrue)
		}
	}

	once := []claim{{span{"csm1", 10 * time.Second, 10 * time.Second}, impossible}}
	if err := judgeClaims(once, writesUntil(20*time.Second)); err != nil {
		t.Errorf("an outage between two writes: got %v, want no error", err)
	}
}

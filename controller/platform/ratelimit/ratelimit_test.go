package ratelimit

import (
	"strconv"
	"testing"
	"time"
)

var now = time.Unix(0, 0)

func TestACrowdFillsNoMemoryAndFreesNoLimitedCaller(t *testing.T) {
	var b Buckets
	b.Of("greedy", 1, 1).AllowN(now, 1)

	for i := range 3 * maxBuckets {
		if !b.Of(strconv.Itoa(i), 1, 1).AllowN(now, 1) {
			t.Fatalf("caller %d was refused its first request", i)
		}
		if i%(maxBuckets/2) == 0 && b.Of("greedy", 1, 1).AllowN(now, 1) {
			t.Fatalf("the greedy caller got a new bucket after %d others", i)
		}
	}

	if got := b.byKey.Len(); got != maxBuckets {
		t.Errorf("got %d buckets, want %d", got, maxBuckets)
	}
}

func TestAChangedLimitAppliesAtOnce(t *testing.T) {
	var b Buckets
	b.Of("acme", 1, 1).AllowN(now, 1)

	if !b.Of("acme", 1, 5).AllowN(now, 5) {
		t.Error("the larger burst was refused")
	}
	if got := b.Of("acme", 9, 5).Limit(); got != 9 {
		t.Errorf("got the rate %v, want 9", got)
	}
}

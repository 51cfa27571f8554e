package vault

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestBreakerFailsAtOnceAndLetsOneCallTry(t *testing.T) {
	var b breaker
	now := time.Unix(1e9, 0)
	lost := fault.New(fault.Unavailable, Unreachable, "no answer")
	for range tripAfter {
		if err := b.allow(now); err != nil {
			t.Fatalf("refused before %d failures: %v", tripAfter, err)
		}
		b.recordOutcome(now, failed, lost, 0)
	}
	if err := b.allow(now); !fault.HasReason(err, Unreachable) || fault.From(err).RetryAfter == 0 {
		t.Fatalf("open: %v", err)
	}
	now = now.Add(firstPause)
	if err := b.allow(now); err != nil {
		t.Fatalf("after the pause one call may try: %v", err)
	}
	if b.allow(now) == nil {
		t.Fatal("a second call went out beside the first")
	}
	b.recordOutcome(now, undecided, nil, 0)
	if err := b.allow(now); err != nil {
		t.Fatalf("a call that its caller gave up must make room for the next: %v", err)
	}
	b.recordOutcome(now, failed, lost, 0)
	if b.allow(now.Add(firstPause)) == nil {
		t.Fatal("the pause did not grow")
	}
	now = now.Add(maxPause)
	if err := b.allow(now); err != nil {
		t.Fatal(err)
	}
	b.recordOutcome(now, answered, nil, 0)
	if first, second := b.allow(now), b.allow(now); first != nil || second != nil {
		t.Fatal("an answer did not close it")
	}
}

// While Vault is down a call costs this.
func BenchmarkOpenBreaker(b *testing.B) {
	now := time.Unix(1e9, 0)
	x := breaker{failures: tripAfter, until: now.Add(time.Hour), last: fault.New(fault.Unavailable, Unreachable, "no answer")}
	for b.Loop() {
		if x.allow(now) == nil {
			b.Fatal("not open")
		}
	}
}

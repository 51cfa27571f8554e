package endpoint

import (
	"maps"
	"net"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"
	"golang.org/x/time/rate"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxBuckets bounds the memory of a limiter.
const maxBuckets = 10_000

// limiter holds a token bucket for each caller.
type limiter struct {
	perSecond float64
	burst     int
	clock     clockwork.Clock

	mu      sync.Mutex
	buckets map[string]*rate.Limiter
}

func newLimiter(perSecond float64, burst int, clock clockwork.Clock) *limiter {
	return &limiter{perSecond: perSecond, burst: burst, clock: clock, buckets: map[string]*rate.Limiter{}}
}

func (l *limiter) take(caller string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	now, bucket := l.clock.Now(), l.buckets[caller]
	if bucket == nil {
		if len(l.buckets) >= maxBuckets { // keep only the callers that are near their limit
			maps.DeleteFunc(l.buckets, func(_ string, b *rate.Limiter) bool { return b.TokensAt(now) > float64(l.burst)/2 })
		}
		if bucket = rate.NewLimiter(rate.Limit(l.perSecond), l.burst); len(l.buckets) < maxBuckets {
			l.buckets[caller] = bucket
		}
	}
	if !bucket.AllowN(now, 1) {
		return fault.New(fault.Exhausted, "rate-limit", "too many requests").Do("try again in a few seconds").After(time.Second)
	}
	return nil
}

func addressOf(q *request) string {
	host, _, _ := net.SplitHostPort(q.RemoteAddr)
	return host
}

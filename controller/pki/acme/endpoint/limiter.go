package endpoint

import (
	"net"
	"time"

	"github.com/jonboulle/clockwork"
	"golang.org/x/time/rate"

	"github.com/cassandra-security-manager/csm/controller/platform/ratelimit"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// limiter holds a token bucket for each caller.
type limiter struct {
	perSecond float64
	burst     int
	clock     clockwork.Clock
	buckets   ratelimit.Buckets
}

func (l *limiter) take(caller string) error {
	if !l.buckets.Of(caller, rate.Limit(l.perSecond), l.burst).AllowN(l.clock.Now(), 1) {
		return fault.New(fault.Exhausted, "rate-limit", "too many requests").Do("try again in a few seconds").After(time.Second)
	}
	return nil
}

func addressOf(q *request) string {
	host, _, _ := net.SplitHostPort(q.RemoteAddr)
	return host
}

// Package ratelimit keeps a token bucket for each caller, in bounded memory.
package ratelimit

import (
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"golang.org/x/time/rate"
)

// maxBuckets bounds the memory that unauthenticated callers can consume.
const maxBuckets = 20_000

// Buckets holds the buckets of the most recent keys. A caller that keeps asking stays among them, so a crowd of new keys
// does not free it from its limit. The zero value is ready to use.
type Buckets struct {
	mu    sync.Mutex
	byKey *simplelru.LRU[string, *rate.Limiter]
}

// Of returns the bucket of a key. The bucket is full if the key is new, or if its limit has changed.
func (b *Buckets) Of(key string, perSecond rate.Limit, burst int) *rate.Limiter {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.byKey == nil {
		b.byKey, _ = simplelru.NewLRU[string, *rate.Limiter](maxBuckets, nil) // fails only for a size below one
	}

	bucket, found := b.byKey.Get(key)
	if !found || bucket.Limit() != perSecond || bucket.Burst() != burst {
		bucket = rate.NewLimiter(perSecond, burst)
		b.byKey.Add(key, bucket)
	}
	return bucket
}

package login

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/cassandra-security-manager/csm/controller/platform/ratelimit"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// An address may fail failureBurst times, and then once a second.
	failureBurst = 30
	// maxPending and maxPendingPerAddress bound the logins that are in progress.
	maxPending           = 256
	maxPendingPerAddress = 32
	// maxEntries bounds each map in memory.
	maxEntries = 10_000
)

// putBounded stores a value. A full map first loses an arbitrary entry.
func putBounded[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	if _, replaces := (*m)[key]; !replaces && len(*m) >= maxEntries {
		for other := range *m {
			delete(*m, other)
			break
		}
	}
	(*m)[key] = value
}

// throttle limits login attempts on this controller. It lives in memory, so that a flood writes nothing.
type throttle struct {
	mu       sync.Mutex
	total    int
	pending  map[string]int
	failures ratelimit.Buckets
	// unknown holds locks for names without a user, so that a lock does not reveal which names exist.
	unknown map[string]Lock
}

// network treats an IPv6 /64 as one address, because one host usually controls all of it.
func network(address string) string {
	if ip, err := netip.ParseAddr(address); err == nil && ip.Unmap().Is6() {
		return netip.PrefixFrom(ip.WithZone(""), 64).Masked().String()
	}
	return address
}

// enter admits one attempt. The caller must call leave if there is no error.
func (t *throttle) enter(address string, now time.Time) (leave func(), err error) {
	key := network(address)
	t.mu.Lock()
	defer t.mu.Unlock()
	if limit := t.failuresOf(key); limit.TokensAt(now) < 1 {
		wait := time.Duration(2-limit.TokensAt(now)) * time.Second
		return nil, fault.New(fault.Exhausted, "too-many-failures", "too many logins from %s have failed", address).
			Do("try again in %s", wait).After(wait)
	}
	if t.total >= maxPending || t.pending[key] >= maxPendingPerAddress {
		return nil, fault.New(fault.Exhausted, "too-many-logins", "too many logins are in progress").
			Do("try again in a few seconds")
	}
	t.total++
	putBounded(&t.pending, key, t.pending[key]+1)
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.total--
		if t.pending[key]--; t.pending[key] == 0 {
			delete(t.pending, key)
		}
	}, nil
}

// fail charges a failure to an address. Attempts that were in progress together leave it in debt.
func (t *throttle) fail(address string, now time.Time) {
	t.failuresOf(network(address)).ReserveN(now, 1)
}

func (t *throttle) failuresOf(network string) *rate.Limiter {
	return t.failures.Of(network, 1, failureBurst)
}

func (t *throttle) unknownLock(id string) Lock {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.unknown[id]
}

func (t *throttle) setUnknownLock(id string, l Lock) {
	t.mu.Lock()
	defer t.mu.Unlock()
	putBounded(&t.unknown, id, l)
}

// keyedLocks is a set of mutexes that exist only while they are held.
type keyedLocks struct{ held sync.Map }

func (k *keyedLocks) lock(ctx context.Context, key string) (unlock func(), err error) {
	for released := make(chan struct{}); ; {
		holder, taken := k.held.LoadOrStore(key, released)
		if !taken {
			return func() { k.held.Delete(key); close(released) }, nil
		}
		select {
		case <-holder.(chan struct{}):
		case <-ctx.Done():
			return nil, fault.Wrap(ctx.Err(), fault.Unavailable, "timeout", "another login is still in progress").Do("try again")
		}
	}
}

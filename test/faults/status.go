//go:build linux

package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"
)

const (
	askEvery = 500 * time.Millisecond
	// notices is how long a controller may take to notice that writes have stopped or resumed.
	notices = 5 * time.Second
	// longestGap between acknowledged writes is too short for the loss of a leader and an election.
	longestGap = askEvery + 250*time.Millisecond
)

// What a status says about writes.
const (
	possible   = "possible"
	impossible = "impossible"
	unknown    = "unknown"
)

// span is a request to a controller, from its call to its answer.
type span struct {
	by       string
	from, to time.Duration
}

// claim is a status that a controller gave.
type claim struct {
	span
	writes string
}

// observations hold what the controllers said about writes, and the writes that they acknowledged meanwhile.
type observations struct {
	mu     sync.Mutex
	claims []claim
	writes []span
}

// observe keeps asking a controller for its status and for a write, until ctx ends. It waits for no answer.
func (l *load) observe(ctx context.Context, host string) {
	var pending sync.WaitGroup
	defer pending.Wait()
	for n := 0; ctx.Err() == nil; n++ {
		pending.Go(func() { l.askStatus(host) })
		pending.Go(func() { l.probe(host, n) })
		sleep(ctx, askEvery)
	}
}

func (l *load) askStatus(host string) {
	ctx, cancel := context.WithTimeout(context.Background(), each)
	defer cancel()
	from := time.Since(l.history.began)
	var status struct{ Writes string }
	if err := l.api.On(ctx, host, http.MethodGet, "/v1/system", nil, &status); err != nil {
		l.refused("status", err, http.StatusUnauthorized) // by a wrong clock, the client's certificate has expired
		return
	}

	l.observed.mu.Lock()
	defer l.observed.mu.Unlock()
	l.observed.claims = append(l.observed.claims, claim{span{l.names[host], from, time.Since(l.history.began)}, status.Writes})
}

// probe makes a write that affects no other client.
func (l *load) probe(host string, n int) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	from := time.Since(l.history.began)
	body := map[string]string{"displayName": fmt.Sprintf("probe %d through %s", n, l.names[host])}
	if err := l.api.On(ctx, host, http.MethodPost, "/v1/tenants/default/authorities/root:update", body, nil); err != nil {
		l.refused("probe", err, http.StatusUnauthorized)
		return
	}

	l.observed.mu.Lock()
	defer l.observed.mu.Unlock()
	l.observed.writes = append(l.observed.writes, span{l.names[host], from, time.Since(l.history.began)})
}

// judgeClaims returns an error for the first status that the writes around it contradict. Pure.
func judgeClaims(claims []claim, writes []span) error {
	for _, c := range claims {
		if c.from < notices { // no write was tried before the run
			continue
		}
		if c.writes != possible && !c.isRepeatedIn(claims) {
			continue
		}
		if why := contradiction(c, writes); why != "" {
			return fmt.Errorf("from %s to %s, %s said that writes are %s, but %s",
				c.from.Round(time.Millisecond), c.to.Round(time.Millisecond), c.by, c.writes, why)
		}
	}
	return nil
}

// isRepeatedIn reports whether the controller said the same after longestGap. A shorter outage, such as a leader's handover,
// can fall between two writes.
func (c claim) isRepeatedIn(claims []claim) bool {
	return slices.ContainsFunc(claims, func(later claim) bool {
		if later.by != c.by || later.writes != c.writes {
			return false
		}

		after := later.from - c.to
		return after > longestGap && after <= longestGap+askEvery
	})
}

func contradiction(c claim, writes []span) string {
	from, to := c.from-notices, c.to+askEvery
	switch c.writes {
	case possible:
		if !slices.ContainsFunc(writes, func(w span) bool { return w.to >= from && w.from <= to }) {
			return fmt.Sprintf("no controller had taken one for %s", notices)
		}
	case impossible:
		if isSteady(writes, from, to) {
			return fmt.Sprintf("the system had taken them steadily for %s", notices)
		}
	case unknown:
		own := slices.DeleteFunc(slices.Clone(writes), func(w span) bool { return w.by != c.by })
		if isSteady(own, from, to) {
			return fmt.Sprintf("it had taken them steadily for %s", notices)
		}
	default:
		return "a status must say possible, impossible or unknown"
	}
	return ""
}

// isSteady reports whether writes were acknowledged from one time to another, without a long gap.
func isSteady(writes []span, from, to time.Duration) bool {
	for _, w := range slices.SortedFunc(slices.Values(writes), func(a, b span) int { return cmp.Compare(a.to, b.to) }) {
		if w.to-from > longestGap {
			return false
		}
		if from = max(from, w.to); from >= to {
			return true
		}
	}
	return false
}

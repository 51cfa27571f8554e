package cli

import (
	"context"
	"net/http"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/staleness"
)

const (
	// searchWithin is how long an old answer waits for another controller to say that it is ready. The status must stay
	// quick while none is.
	searchWithin = 1500 * time.Millisecond
	// searchEvery keeps a command of many requests from paying that for each one.
	searchEvery = 10 * time.Second
)

// preferCurrent takes a server's answer or refusal. If that is old, it returns a current one from another server, or warns.
func (c *client) preferCurrent(ctx context.Context, server int, q call, a *answer, err error) (*answer, error) {
	if a == nil {
		return nil, err
	}

	if staleness.IsOld(a.age()) && q.Method == http.MethodGet {
		if other, found := c.findReady(ctx, server); found {
			second, refusal := c.askWatched(ctx, other, q, nil, false)
			if isCurrent(second, refusal) {
				c.g.Detail("%s; %s answers instead", staleness.Describe(a.controller(), a.age()), second.controller())
				a.discard()
				server, a, err = other, second, refusal
			} else {
				second.discard()
			}
		}
	}

	c.noteAnswer(server, a)
	c.reportAge(a)
	return a, err
}

// discard closes the stream of an answer, if there is one.
func (a *answer) discard() {
	if a != nil && a.stream != nil {
		_ = a.stream.Close() // it was only read
	}
}

func isCurrent(a *answer, err error) bool {
	if a == nil || staleness.IsOld(a.age()) {
		return false
	}
	if err == nil {
		return true
	}
	return isRefusal(err) && a.header.Get(staleness.Header) != ""
}

// findReady returns the first of the other servers that says that it is ready.
func (c *client) findReady(ctx context.Context, except int) (server int, found bool) {
	if !c.maySearch() {
		return 0, false
	}
	ctx, cancel := context.WithTimeout(ctx, searchWithin)
	defer cancel()

	const notReady = -1
	results := make(chan int, len(c.Servers))
	for i, u := range c.Servers {
		go func() {
			if i == except || c.probe(ctx, u, "/readyz") != nil {
				results <- notReady
				return
			}
			results <- i
		}()
	}

	for range c.Servers {
		if i := <-results; i != notReady {
			return i, true
		}
	}
	return 0, false
}

func (c *client) maySearch() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.searched) < searchEvery {
		return false
	}

	c.searched = time.Now()
	return true
}

// reportAge warns on stderr when the answers of a controller become old, and says when they are current again.
func (c *client) reportAge(a *answer) {
	if c.OmitsAge || a.header.Get(staleness.Header) == "" {
		return
	}

	isOld := staleness.IsOld(a.age())
	if c.toldOld.Swap(isOld) == isOld {
		return
	}
	if isOld {
		c.g.Say("warning: this answer may be out of date: %s", staleness.Describe(a.controller(), a.age()))
	} else {
		c.g.Say("the answers are current again, from %s", a.controller())
	}
}

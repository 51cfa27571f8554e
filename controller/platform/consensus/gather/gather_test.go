package gather

import (
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

const commitTakes = time.Millisecond

// echo answers an entry with its data, and fails an empty one.
type echo struct {
	raft.ApplyFuture
	data []byte
	at   time.Time
}

func (e echo) Response() any { return e.data[0] }

func (e echo) Error() error {
	time.Sleep(time.Until(e.at))
	if len(e.data) == 0 {
		return raft.ErrNotLeader
	}
	return nil
}

func TestWritesGatherOnlyBehindOthersAndNeverLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := Batcher{Apply: func(data []byte, _ time.Duration) raft.ApplyFuture {
			return echo{data: data, at: time.Now().Add(commitTakes)}
		}}
		waited := func(writers byte) time.Duration {
			began := time.Now()
			var all sync.WaitGroup
			for n := range writers {
				all.Add(1)
				data := []byte{n}[:min(n, 1)]
				g.Add(Write{Data: data, Done: func(response any, err error) {
					defer all.Done()
					if n == 0 && !errors.Is(err, raft.ErrNotLeader) || n > 0 && response != n {
						t.Errorf("write %d is answered with %v, %v", n, response, err)
					}
				}})
			}
			all.Wait()
			return time.Since(began) - commitTakes
		}
		expect := func(what string, writers byte, want time.Duration) {
			if got := waited(writers); got != want {
				t.Errorf("%s waited %s, want %s", what, got, want)
			}
		}
		expect("one writer", 1, 0)
		expect("three writers", 3, 0)
		waited(16)
		expect("half of the crowd", 8, 0)
		expect("fewer than half", 7, gatherMost)
		for range 3 * crowdFor / gatherMost {
			waited(1)
		}
		expect("the one who stayed", 1, 0)
		waited(16)
		time.Sleep(3 * crowdFor)
		expect("one after a pause", 1, 0)
	})
}

func TestAGroupCountsAsItsWriters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := Batcher{Apply: func(data []byte, _ time.Duration) raft.ApplyFuture { return echo{data: data} }}
		for _, c := range []struct {
			grouped int
			wait    time.Duration
		}{{20, 0}, {10, 0}, {9, gatherMost}, {100, 0}, {largeGroup, 0}} {
			began, done := time.Now(), make(chan struct{})
			g.Add(Write{Data: []byte{1}, Grouped: c.grouped, Done: func(any, error) { close(done) }})
			if <-done; time.Since(began) != c.wait {
				t.Errorf("a group of %d waited %s, want %s", c.grouped, time.Since(began), c.wait)
			}
		}
	})
}

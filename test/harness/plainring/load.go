//go:build linux

package plainring

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

const (
	workers = 4
	// pairEvery makes 40 queries a second over all workers.
	pairEvery = 200 * time.Millisecond
)

// Tally counts queries. A read that does not return what was written has failed.
type Tally struct {
	Sent, Failed, Retried int
	Errors                []string
}

// Load writes and reads at the driver's consistency. Unlike package workload it lets the driver try another node, because nodes restart.
type Load struct {
	// IsLight sends a fifth of the queries.
	IsLight atomic.Bool

	cancel context.CancelFunc
	done   sync.WaitGroup

	// inUse is held for reading during a query.
	inUse   sync.RWMutex
	session *gocql.Session
	// atOne lets a read miss the last write.
	atOne bool

	mu sync.Mutex
	Tally
}

// StartLoad creates the keyspace shop, with three replicas in dc1, and begins the queries.
func StartLoad(ctx context.Context, c *gocql.ClusterConfig) (*Load, error) {
	l := &Load{atOne: c.Consistency == gocql.One}
	if err := l.MoveTo(c); err != nil {
		return nil, err
	}
	for _, statement := range []string{
		`CREATE KEYSPACE IF NOT EXISTS shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}`,
		`CREATE TABLE IF NOT EXISTS shop.counts (worker int PRIMARY KEY, n int)`,
	} {
		if err := l.session.Query(statement).ExecContext(ctx); err != nil {
			return nil, err
		}
	}
	ctx, l.cancel = context.WithCancel(ctx)
	for w := range workers {
		l.done.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				l.pair(w, n)
				time.Sleep(pairEvery)
				if l.IsLight.Load() {
					time.Sleep(4 * pairEvery)
				}
			}
		})
	}
	return l, nil
}

// MoveTo replaces the connections, like a rolling deployment of the application.
func (l *Load) MoveTo(c *gocql.ClusterConfig) error {
	c.QueryObserver = l
	next, err := c.CreateSession()
	if err != nil {
		return err
	}
	l.inUse.Lock()
	old := l.session
	l.session = next
	l.inUse.Unlock()
	if old != nil {
		old.Close()
	}
	return nil
}

func (l *Load) pair(worker, n int) {
	l.inUse.RLock()
	defer l.inUse.RUnlock()
	l.count(l.session.Query(`INSERT INTO shop.counts (worker, n) VALUES (?, ?)`, worker, n).Exec())
	var read int
	err := l.session.Query(`SELECT n FROM shop.counts WHERE worker = ?`, worker).Scan(&read)
	switch {
	case l.atOne && errors.Is(err, gocql.ErrNotFound):
		err = nil
	case !l.atOne && err == nil && read != n:
		err = fmt.Errorf("read %d after writing %d", read, n)
	}
	l.count(err)
}

func (l *Load) count(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.Sent++; err == nil {
		return
	}
	if l.Failed++; len(l.Errors) < 5 {
		l.Errors = append(l.Errors, time.Now().Format(time.TimeOnly)+" "+err.Error())
	}
}

// ObserveQuery implements gocql.QueryObserver.
func (l *Load) ObserveQuery(_ context.Context, q gocql.ObservedQuery) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if q.Attempt == 1 {
		l.Retried++
	}
}

// Count returns how many queries have ended so far.
func (l *Load) Count() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.Sent
}

// Failures returns how many of them have failed.
func (l *Load) Failures() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.Failed
}

// Stop ends the queries, and returns their count.
func (l *Load) Stop() Tally {
	l.cancel()
	l.done.Wait()
	return l.Tally
}

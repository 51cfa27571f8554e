//go:build linux

package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

// statements take the number of replicas, which names the keyspace, and bind one key.
var statements = map[string]string{
	"reads":        `SELECT v FROM rf%d.kv WHERE k = ?`,
	"writes":       `UPDATE rf%d.kv SET v = now() WHERE k = ?`,
	"transactions": `UPDATE rf%d.cas SET v = now() WHERE k = ? IF absent = null`,
	"range scans":  `SELECT v FROM rf%d.kv WHERE token(k) >= token(?) LIMIT 1`,
}

// mixedKeys is prime, so that every kind of query meets every key.
const mixedKeys = 2003

type queryKind struct {
	statement   string
	consistency gocql.Consistency
	replicas    int
}

func (k queryKind) String() string {
	return fmt.Sprintf("%s at %s, %d replicas", k.statement, k.consistency, k.replicas)
}

func (k queryKind) isQuorumOfThree() bool {
	return k.replicas == 3 && (k.consistency == gocql.Quorum || k.consistency == gocql.LocalQuorum)
}

type queryCount struct {
	kind         queryKind
	sent, failed float64
	lastError    error
}

// mixedLoad sends all kinds of query in turn, and never retries.
type mixedLoad struct {
	session *gocql.Session
	kinds   []queryKind
	serial  atomic.Int64
}

func openMixedLoad(ctx context.Context, hosts []string, dialer gocql.Dialer, client *tls.Config) (*mixedLoad, error) {
	c := gocql.NewCluster(hosts...)
	c.Dialer, c.SslOpts = dialer, &gocql.SslOptions{Config: client, EnableHostVerification: true}
	c.RetryPolicy = nil
	c.Timeout = 15 * time.Second // longer than Cassandra's own timeouts
	c.Metadata.CacheMode = gocql.Disabled
	session, err := c.CreateSession()
	if err != nil {
		return nil, fmt.Errorf("connect: %w", err)
	}

	l := &mixedLoad{session: session}
	for _, replicas := range []int{2, 3} {
		for _, ddl := range []string{
			`CREATE KEYSPACE rf%[1]d WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': %[1]d}`,
			`CREATE TABLE rf%d.kv (k int PRIMARY KEY, v timeuuid)`,
			`CREATE TABLE rf%d.cas (k int PRIMARY KEY, v timeuuid, absent int)`,
		} {
			if err := session.Query(fmt.Sprintf(ddl, replicas)).ExecContext(ctx); err != nil {
				session.Close()
				return nil, fmt.Errorf("create the schema: %w", err)
			}
		}

		for _, level := range []gocql.Consistency{gocql.One, gocql.Quorum, gocql.LocalQuorum, gocql.All} {
			l.kinds = append(l.kinds, queryKind{"reads", level, replicas}, queryKind{"writes", level, replicas})
		}
		l.kinds = append(l.kinds, queryKind{"transactions", gocql.Quorum, replicas})
	}

	// An odd number of kinds keeps the driver's round robin from giving each kind always the same coordinator.
	l.kinds = append(l.kinds, queryKind{"range scans", gocql.Quorum, 3})
	return l, nil
}

// send runs the next query, and returns the index of its kind.
func (l *mixedLoad) send(ctx context.Context) (int, error) {
	serial := int(l.serial.Add(1))
	i := serial % len(l.kinds)
	k := l.kinds[i]
	return i, l.session.Query(fmt.Sprintf(statements[k.statement], k.replicas), serial%mixedKeys).Consistency(k.consistency).ExecContext(ctx)
}

// capacity returns how many queries a second the ring answers to clients that never pause.
func (l *mixedLoad) capacity(ctx context.Context, period time.Duration) float64 {
	var answered atomic.Int64
	var clients sync.WaitGroup
	began := time.Now()
	for range 128 {
		clients.Go(func() {
			for ctx.Err() == nil && time.Since(began) < period {
				if _, err := l.send(ctx); err == nil {
					answered.Add(1)
				}
			}
		})
	}

	clients.Wait()
	return float64(answered.Load()) / time.Since(began).Seconds()
}

// start sends rate queries a second, however many are unanswered. stop waits for the last answer.
func (l *mixedLoad) start(ctx context.Context, rate float64) (stop func() []queryCount) {
	counts := make([]queryCount, len(l.kinds))
	for i, k := range l.kinds {
		counts[i].kind = k
	}

	var mu sync.Mutex
	query := func() {
		i, err := l.send(ctx)
		mu.Lock()
		defer mu.Unlock()
		counts[i].sent++
		if err != nil {
			counts[i].failed++
			counts[i].lastError = err
		}
	}

	var running sync.WaitGroup
	sending, cancel := context.WithCancel(ctx)
	running.Go(func() {
		for due := time.Now(); sleepUntil(sending, due) == nil; due = due.Add(time.Duration(float64(time.Second) / rate)) {
			running.Go(query)
		}
	})
	return func() []queryCount {
		cancel()
		running.Wait()
		return counts
	}
}

package serverkeys

import (
	"context"
	"crypto"
	"crypto/rand"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// prepared is how many RSA keys a controller keeps ready.
	prepared = 32
	// maxQueue limits the callers that wait for a key.
	maxQueue = 64
	// rest is how much longer the pause after a prepared key is than the work on it: preparing takes a quarter of one
	// core. On a busy machine the work is slow enough by itself, so a pause is never longer than maxRest.
	rest, maxRest = 3, 3 * time.Second
)

// stock has RSA keys ready, which take half a second on average and sometimes three. Keys on elliptic curves are made when they are needed.
//
// Prepared keys lie in memory only. They are not assigned yet, so losing them costs nothing but time, and there is no copy to protect.
type stock struct {
	clock clockwork.Clock
	make  func() (crypto.Signer, error)
	ready chan crypto.Signer
	// cores limits the keys that are generated for waiting callers at once.
	cores chan struct{}
	queue atomic.Int32
}

func newStock(clock clockwork.Clock) *stock {
	return &stock{clock: clock, ready: make(chan crypto.Signer, prepared), cores: make(chan struct{}, runtime.GOMAXPROCS(0)),
		make: func() (crypto.Signer, error) { return algorithm.Generate(algorithm.RSA4096, rand.Reader) }}
}

// take returns a fresh key. If none is ready, it starts one generation for each waiting caller and serves them in
// order, so that one slow search does not delay its own caller.
func (s *stock) take(ctx context.Context, alg algorithm.Key) (crypto.Signer, error) {
	if alg != algorithm.RSA4096 {
		return algorithm.Generate(alg, rand.Reader)
	}
	select {
	case k := <-s.ready:
		return k, nil
	default:
	}
	defer s.queue.Add(-1)
	if s.queue.Add(1) > maxQueue {
		return nil, fault.New(fault.Exhausted, "keys-busy", "%d requests wait for an RSA key", maxQueue).
			Do("ask again later, or for a key of kind %s, which takes no time", algorithm.Default).After(10 * time.Second)
	}
	failed := make(chan error, 1)
	go s.serve(failed)
	select {
	case k := <-s.ready:
		return k, nil
	case err := <-failed:
		return nil, err
	case <-ctx.Done():
		return nil, fault.From(ctx.Err())
	}
}

// serve generates one key, unless all callers have left.
func (s *stock) serve(failed chan<- error) {
	s.cores <- struct{}{}
	defer func() { <-s.cores }()
	if s.queue.Load() == 0 {
		return
	}
	if err := s.add(); err != nil {
		failed <- err
	}
}

func (s *stock) add() error {
	k, err := s.make()
	if err != nil {
		return err
	}
	select {
	case s.ready <- k:
	default: // full: the key is dropped
	}
	return nil
}

// fill makes keys until the stock is full, at an easy pace. A thread of lower priority would be no help: the garbage collector stops the
// whole process until such a thread has had its turn.
func (s *stock) fill(ctx context.Context) error {
	for len(s.ready) < cap(s.ready) {
		began := s.clock.Now()
		if err := s.add(); err != nil {
			return err
		}
		select {
		case <-s.clock.After(min(rest*s.clock.Since(began), maxRest)):
		case <-ctx.Done():
			return nil
		}
	}
	return nil
}

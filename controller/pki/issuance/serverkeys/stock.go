package serverkeys

import (
	"context"
	"crypto"
	"crypto/rand"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

const (
	// stockSize is the number of RSA keys that a controller keeps ready while users ask for them. It always keeps reserveSize.
	stockSize, reserveSize = 32, 2
	// maxQueue limits the callers that wait for a key.
	maxQueue = 64
	// After each key, fill pauses for restFactor times as long as the key took, so it uses a quarter of one core. On a busy
	// machine the work is slow enough by itself, so a pause is never longer than maxRest.
	restFactor, maxRest = 3, 3 * time.Second
)

// stock keeps RSA keys ready, because one takes half a second on average and sometimes three. Elliptic curve keys are
// generated on demand.
// The keys are only in memory. They are not assigned yet, so losing them costs only time, and there is no copy to protect.
type stock struct {
	clock clockwork.Clock
	make  func() (crypto.Signer, error)
	ready chan crypto.Signer
	// cores limits the keys that are generated for waiting callers at once.
	cores chan struct{}
	queue atomic.Int32
}

func newStock(clock clockwork.Clock) *stock {
	return &stock{clock: clock, ready: make(chan crypto.Signer, stockSize), cores: make(chan struct{}, runtime.GOMAXPROCS(0)),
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
	go s.generateForCaller(failed)
	select {
	case k := <-s.ready:
		return k, nil
	case err := <-failed:
		return nil, err
	case <-ctx.Done():
		return nil, fault.From(ctx.Err())
	}
}

// generateForCaller generates one key, unless all callers have left.
func (s *stock) generateForCaller(failed chan<- error) {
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
	default: // the stock is full, so drop the key
	}
	return nil
}

// fill generates keys until want are ready, with pauses. A low-priority thread would not help, because the garbage
// collector stops the whole process until that thread has run.
func (s *stock) fill(ctx context.Context, want int) error {
	for len(s.ready) < want {
		began := s.clock.Now()
		if err := s.add(); err != nil {
			return err
		}
		select {
		case <-s.clock.After(min(restFactor*s.clock.Since(began), maxRest)):
		case <-ctx.Done():
			return nil
		}
	}
	return nil
}

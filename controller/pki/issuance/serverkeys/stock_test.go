package serverkeys

import (
	"context"
	"crypto"
	"crypto/rand"
	"errors"
	"runtime"
	"sync/atomic"
	"testing"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// slow is a stock whose keys are made when the test lets them.
func slow(made *atomic.Int32) (*stock, chan error) {
	s, let := newStock(clockwork.NewFakeClock()), make(chan error)
	s.make = func() (crypto.Signer, error) {
		if err := <-let; err != nil {
			return nil, err
		}
		made.Add(1)
		return algorithm.Generate(algorithm.P384, rand.Reader)
	}
	return s, let
}

func TestWhoWaitsForAnRSAKeyGetsTheNextOne(t *testing.T) {
	var made atomic.Int32
	s, let := slow(&made)
	got := make(chan error)
	const people = 5
	for range people {
		go func() {
			_, err := s.take(t.Context(), algorithm.RSA4096)
			got <- err
		}()
	}
	for range people {
		let <- nil
		if err := <-got; err != nil {
			t.Error(err)
		}
	}
	if made.Load() != people || len(s.ready) != 0 {
		t.Errorf("%d keys were made, %d are left", made.Load(), len(s.ready))
	}
	go func() { let <- errors.New("no entropy") }()
	if _, err := s.take(t.Context(), algorithm.RSA4096); err == nil {
		t.Error("a key that could not be made was given out")
	}
}

func TestNobodyWorksForWhoHasLeft(t *testing.T) {
	var made atomic.Int32
	s, let := slow(&made)
	ctx, leave := context.WithCancel(t.Context())
	got := make(chan error)
	people := runtime.GOMAXPROCS(0) + 3
	for range people {
		go func() {
			_, err := s.take(ctx, algorithm.RSA4096)
			got <- err
		}()
	}
	for int(s.queue.Load()) < people || len(s.cores) < cap(s.cores) {
		runtime.Gosched()
	}
	leave()
	for range people {
		if err := <-got; err == nil {
			t.Error("a key without work")
		}
	}
	for range cap(s.cores) { // those that were begun
		let <- nil
	}
	for len(s.cores) > 0 {
		runtime.Gosched()
	}
	if int(made.Load()) != cap(s.cores) || len(s.ready) != cap(s.cores) {
		t.Errorf("%d keys were made, %d are kept", made.Load(), len(s.ready))
	}
	if _, err := s.take(t.Context(), algorithm.RSA4096); err != nil { // one of them
		t.Error(err)
	}
}

func TestTheQueueForKeysIsBounded(t *testing.T) {
	var made atomic.Int32
	s, _ := slow(&made)
	s.queue.Store(maxQueue)
	if _, err := s.take(t.Context(), algorithm.RSA4096); !fault.HasReason(err, "keys-busy") {
		t.Error(err)
	}
	if s.queue.Load() != maxQueue {
		t.Error("a refused caller counts")
	}
}

func TestTheStockIsFilledOnce(t *testing.T) {
	s := newStock(clockwork.NewFakeClock())
	s.make = func() (crypto.Signer, error) { return algorithm.Generate(algorithm.P384, rand.Reader) }
	for range 2 {
		if err := s.fill(t.Context(), stockSize); err != nil || len(s.ready) != stockSize {
			t.Fatalf("%d keys, %v", len(s.ready), err)
		}
	}
}

func TestAControllerThatNeverMadeAnRSAKeyKeepsAFew(t *testing.T) {
	log := statetest.New(t, Module())
	h := New(log.Store, log, nil, log.Clock)
	h.stock.make = func() (crypto.Signer, error) { return algorithm.Generate(algorithm.P384, rand.Reader) }

	if err := h.Prepare(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := len(h.stock.ready); got != reserveSize {
		t.Errorf("keys ready: got %d, want %d", got, reserveSize)
	}
}

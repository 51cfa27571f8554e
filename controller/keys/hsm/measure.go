package hsm

import (
	"context"
	"crypto"
	"crypto/sha512"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// TestResult is the result of Test.
type TestResult struct {
	Algorithm         algorithm.Key
	Signatures        int
	Failed            int
	Took              time.Duration
	P50, P99, Longest time.Duration
	// Err is the last failure.
	Err error
}

// Test signs with one of CSM's keys and verifies each signature. It signs once, or with concurrent workers for the
// duration last. It never uses other programs' keys.
func (s *Tokens) Test(ctx context.Context, name string, workers int, last time.Duration) (TestResult, error) {
	t, h, err := s.findToken(name)
	if err != nil {
		return TestResult{}, err
	}
	keys, err := s.testKeys(ctx)
	if err != nil {
		return TestResult{}, err
	}
	for _, k := range keys {
		sign := func() (time.Duration, error) { return s.testSign(ctx, t, h, k) }
		took, err := sign()
		if isClass(err, wire.Missing) {
			continue
		}
		if err != nil {
			return TestResult{}, err
		}
		out := TestResult{Signatures: 1, Took: took, P50: took, P99: took, Longest: took}
		if workers > 1 || last > 0 {
			out = measure(ctx, max(1, workers), last, sign)
		}
		out.Algorithm = k.algorithm
		return out, nil
	}
	return TestResult{}, fault.New(fault.NotFound, "no-key", "token %s holds no key of a CA of CSM", name).
		Do("restore the keys from the HSM's backup, or create an authority in it: `csm ca create NAME --key-protection hsm`")
}

// testKey is one of CSM's keys, with a request to sign the test digest.
type testKey struct {
	keyring.HeldKey
	algorithm algorithm.Key
	request   wire.SignRequest
}

var testDigest = sha512.Sum384([]byte("csm: test of a token"))

// testKeys returns the keys that a token signs with itself, classical keys first.
func (s *Tokens) testKeys(ctx context.Context) ([]testKey, error) {
	if s.ownKeys == nil {
		return nil, nil
	}
	all, err := s.ownKeys(ctx)
	if err != nil {
		return nil, err
	}
	var classical, postQuantum []testKey
	for _, held := range all {
		id, sealed := keyring.SplitReference(held.Reference)
		k := testKey{HeldKey: held, request: wire.SignRequest{Key: wire.Key{ID: id}, Digest: testDigest[:]}}
		if k.algorithm, err = algorithm.OfPublic(held.Public); err != nil {
			return nil, err
		}
		if k.request.Key.Public, err = certificate.EncodePublicKey(held.Public); err != nil {
			return nil, err
		}
		if !k.algorithm.PostQuantum() {
			k.request.Hash = uint(crypto.SHA384)
			classical = append(classical, k)
		} else if len(sealed) == 0 {
			postQuantum = append(postQuantum, k)
		}
	}
	return append(classical, postQuantum...), nil
}

func (s *Tokens) testSign(ctx context.Context, t *token, h *helper, k testKey) (time.Duration, error) {
	purpose, began := keyring.Purpose{Actor: keyring.PurposeOf(ctx).Actor, Key: k.Name}, time.Now()
	_, err := t.sign(ctx, h, k.Public, k.request)
	took := time.Since(began)
	s.notifyObservers(Use{Token: t.cfg.Name, Operation: "test", Purpose: purpose, Public: k.request.Key.Public, Took: took, Err: err})
	if err != nil {
		return took, errSignFailed(t.cfg.Name, keyText(purpose, k.request.Key.Public), err)
	}
	return took, nil
}

// measure runs workers that each call sign until the time is up or a signature fails.
func measure(ctx context.Context, workers int, last time.Duration, sign func() (time.Duration, error)) (out TestResult) {
	began := time.Now()
	var mu sync.Mutex
	var times []time.Duration
	var wg panics.WaitGroup
	for range workers {
		wg.Go(func() {
			for more := true; more; {
				took, err := sign()
				mu.Lock()
				if err != nil {
					out.Failed, out.Err = out.Failed+1, err
				} else {
					times = append(times, took)
				}
				mu.Unlock()
				more = err == nil && time.Since(began) < last && ctx.Err() == nil
			}
		})
	}
	wg.Wait()
	out.Took, out.Signatures = time.Since(began), len(times)
	if len(times) > 0 {
		slices.Sort(times)
		out.P50, out.P99, out.Longest = times[len(times)/2], times[len(times)*99/100], times[len(times)-1]
	}
	return out
}

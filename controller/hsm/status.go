package hsm

import (
	"cmp"
	"context"
	"crypto"
	"crypto/sha512"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/hsm/wire"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Status is what this controller knows of one of its tokens.
type Status struct {
	Name    string
	State   State
	Since   time.Time
	Problem string
	Profile string
	// Info is what the token says of itself; empty until it was open.
	Info wire.Opened
	// Load is how many calls run or wait.
	Load int
	// Done, Failed and Opened count since the start of the controller.
	Done, Failed, Opened uint64
}

// Status describes the tokens of this controller, in the order of the configuration.
func (s *Tokens) Status() (out []Status) {
	for _, t := range s.tokens {
		t.mu.Lock()
		v := Status{Name: t.cfg.Name, State: t.state, Since: t.since, Problem: t.problem, Profile: cmp.Or(t.cfg.Profile, "softhsm"), Info: t.info, Load: int(t.load.Load()),
			Done: t.counts.done, Failed: t.counts.failed, Opened: t.counts.reopened}
		t.mu.Unlock()
		out = append(out, v)
	}
	return out
}

// one finds an open token of this controller.
func (s *Tokens) one(name string) (*token, *helper, error) {
	for _, t := range s.tokens {
		if t.cfg.Name != name {
			continue
		}
		t.mu.Lock()
		h, state, problem := t.helper, t.state, t.problem
		t.mu.Unlock()
		if h == nil {
			return t, nil, fault.New(fault.Unavailable, "token-"+string(state), "token %s is %s: %s", name, state, problem).Do("see `csm hsm list`")
		}
		return t, h, nil
	}
	return nil, nil, fault.New(fault.NotFound, "no-token", "this controller has no token %.80q", name).Do("see `csm hsm list`")
}

// keysAtMost bounds a list of keys.
const keysAtMost = 1000

// Keys lists the private keys of a token, and says whether there are more.
func (s *Tokens) Keys(ctx context.Context, name string) ([]wire.Described, bool, error) {
	t, h, err := s.one(name)
	if err != nil {
		return nil, false, err
	}
	var out wire.Keys
	if err := t.call(ctx, h, "Keys", wire.KeysRequest{Limit: keysAtMost}, &out, generateTimeout); err != nil {
		return nil, false, err
	}
	return out.Keys, out.More, t.judge(h, nil, out.Problem)
}

// Activate opens a token anew. If it refused its PIN, that is tried once more, as it is configured now.
func (s *Tokens) Activate(name string) error {
	t, h, err := s.one(name)
	if t == nil {
		return err
	}
	if h != nil { // it is opened anew, and sees what was restored into it
		h.end(fault.New(fault.Unavailable, "reopened", "an administrator has it opened anew"))
		return nil
	}
	select {
	case t.activate <- nil:
	default: // it is on its way
	}
	return nil
}

// Measured is what a token did in a test.
type Measured struct {
	Algorithm         algorithm.Key
	Signatures        int
	Failed            int
	Took              time.Duration
	P50, P99, Longest time.Duration
	// Err is the last failure.
	Err error
}

// Test has a token sign with one of its keys: once, or by workers side by side for a time. Each signature is verified.
func (s *Tokens) Test(ctx context.Context, name string, workers int, last time.Duration) (out Measured, err error) {
	t, h, err := s.one(name)
	if err != nil {
		return out, err
	}
	keys, _, err := s.Keys(ctx, name)
	if err != nil {
		return out, err
	}
	var public crypto.PublicKey
	digest := sha512.Sum384([]byte("csm: test of a token"))
	r := wire.SignRequest{Digest: digest[:]}
	for _, k := range keys {
		p, err := certificate.ParsePublicKey(k.Public)
		if err != nil {
			continue
		}
		if alg, err := algorithm.OfPublic(p); err == nil {
			public, out.Algorithm, r.Key = p, alg, wire.Key{Public: k.Public, ID: k.ID}
			if !alg.PostQuantum() { // which signs the message itself
				r.Hash = uint(crypto.SHA384)
			}
			break
		}
	}
	if public == nil {
		return out, fault.New(fault.NotFound, "no-key", "token %s holds no key that CSM could use", name).Do("create an authority in it: `csm ca create NAME --key-protection hsm`")
	}
	began := time.Now()
	var mu sync.Mutex
	var times []time.Duration
	var wg sync.WaitGroup
	for range max(1, workers) {
		wg.Go(func() {
			for first := true; first || time.Since(began) < last && ctx.Err() == nil; first = false {
				at := time.Now()
				var sig wire.Signature
				err := t.call(ctx, h, "Sign", r, &sig, t.cfg.Timeout)
				if err == nil {
					if sig.Problem == nil && !verify(public, r, sig.Bytes) {
						sig.Problem = &wire.Problem{Function: "C_Sign", Code: wire.GeneralError, Text: "the signature is wrong"}
					}
					err = t.judge(h, r.Key.Public, sig.Problem)
				}
				took := time.Since(at)
				s.use(Use{Token: name, Operation: "test", Public: r.Key.Public, Took: took, Err: err})
				mu.Lock()
				if err != nil {
					out.Failed, out.Err = out.Failed+1, err
				} else {
					times = append(times, took)
				}
				mu.Unlock()
				if err != nil {
					return
				}
			}
		})
	}
	wg.Wait()
	out.Took, out.Signatures = time.Since(began), len(times)
	if len(times) > 0 {
		slices.Sort(times)
		out.P50, out.P99, out.Longest = times[len(times)/2], times[len(times)*99/100], times[len(times)-1]
	}
	return out, nil
}

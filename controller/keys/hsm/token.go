package hsm

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/profile"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/controller/keys/shamir"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/shared/backoff"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// State is the state of a token, as this controller sees it.
type State string

// The states. A locked token has refused its PIN. It is reopened when the PIN changes or an administrator activates it.
const (
	Opening State = "opening"
	Ready   State = "ready"
	Failing State = "failing"
	Locked  State = "locked"
)

// token is one token and the helper that holds it.
type token struct {
	cfg     TokenConfig
	profile profile.Profile
	log     *slog.Logger
	// changed is called when the token becomes usable or unusable.
	changed func()
	// load counts the running and waiting calls.
	load atomic.Int64
	// pins is used only by the goroutine of run.
	pins *pinGuard
	// activate wakes a token that is not open. The value is the custodians' PIN, or nil.
	activate chan []byte
	// given is the custodians' PIN, kept while the controller runs. used is the PIN that last opened the token.
	given, used []byte
	shares      shamir.Gathering

	mu      sync.Mutex
	state   State
	since   time.Time
	problem string
	helper  *helper
	// info is the token's description from when it was last opened.
	info wire.Opened
	// missing maps a public key to the last time that the token did not hold it.
	missing map[string]time.Time
	counts  counts
}

// counts holds totals since the controller's start.
type counts struct{ done, failed, reopened uint64 }

func newToken(cfg TokenConfig, p profile.Profile, log *slog.Logger, changed func()) *token {
	cfg.Sessions, cfg.Timeout = cmp.Or(cfg.Sessions, p.Sessions), cmp.Or(cfg.Timeout, p.Timeout)
	return &token{cfg: cfg, profile: p, log: log.With("token", cfg.Name), changed: changed, activate: make(chan []byte, 1),
		pins:  newPINGuard("", cfg),
		state: Opening, since: time.Now(), missing: map[string]time.Time{}}
}

const (
	// firstPause is the wait before a failed token is reopened. It doubles up to longestPause.
	firstPause   = 100 * time.Millisecond
	longestPause = 10 * time.Second
	// checkEvery is the interval for testing the token and for rereading the configured PIN.
	checkEvery = 5 * time.Second
	// missingFor is how long a token is not asked for a key that it did not hold.
	missingFor = 15 * time.Second
)

// run keeps the token open until ctx ends. A token is used only after it was opened and checked.
func (t *token) run(ctx context.Context) {
	var given []byte
	for failures := 0; ctx.Err() == nil; {
		var h *helper
		err := panics.Catch(t.log, "open the token", func() (err error) {
			h, err = t.open(given)
			return err
		})
		given = nil
		if err == nil {
			failures = 0
			err = panics.Catch(t.log, "monitor the token", func() error { return t.monitor(ctx, h) })
			h.kill(err)
			if ctx.Err() != nil {
				return
			}
		}
		if isClass(err, wire.Locked) {
			if h != nil { // the token was open, and refused the same PIN at a later login
				t.noteLogin(t.used, err)
			}
			t.setState(Locked, err, nil)
			given = t.waitForPIN(ctx)
			continue
		}
		t.setState(Failing, err, nil)
		select {
		case <-time.After(backoff.Policy{First: firstPause, Max: longestPause}.Pause(failures)):
		case given = <-t.activate:
		case <-ctx.Done():
		}
		failures++
	}
}

// open starts a helper and checks the token. If pin is empty, it uses the stored or configured PIN, unless the token
// has refused that one.
func (t *token) open(pin []byte) (*helper, error) {
	if len(pin) == 0 {
		var err error
		if pin = t.given; pin == nil {
			pin, err = t.cfg.readPIN()
		}
		if err != nil {
			return nil, err
		}
		if err := t.pins.check(pin); err != nil {
			return nil, err
		}
	}
	h, err := startHelper(t.cfg, pin, t.profile, t.log)
	t.noteLogin(pin, err)
	if err != nil {
		return nil, err
	}
	t.used = pin
	if t.cfg.Custodians {
		t.given = pin
	}
	if err := t.checkHealth(h); err != nil {
		h.kill(err)
		t.noteLogin(pin, err)
		return nil, err
	}
	t.setState(Ready, nil, h)
	return h, nil
}

func (t *token) noteLogin(pin []byte, outcome error) {
	if isClass(outcome, wire.Locked) {
		t.given = nil
	}
	if err := t.pins.recordLogin(pin, outcome); err != nil {
		t.log.Error("failed to update the file that remembers a refused PIN", "error", err)
	}
}

// waitForPIN waits for an activation, or for a configured PIN that the token has not refused.
func (t *token) waitForPIN(ctx context.Context) []byte {
	for {
		select {
		case pin := <-t.activate:
			if len(pin) == 0 {
				t.noteLogin(nil, nil) // the administrator vouches for the PIN, so forget the refusal
			}
			return pin
		case <-ctx.Done():
			return nil
		case <-time.After(checkEvery):
			if pin, err := t.cfg.readPIN(); err == nil && !isClass(t.pins.check(pin), wire.Locked) {
				return nil
			}
		}
	}
}

// monitor checks the token periodically, and returns the reason why it must be reopened.
func (t *token) monitor(ctx context.Context, h *helper) error {
	for {
		select {
		case <-h.gone:
			return h.why
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(checkEvery):
			if err := t.checkHealth(h); err != nil {
				return err
			}
		}
	}
}

func (t *token) checkHealth(h *helper) error {
	var out wire.Checked
	if err := t.call(context.Background(), h, "Check", wire.CheckRequest{}, &out, t.cfg.Timeout); err != nil {
		return err
	}
	if out.Problem != nil && out.Problem.Class != wire.Busy {
		return out.Problem
	}
	return nil
}

// setState changes the token's state. h is its helper if the state is Ready, and nil otherwise.
func (t *token) setState(s State, why error, h *helper) {
	t.mu.Lock()
	was := t.state
	t.state, t.helper, t.problem = s, h, ""
	if why != nil {
		t.problem = why.Error()
	}
	if was != s {
		t.since = time.Now()
	}
	if s == Ready {
		t.info = h.info
		clear(t.missing)
		t.counts.reopened++
	}
	t.mu.Unlock()
	if was == s {
		return
	}
	if s == Ready {
		t.log.Info("the token is ready", "label", t.cfg.Label, "serial", h.info.Serial, "model", h.info.Model)
	} else {
		t.log.Warn("the token is out of use", "state", string(s), "error", why)
	}
	t.changed()
}

// call waits for a free session and makes one call. After a timeout it kills the helper, which ends all hanging calls.
func (t *token) call(ctx context.Context, h *helper, method string, in, out any, timeout time.Duration) error {
	t.load.Add(1)
	defer t.load.Add(-1)
	var line *wire.Line
	select {
	case line = <-h.idle:
	case <-h.gone:
		return h.why
	case <-ctx.Done():
		return fault.From(ctx.Err())
	}
	defer func() { h.idle <- line }()
	err := h.roundTrip(line, method, in, out, timeout)
	if err != nil {
		h.kill(err)
	}
	return err
}

// helperFor returns the token's helper, or nil if the token is not open or recently lacked the key.
func (t *token) helperFor(public []byte) *helper {
	t.mu.Lock()
	defer t.mu.Unlock()
	if at, gone := t.missing[string(public)]; gone && time.Since(at) < missingFor {
		return nil
	}
	return t.helper
}

// recordResult updates the token's state after an answer, and returns the answer's error. public is the key that the call used.
func (t *token) recordResult(h *helper, public []byte, p *wire.Problem) error {
	if p != nil && p.Class == wire.Missing {
		// A library that briefly lost its token may not see the keys again until it is reloaded.
		if _, held := h.held.Load(string(public)); held {
			p = &wire.Problem{Class: wire.Failover, Text: "the token no longer shows a key that it held"}
		}
	}
	t.mu.Lock()
	switch {
	case p == nil:
		t.counts.done++
	case p.Class != wire.Missing:
		t.counts.failed++
	case public != nil:
		t.missing[string(public)] = time.Now()
	}
	t.mu.Unlock()
	if p == nil {
		if public != nil {
			h.held.Store(string(public), true)
		}
		return nil
	}
	if p.Class == wire.Failover || p.Class == wire.Locked {
		h.kill(p)
	}
	return p
}

// sign signs with the token and verifies the signature.
func (t *token) sign(ctx context.Context, h *helper, public crypto.PublicKey, r wire.SignRequest) ([]byte, error) {
	var out wire.Signature
	if err := t.call(ctx, h, "Sign", r, &out, t.cfg.Timeout); err != nil {
		return nil, err
	}
	if out.Problem == nil && !verifySignature(public, r, out.Bytes) {
		out.Problem = &wire.Problem{Function: "C_Sign", Code: wire.GeneralError, Text: "the signature is wrong"}
	}
	if err := t.recordResult(h, r.Key.Public, out.Problem); err != nil {
		return nil, err
	}
	return out.Bytes, nil
}

// problemOf returns the token's Problem in err's chain, or nil.
func problemOf(err error) (p *wire.Problem) {
	errors.As(err, &p)
	return p
}

func isClass(err error, c wire.Class) bool {
	p := problemOf(err)
	return p != nil && p.Class == c
}

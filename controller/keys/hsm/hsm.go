// Package hsm signs with keys that never leave an HSM. It keeps this controller's tokens open, spreads signatures over
// those that hold the key, and asks other controllers if none does.
// It never exports a key, and it does not repeat a refused PIN. It verifies every signature against the requested
// public key before returning it.
package hsm

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/profile"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/ownkey"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Tokens holds this controller's tokens and reaches those of other controllers.
type Tokens struct {
	tokens []*token
	log    *slog.Logger
	peers  Peers
	// lost reports whether a drill simulates the loss of a token.
	lost func(token string) bool
	// ownKeys lists the keys that CSM has in tokens.
	ownKeys func(context.Context) ([]keyring.HeldKey, error)
	// observers are called after each operation.
	observers []func(Use)
	// encoded caches the results of encodePublic by key pointer. The keyring keeps one pointer for each key.
	encoded sync.Map

	mu sync.Mutex
	// change is closed and replaced when a token becomes usable or unusable.
	change chan struct{}
	// unreached maps a public key to the last time that no token or controller could use it.
	unreached map[string]time.Time
}

// Peers gives access to the tokens of other controllers. Package hsmapi implements it.
type Peers interface {
	// Sign asks another controller to sign with one of its own tokens.
	Sign(ctx context.Context, r wire.SignRequest) ([]byte, error)
	// Generate asks another controller, in the given region if it is not empty, to generate a key. It fails with reason
	// "no-token" if none has a token.
	Generate(ctx context.Context, region string, r wire.GenerateRequest) (wire.Generated, error)
	// Find asks other controllers to look for a key in their own tokens. It fails with reason "no-such-key" if none has it.
	Find(ctx context.Context, uri string, publics [][]byte) (wire.Key, error)
}

// New returns the tokens of c, which must have passed Check. Run opens them.
func New(c Config, log *slog.Logger) (*Tokens, error) {
	s := &Tokens{log: log, lost: func(string) bool { return false }, change: make(chan struct{}), unreached: map[string]time.Time{}}
	for _, cfg := range c.Tokens {
		p, err := profile.Read(cfg.Profile)
		if err != nil {
			return nil, err
		}
		s.tokens = append(s.tokens, newToken(cfg, p, log, s.notifyChange))
	}
	return s, nil
}

// SetPeers sets the connection to the other controllers. Call it before the tokens are used.
func (s *Tokens) SetPeers(p Peers) { s.peers = p }

// RememberPINs sets the folder that records a refused PIN across restarts. Call it before the tokens are used.
func (s *Tokens) RememberPINs(dir string) {
	for _, t := range s.tokens {
		t.pins = newPINGuard(dir, t.cfg)
	}
}

// SetKeyLister sets the function that lists CSM's keys for Test. Call it before the tokens are used.
func (s *Tokens) SetKeyLister(list func(context.Context) ([]keyring.HeldKey, error)) {
	s.ownKeys = list
}

// Drill sets the function by which a drill simulates lost tokens. Call it before the tokens are used.
func (s *Tokens) Drill(lost func(token string) bool) { s.lost = lost }

// Run keeps the tokens open until ctx is done.
func (s *Tokens) Run(ctx context.Context) error {
	var wg sync.WaitGroup
	for _, t := range s.tokens {
		wg.Go(func() { t.run(ctx) })
	}
	<-ctx.Done()
	wg.Wait()
	return nil
}

func (s *Tokens) notifyChange() {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.change)
	s.change = make(chan struct{})
}

// recoveryWait is how long a signature waits for a token to recover. Requests to controllers last at most 30 s.
const recoveryWait = 8 * time.Second

// Sign signs a digest with a key in a token. It tries the local tokens, then other controllers, and then waits up to
// recoveryWait for a token to recover. The public key identifies the key, which several tokens may hold.
//
// reference is the key's CKA_ID, followed by the encrypted key if the token only seals it. For a post-quantum key,
// digest is the whole message.
func (s *Tokens) Sign(ctx context.Context, public crypto.PublicKey, reference, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, recoveryWait)
	defer cancel()
	for {
		change := s.nextChange()
		sig, err := s.SignNow(ctx, public, reference, digest, opts)
		if err == nil || !mayHeal(err) || !waitForChange(ctx, change) {
			return sig, err
		}
	}
}

// SignNow is like Sign, but does not wait for a token to recover.
func (s *Tokens) SignNow(ctx context.Context, public crypto.PublicKey, reference, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	spki, err := s.encodePublic(public)
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-key", "the public key cannot be encoded")
	}
	pss, isPSS := opts.(*rsa.PSSOptions)
	if isPSS && pss.SaltLength != rsa.PSSSaltLengthEqualsHash && pss.SaltLength != opts.HashFunc().Size() {
		return nil, fault.New(fault.Invalid, "bad-salt", "tokens sign RSA-PSS with a salt as long as the digest")
	}
	id, sealed := keyring.SplitReference(reference)
	r := wire.SignRequest{Key: wire.Key{Public: spki, ID: id, Sealed: sealed}, Digest: digest, Hash: uint(opts.HashFunc()), PSS: isPSS}
	sig, err := s.signHere(ctx, public, r)
	if err != nil && s.peers != nil {
		other, elsewhere := s.peers.Sign(tracing.Outgoing(ctx), r)
		switch {
		case elsewhere == nil && verifySignature(public, r, other):
			sig, err = other, nil
		case elsewhere != nil && fault.HasReason(err, "no-token") && !fault.HasReason(elsewhere, "no-token"):
			err = elsewhere // the peer's error is more specific
		}
	}
	s.setReached(string(spki), err == nil)
	return sig, err
}

// encodePublic returns the SubjectPublicKeyInfo of a key.
func (s *Tokens) encodePublic(public crypto.PublicKey) ([]byte, error) {
	ec, ok := public.(*ecdsa.PublicKey)
	if !ok {
		return certificate.EncodePublicKey(public)
	}
	if known, ok := s.encoded.Load(ec); ok {
		return known.([]byte), nil
	}
	spki, err := certificate.EncodePublicKey(ec)
	if err == nil {
		s.encoded.Store(ec, spki)
	}
	return spki, err
}

func (s *Tokens) nextChange() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.change
}

// waitForChange returns after a local change, or after a short pause to poll for changes elsewhere. It returns false if
// ctx is done.
func waitForChange(ctx context.Context, change <-chan struct{}) bool {
	select {
	case <-change:
	case <-time.After(250 * time.Millisecond):
	case <-ctx.Done():
		return false
	}
	return true
}

// mayHeal reports whether waiting can help, because a token has just failed or is being reopened.
func mayHeal(err error) bool {
	return !fault.HasReason(err, "no-token") && !fault.HasReason(err, "hsm-refused")
}

// SignHere signs with local tokens only. It tries each once, the least busy first.
func (s *Tokens) SignHere(ctx context.Context, r wire.SignRequest) ([]byte, error) {
	public, err := certificate.ParsePublicKey(r.Key.Public)
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-key", "the public key cannot be read")
	}
	return s.signHere(ctx, public, r)
}

func (s *Tokens) signHere(ctx context.Context, public crypto.PublicKey, r wire.SignRequest) ([]byte, error) {
	purpose := keyring.PurposeOf(ctx)
	healing := s.anyRecovering()
	var failed error
	var tried []*token
	for ctx.Err() == nil || len(tried) == 0 {
		t, h := s.chooseToken(r.Key.Public, tried)
		if t == nil {
			break
		}
		tried = append(tried, t)
		tracing.Current(ctx).Set("csm.hsm.token", t.cfg.Name)
		began := time.Now()
		signature, err := t.sign(ctx, h, public, r)
		s.notifyObservers(Use{Token: t.cfg.Name, Operation: "sign", Purpose: purpose, Public: r.Key.Public, Sealed: len(r.Key.Sealed) > 0,
			Took: time.Since(began), Err: err})
		if err == nil {
			return signature, nil
		}
		if !isClass(err, wire.Missing) {
			failed = errSignFailed(t.cfg.Name, keyText(purpose, r.Key.Public), err)
		}
	}
	if failed != nil {
		return nil, failed
	}
	key := keyText(purpose, r.Key.Public)
	if healing || s.anyRecovering() { // a token may have failed or recovered since the first check
		return nil, fault.New(fault.Unavailable, "token-failing", "a token that may hold the key %s is out of use%s", key, s.statesText()).
			Do("see `csm key hsm list`")
	}
	return nil, fault.New(fault.Unavailable, "no-token", "no token that can be reached holds the key %s%s", key, s.statesText()).
		Do("see `csm key hsm list`: bring a token with this key back, or restore the key from the HSM's backup")
}

func errSignFailed(token, key string, err error) error {
	if isClass(err, wire.Refused) {
		return fault.Wrap(err, fault.Refused, "hsm-refused", "token %s refused to sign with the key %s", token, key).
			Do("check the attributes of the key and the policy of the token with the vendor's tools")
	}
	return fault.Wrap(err, fault.Unavailable, "hsm-failed", "token %s failed to sign with the key %s", token, key)
}

// keyText names a key as `csm key hsm keys` shows it: by its name, and by the SHA-256 of its public half.
func keyText(p keyring.Purpose, spki []byte) string {
	sum := sha256.Sum256(spki)
	return strings.TrimSpace(fmt.Sprintf("%s (SHA-256 %x)", strings.TrimPrefix(p.Key, "tenants/"), sum[:8]))
}

// statesText describes the states of this controller's tokens, as a suffix for an error message.
func (s *Tokens) statesText() (text string) {
	for _, v := range s.Status() {
		text += fmt.Sprintf("; token %s is %s", v.Name, v.State)
	}
	return text
}

// problemsText is like statesText, with each token's problem. During init there is no other way to see it.
func (s *Tokens) problemsText() (text string) {
	for _, v := range s.Status() {
		text += strings.TrimSuffix(fmt.Sprintf("; token %s is %s: %s", v.Name, v.State, v.Problem), ": ")
	}
	return text
}

// anyRecovering reports whether a local token is being reopened, or is lost in a drill.
func (s *Tokens) anyRecovering() bool {
	return slices.ContainsFunc(s.tokens, func(t *token) bool {
		t.mu.Lock()
		defer t.mu.Unlock()
		return t.state == Opening || t.state == Failing || s.lost(t.cfg.Name)
	})
}

// chooseToken returns the least busy usable token that is not in tried.
func (s *Tokens) chooseToken(public []byte, tried []*token) (best *token, h *helper) {
	for _, t := range s.tokens {
		if slices.Contains(tried, t) || s.lost(t.cfg.Name) || best != nil && t.load.Load() >= best.load.Load() {
			continue
		}
		if u := t.helperFor(public); u != nil {
			best, h = t, u
		}
	}
	return best, h
}

// verifySignature reports whether sig is public's signature over the request's digest.
func verifySignature(public crypto.PublicKey, r wire.SignRequest, sig []byte) bool {
	var opts crypto.SignerOpts = crypto.Hash(r.Hash)
	if r.PSS {
		opts = &rsa.PSSOptions{SaltLength: rsa.PSSSaltLengthEqualsHash, Hash: crypto.Hash(r.Hash)}
	}
	return ownkey.Verify(public, r.Digest, sig, opts)
}

// unreachedFor is how long other issuers are preferred after a key could not be used.
const unreachedFor = 2 * time.Second

func (s *Tokens) setReached(spki string, reached bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if reached {
		delete(s.unreached, spki)
	} else {
		s.unreached[spki] = time.Now()
	}
}

// Reached reports false if an attempt to use the key failed within the last unreachedFor.
func (s *Tokens) Reached(public crypto.PublicKey) bool {
	spki, err := s.encodePublic(public)
	if err != nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Since(s.unreached[string(spki)]) > unreachedFor
}

// generateTimeout limits key generation. Some HSMs take half a minute for RSA-4096.
const generateTimeout = 2 * time.Minute

// Generate generates a key, preferably in a token of the region, then in a local one, then in any. A post-quantum key
// that the token does not support is returned encrypted by the token.
func (s *Tokens) Generate(ctx context.Context, region string, k algorithm.Key, id []byte,
	label string) (public crypto.PublicKey, sealed []byte, err error) {
	r := wire.GenerateRequest{ID: id, Label: label, Algorithm: string(k)}
	var made wire.Generated
	err = fault.New(fault.Unavailable, "no-token", "no token was asked")
	if region != "" && s.peers != nil {
		made, err = s.peers.Generate(ctx, region, r)
	}
	if fault.HasReason(err, "no-token") {
		made, err = s.GenerateHere(ctx, r)
	}
	if fault.HasReason(err, "no-token") && s.peers != nil {
		made, err = s.peers.Generate(ctx, "", r)
	}
	if err != nil {
		return nil, nil, err
	}
	if public, err = certificate.ParsePublicKey(made.Public); err != nil {
		return nil, nil, fault.Wrap(err, fault.Internal, "bad-key", "the token gave a public key that cannot be read")
	}
	if got, err := algorithm.OfPublic(public); err != nil || got != k {
		return nil, nil, fault.New(fault.Internal, "bad-key", "the token made a key of %s, %s was asked for", algorithm.Name(public), k)
	}
	return public, made.Sealed, nil
}

// GenerateHere generates a key in a local token. It never tries a second token, because the first may have succeeded.
func (s *Tokens) GenerateHere(ctx context.Context, r wire.GenerateRequest) (out wire.Generated, err error) {
	soon, cancel := context.WithTimeout(ctx, recoveryWait)
	defer cancel()
	t, h := s.chooseToken(nil, nil)
	for t == nil && s.anyRecovering() && waitForChange(soon, s.nextChange()) {
		t, h = s.chooseToken(nil, nil)
	}
	if t == nil {
		return out, fault.New(fault.Unavailable, "no-token", "this controller has no token that works%s", s.problemsText()).
			Do("see `csm key hsm list`; tokens are named in hsm.tokens of controller.yaml")
	}
	began := time.Now()
	err = t.call(ctx, h, "Generate", r, &out, generateTimeout)
	if err == nil {
		err = t.recordResult(h, out.Public, out.Problem)
	}
	s.notifyObservers(Use{Token: t.cfg.Name, Operation: "generate", Purpose: keyring.PurposeOf(ctx), Public: out.Public,
		Sealed: len(out.Sealed) > 0, Took: time.Since(began), Err: err})
	if err != nil {
		return out, fault.Wrap(err, fault.Unavailable, "hsm-generate", "token %s made no key", t.cfg.Name).
			Do("see the error; an orphan it may have left has the label %s", r.Label)
	}
	return out, nil
}

// Use describes one operation of a token, for metrics and the log of uses. It does not include the signed data.
type Use struct {
	Token, Operation string
	keyring.Purpose
	Public []byte
	// Sealed is true if the token only decrypted the key, which then signed in software.
	Sealed bool
	Took   time.Duration
	Err    error
}

// Observe registers fn to be called after each operation of a token. Call it before the tokens are used.
func (s *Tokens) Observe(fn func(Use)) { s.observers = append(s.observers, fn) }

func (s *Tokens) notifyObservers(u Use) {
	for _, fn := range s.observers {
		fn(u)
	}
}

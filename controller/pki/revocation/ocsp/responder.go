// Package ocsp answers status requests for single certificates (RFC 6960; RFC 5019 for caches, RFC 9654 for nonces).
//
// Issuers delegate this to signers whose keys are only in memory. The package does not answer for other issuers, and it
// limits the signatures that requests can force. A response reflects the ledger at the time of the request.
package ocsp

import (
	"bytes"
	"context"
	"crypto"
	"crypto/x509"
	"encoding/hex"
	"io"
	"math/big"
	"slices"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"
	"golang.org/x/time/rate"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Validity of a response. A cached response is signed again after half of it.
const Validity = 24 * time.Hour

// Signatures that requests can force: those with a nonce, for several certificates or for unknown ones.
const (
	forcedPerSecond = 100
	forcedAtOnce    = 200
)

// CA is an issuer that the responder answers for.
type CA struct {
	Certificate *x509.Certificate
	// Key of the issuer. It signs the certificates of signers.
	Key func(context.Context) (crypto.Signer, error)
	// Status of the certificate with a serial.
	Status func(context.Context, *big.Int) (Status, error)
}

// Responder answers for all issuers.
type Responder struct {
	// find gives the issuer with an id; a NotFound fault without one.
	find func(ctx context.Context, id string) (*CA, error)
	// doubt says why this controller must not sign responses now.
	doubt  func() error
	clock  clockwork.Clock
	rand   io.Reader
	forced *rate.Limiter

	kept keptResponses

	mu    sync.Mutex
	desks map[string]*issuerState
}

// New makes a responder. An issuer with an id never changes. doubt says why this controller must not sign responses now; nil when it may.
func New(find func(ctx context.Context, id string) (*CA, error), doubt func() error, clock clockwork.Clock, rand io.Reader) *Responder {
	return &Responder{find: find, doubt: doubt, clock: clock, rand: rand, forced: rate.NewLimiter(forcedPerSecond, forcedAtOnce),
		desks: map[string]*issuerState{}}
}

// Response is what a client gets.
type Response struct {
	DER []byte
	// ETag, ThisUpdate and NextUpdate are set for a response that caches may keep.
	ETag                   string
	ThisUpdate, NextUpdate time.Time
}

// Cached reports whether caches may keep it.
func (r Response) Cached() bool { return r.ETag != "" }

func failed(f failure) Response { return Response{DER: f.der()} }

// Answer answers a request in DER that was sent to the address of an issuer. The error is a NotFound fault if there is
// no such issuer: all else is said in the response.
func (r *Responder) Answer(ctx context.Context, issuer string, request []byte) (Response, error) {
	d, err := r.issuerState(ctx, issuer)
	if fault.Is(err, fault.NotFound) {
		return Response{}, err
	}
	if err != nil {
		return failed(tryLater), nil
	}
	q, err := ParseRequest(request)
	if err != nil {
		return failed(malformedRequest), nil
	}
	answers := make([]answer, len(q.Certificates))
	ours := false
	for i, id := range q.Certificates {
		answers[i].id = id.Raw
		if !d.names(id) {
			continue
		}
		ours = true
		if answers[i].Status, err = d.ca.Status(ctx, id.Serial); err != nil {
			return failed(tryLater), nil
		}
	}
	if !ours { // RFC 5019, 2.2.3: this costs no signature
		return failed(unauthorized), nil
	}
	return r.respond(ctx, d, answers, q.Nonce), nil
}

// respond returns a response that was signed before where it can. Under a flood a nonce is left out: clients then go by the time of
// the response (RFC 5019, 4).
func (r *Responder) respond(ctx context.Context, d *issuerState, answers []answer, nonce []byte) Response {
	now := r.clock.Now().UTC().Truncate(time.Second)
	reusable := len(answers) == 1 && answers[0].Issued
	if reusable && (nonce == nil || !r.forced.AllowN(r.clock.Now(), 1)) {
		return r.reuse(ctx, d, answers[0], now)
	}
	if !reusable && !r.forced.AllowN(r.clock.Now(), 1) {
		return failed(tryLater)
	}
	s, err := r.signer(ctx, d, now)
	if err != nil {
		return failed(tryLater)
	}
	der, err := s.sign(r.rand, answers, nonce, s.validity(now))
	if err != nil {
		return failed(tryLater)
	}
	return Response{DER: der}
}

func (r *Responder) reuse(ctx context.Context, d *issuerState, a answer, now time.Time) Response {
	k, known := r.kept.get(string(a.id))
	known = known && k.status == a.Status && !k.ThisUpdate.After(now)
	if known && now.Before(k.ThisUpdate.Add(k.NextUpdate.Sub(k.ThisUpdate)/2)) {
		return k.Response
	}
	s, err := r.signer(ctx, d, now)
	if err == nil {
		l := s.validity(now)
		var der []byte
		if der, err = s.sign(r.rand, []answer{a}, nil, l); err == nil {
			k = kept{Response{DER: der, ETag: `"` + hex.EncodeToString(der[len(der)-12:]) + `"`, ThisUpdate: l.thisUpdate,
				NextUpdate: l.nextUpdate}, a.Status}
			r.kept.put(string(a.id), k)
			return k.Response
		}
	}
	if known && now.Before(k.NextUpdate) {
		return k.Response
	}
	return failed(tryLater)
}

// validity: a response that outlives its signer could not be verified.
func (s *signer) validity(now time.Time) validity {
	end := now.Add(Validity)
	if s.certificate.NotAfter.Before(end) {
		end = s.certificate.NotAfter
	}
	return validity{now, end}
}

// SignerEnd is when the certificate of an issuer's signer ends, after it was renewed if that was due.
func (r *Responder) SignerEnd(ctx context.Context, issuer string) (time.Time, error) {
	d, err := r.issuerState(ctx, issuer)
	if err != nil {
		return time.Time{}, err
	}
	s, err := r.signer(ctx, d, r.clock.Now())
	if err != nil {
		return time.Time{}, err
	}
	return s.certificate.NotAfter, nil
}

// issuerState holds the responder's state for one issuer.
type issuerState struct {
	ca *CA
	// hashes of the issuer's name and key by algorithm.
	hashes map[crypto.Hash][2][]byte

	mu     sync.Mutex
	signer *signer
	// failed is when the signer could not be renewed.
	failed time.Time
	why    error
}

func (r *Responder) issuerState(ctx context.Context, id string) (*issuerState, error) {
	r.mu.Lock()
	d := r.desks[id]
	r.mu.Unlock()
	if d != nil {
		return d, nil
	}
	ca, err := r.find(ctx, id)
	if err != nil {
		return nil, err
	}
	d = &issuerState{ca: ca, hashes: map[crypto.Hash][2][]byte{}}
	for _, h := range hashes {
		d.hashes[h] = [2][]byte{sum(h, ca.Certificate.RawSubject), sum(h, publicKeyBits(ca.Certificate))}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if other := r.desks[id]; other != nil {
		return other, nil
	}
	r.desks[id] = d
	return d, nil
}

func sum(h crypto.Hash, b []byte) []byte {
	w := h.New()
	w.Write(b)
	return w.Sum(nil)
}

// names reports whether a request means a certificate of this issuer.
func (d *issuerState) names(id CertID) bool {
	want, known := d.hashes[id.Hash]
	return known && slices.EqualFunc([][]byte{id.Name, id.Key}, want[:], bytes.Equal)
}

// retry is how long the responder waits after an issuer's key did not sign.
const retry = 10 * time.Second

func (r *Responder) signer(ctx context.Context, d *issuerState, now time.Time) (*signer, error) {
	if err := r.doubt(); err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	serves, due := d.signer.serves(now, endOf(d.ca, now))
	if !due {
		return d.signer, nil
	}
	if d.why == nil || now.Sub(d.failed).Abs() >= retry {
		next, err := delegate(ctx, r.rand, d.ca, now)
		d.failed, d.why = now, err
		if err == nil {
			d.signer = next
			return next, nil
		}
	}
	if serves {
		return d.signer, nil
	}
	return nil, d.why
}

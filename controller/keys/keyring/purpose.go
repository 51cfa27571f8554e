package keyring

import (
	"cmp"
	"context"
	"crypto"
	"crypto/x509"
	"encoding/hex"
	"io"
)

// Purpose says for whom and for what a key in an HSM or in Vault is used. A Holder reads it from the context, and puts
// it into the record of the use.
type Purpose struct {
	// Actor requested the use. It is empty if CSM acts by itself.
	Actor string
	// Key is the name of the key. The keyring sets it.
	Key string
	// Object is what the key signs.
	Object Object
	// Serial is the serial number of a certificate, in hex.
	Serial string
}

// Object is a kind of thing that a CA signs.
type Object string

// The objects.
const (
	Certificate Object = "certificate"
	CRL         Object = "crl"
	OCSPSigner  Object = "ocsp-signer"
	Request     Object = "request"
	// TestText is a fixed text that proves that the key works.
	TestText Object = "test-text"
)

// CertificatePurpose is the purpose of signing a certificate for an actor.
func CertificatePurpose(actor string, template *x509.Certificate) Purpose {
	return Purpose{Actor: actor, Object: Certificate, Serial: hex.EncodeToString(template.SerialNumber.Bytes())}
}

type purposeKey struct{}

// WithPurpose returns a context that carries a purpose to a Holder.
func WithPurpose(ctx context.Context, p Purpose) context.Context {
	return context.WithValue(ctx, purposeKey{}, p)
}

// PurposeOf reads the purpose of a context. Its actor is "system" unless one was named.
func PurposeOf(ctx context.Context) Purpose {
	p, _ := ctx.Value(purposeKey{}).(Purpose)
	p.Actor = cmp.Or(p.Actor, "system")
	return p
}

// For returns a signer whose uses are recorded with a purpose. A software key, or nil, comes back as it is.
func For(s Signer, p Purpose) Signer {
	h, ok := s.(*held)
	if !ok {
		return s
	}
	bound := *h
	bound.purpose = p
	return &bound
}

// describe returns the context for one use of the key.
func (h *held) describe(ctx context.Context) context.Context {
	p := h.purpose
	p.Key = h.name
	return WithPurpose(ctx, p)
}

// UseLog is the record of what HSMs and Vault did (package hsmlog).
type UseLog interface {
	// Flush returns when all uses so far are in the replicated state.
	Flush(ctx context.Context) error
}

// LogUses gives the keyring the record of uses, before the keyring is used.
func (k *Keyring) LogUses(l UseLog) { k.uses = l }

// AwaitRecord returns when a crash can no longer lose the record of what a key has signed. Call it before a certificate
// is stored or handed out. It returns at once for a software key.
func AwaitRecord(ctx context.Context, s Signer) error {
	if h, ok := s.(*held); ok && h.uses != nil {
		return h.uses.Flush(ctx)
	}
	return nil
}

// Recorded returns a signer that calls AwaitRecord after each signature.
func Recorded(ctx context.Context, s Signer) crypto.Signer {
	if _, ok := s.(*held); ok {
		return recorded{s, ctx}
	}
	return s
}

type recorded struct {
	Signer
	ctx context.Context
}

func (r recorded) Sign(random io.Reader, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	signature, err := r.Signer.Sign(random, digest, opts)
	if err == nil {
		err = AwaitRecord(r.ctx, r.Signer)
	}
	if err != nil {
		return nil, err
	}
	return signature, nil
}

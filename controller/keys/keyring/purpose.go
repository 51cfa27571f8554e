package keyring

import (
	"cmp"
	"context"
	"crypto"
	"crypto/x509"
	"encoding/hex"
	"io"
)

// Purpose says who uses a key in an HSM or Vault, and for what. A Holder reads it from the context and adds it to the
// record of the use.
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

// CertificatePurpose returns the Purpose for signing a certificate on behalf of actor.
func CertificatePurpose(actor string, template *x509.Certificate) Purpose {
	return Purpose{Actor: actor, Object: Certificate, Serial: hex.EncodeToString(template.SerialNumber.Bytes())}
}

type purposeKey struct{}

// WithPurpose returns a context that carries a purpose to a Holder.
func WithPurpose(ctx context.Context, p Purpose) context.Context {
	return context.WithValue(ctx, purposeKey{}, p)
}

// PurposeOf returns the purpose that ctx carries. Actor defaults to "system".
func PurposeOf(ctx context.Context) Purpose {
	p, _ := ctx.Value(purposeKey{}).(Purpose)
	p.Actor = cmp.Or(p.Actor, "system")
	return p
}

// SignerFor returns a signer whose uses are recorded with purpose p. It returns a software key or nil unchanged.
func SignerFor(s Signer, p Purpose) Signer {
	h, ok := s.(*heldSigner)
	if !ok {
		return s
	}
	bound := *h
	bound.purpose = p
	return &bound
}

// withPurpose returns the context for one use of the key.
func (h *heldSigner) withPurpose(ctx context.Context) context.Context {
	p := h.purpose
	p.Key = h.name
	return WithPurpose(ctx, p)
}

// UseLog records the operations of HSMs and Vault (package hsmlog).
type UseLog interface {
	// Flush returns when all uses so far are in the replicated state.
	Flush(ctx context.Context) error
}

// SetUseLog sets the log of key uses. Call it before first use of the keyring.
func (k *Keyring) SetUseLog(l UseLog) { k.uses = l }

// AwaitRecord waits until a crash can no longer lose the record of a key's signatures. Call it before a certificate is
// stored or returned to a client. It returns at once for a software key.
func AwaitRecord(ctx context.Context, s Signer) error {
	if h, ok := s.(*heldSigner); ok && h.uses != nil {
		return h.uses.Flush(ctx)
	}
	return nil
}

// Recorded returns a signer that calls AwaitRecord after each signature.
func Recorded(ctx context.Context, s Signer) crypto.Signer {
	if _, ok := s.(*heldSigner); ok {
		return recordingSigner{s, ctx}
	}
	return s
}

type recordingSigner struct {
	Signer
	ctx context.Context
}

func (r recordingSigner) Sign(random io.Reader, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	signature, err := r.Signer.Sign(random, digest, opts)
	if err == nil {
		err = AwaitRecord(r.ctx, r.Signer)
	}
	if err != nil {
		return nil, err
	}
	return signature, nil
}

package revocation

import (
	"context"
	"crypto"
	"encoding/base64"
	"io"
	"math/big"
	"net/http"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation/ocsp"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// answerable is an issuer as the responder sees it. CAs of another company are not asked for here.
func (s *Publisher) answerable(ctx context.Context, id string) (*ocsp.CA, error) {
	i, err := s.authorities.ByPublicID(ctx, id)
	if err != nil {
		return nil, err
	}
	if i.External() {
		return nil, fault.New(fault.NotFound, "no-responder", "the key of %s is not here", i.Name)
	}
	return &ocsp.CA{
		Certificate: i.Certificate,
		Key: func(ctx context.Context) (crypto.Signer, error) {
			k, err := s.keys.Signer(ctx, i.Key)
			if err != nil {
				return nil, err
			}
			return keyring.WithoutWaiting(ctx, keyring.SignerFor(k, keyring.Purpose{Object: keyring.OCSPSigner})), nil
		},
		Status: func(ctx context.Context, serial *big.Int) (ocsp.Status, error) { return s.status(ctx, i, serial) },
	}, nil
}

// status looks at all aliases of the issuer: a request names a CA by name and key alone. A removed controller gives no status,
// not even one that it signed before.
func (s *Publisher) status(ctx context.Context, i *authority.Issuer, serial *big.Int) (out ocsp.Status, err error) {
	if err := s.replica.Removed(); err != nil {
		return out, err
	}
	var known ledger.Standing
	err = s.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		shared, err := s.sharedEntries(ctx, q, i)
		if err == nil {
			known, err = ledger.StandingOf(ctx, q, shared.Issuers, serial)
		}
		return err
	})
	out.Issued = known.Issued
	if r := known.Revoked; r != nil {
		out.Revoked, out.At, out.Reason = true, r.Time, int(r.Reason)
		if now := s.clock.Now(); out.At.After(now) { // Java accepts a certificate until the date of its revocation
			out.At = now.UTC().Truncate(time.Hour)
		}
	}
	return out, err
}

// SignerEnd is when the certificate of an issuer's OCSP signer ends. It renews the certificate if that is due.
func (s *Publisher) SignerEnd(ctx context.Context, issuerID string) (time.Time, error) {
	return s.responder.SignerEnd(ctx, issuerID)
}

const responderPath = "/ocsp/"

// serveResponder answers GET /ocsp/{issuer}/{request in base64} and POST /ocsp/{issuer} (RFC 6960, A.1).
func (s *Publisher) serveResponder(w http.ResponseWriter, r *http.Request) {
	issuer, encoded, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, responderPath), "/")
	var request []byte
	var err error
	switch r.Method {
	case http.MethodGet, http.MethodHead:
		// Some clients do not escape a plus, and some proxies make a space of it. What is no base64 is answered as malformed.
		// A request begins with "M", so leading slashes belong to an address that was typed with a slash at its end.
		encoded = strings.TrimLeft(strings.ReplaceAll(encoded, " ", "+"), "/")
		request, _ = base64.RawStdEncoding.DecodeString(strings.TrimRight(encoded, "="))
	case http.MethodPost:
		if request, err = io.ReadAll(http.MaxBytesReader(w, r.Body, ocsp.MaxRequest)); err != nil {
			http.Error(w, "the request cannot be read, or is longer than 16 KiB", http.StatusRequestEntityTooLarge)
			return
		}
	default:
		w.Header().Set("Allow", "GET, HEAD, POST")
		http.Error(w, "use GET or POST", http.StatusMethodNotAllowed)
		return
	}
	a, err := s.responder.Answer(r.Context(), issuer, request)
	if err != nil {
		refuse(w, r, err)
		return
	}
	const kind = "application/ocsp-response"
	if r.Method == http.MethodPost || !a.Cached() {
		w.Header().Set("Content-Type", kind)
		w.Header().Set("Cache-Control", "no-store")
		_, _ = w.Write(a.DER)
		return
	}
	w.Header().Set("Expires", a.NextUpdate.Format(http.TimeFormat))
	send(w, r, kind, a.DER, a.ETag, a.ThisUpdate, max(0, min(maxCRLAge, a.NextUpdate.Sub(s.clock.Now()))))
}

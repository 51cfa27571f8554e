package rest

import (
	"cmp"
	"crypto/x509"
	"net/http"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// AddAuthenticators appends to the chain of authenticators.
func (s *API) AddAuthenticators(more ...Authenticator) {
	s.authenticators = append(s.authenticators, more...)
}

// refusedByLag holds the reasons for which a lagging controller refuses a valid credential.
var refusedByLag = []string{UnknownCredential, "unknown-admin", "admin-certificate-replaced"}

// authenticate identifies the caller. It runs on every request, so a revocation takes effect on the next one.
func (s *API) authenticate(r *http.Request, expiredToo bool) (*Principal, error) {
	who, err := s.firstPrincipal(r, expiredToo)
	if err != nil && slices.Contains(refusedByLag, fault.From(err).Reason) {
		// The credential may have just been created or renewed through another controller. Catch up before refusing.
		RequestOf(r.Context()).Leave()
		if err := s.Quorum.Linearize(r.Context()); err != nil {
			return nil, err
		}
		return s.firstPrincipal(r, expiredToo)
	}
	return who, err
}

// unlessClockIsWrong returns the refusal of a credential. If our clock is wrong, the credential may be valid, so it sends the
// client to another controller.
func (s *API) unlessClockIsWrong(refusal error) error {
	if s.JudgeClock == nil || !fault.Is(refusal, fault.Unauthenticated) {
		return refusal
	}
	return cmp.Or(s.JudgeClock(), refusal)
}

// firstPrincipal asks the chain. Client certificates come last, because a browser may send one that its user did not
// choose.
func (s *API) firstPrincipal(r *http.Request, expiredToo bool) (*Principal, error) {
	for _, a := range s.authenticators {
		if who, err := a.Authenticate(r); who != nil || err != nil {
			return who, err
		}
	}
	if r.TLS == nil || len(r.TLS.PeerCertificates) == 0 {
		return nil, fault.New(fault.Unauthenticated, "no-certificate",
			"the request has no session, API key or client certificate").
			Do("log in with `csm login`, or create a client certificate with `csm-controller admin add NAME` on a controller")
	}
	return s.certificateHolder(r, expiredToo)
}

// certificateHolder verifies the client certificate. Only a renewal accepts an expired one.
func (s *API) certificateHolder(r *http.Request, expiredToo bool) (*Principal, error) {
	leaf, verifier := r.TLS.PeerCertificates[0], s.verifier
	if expiredToo {
		verifier = s.renewing
	} else if s.Clock.Now().After(leaf.NotAfter) {
		return nil, expired(leaf)
	}
	id, err := verifier.Verify(r.TLS.PeerCertificates)
	if err != nil {
		return nil, err
	}
	return s.Guard.Authenticate(r.Context(), leaf, id)
}

// RenewalGrace is how long after expiry a client certificate can still be renewed. As for agents, expired does not mean
// revoked.
const RenewalGrace = 180 * 24 * time.Hour

func (s *API) verifierOfRenewals() *identity.Remembering {
	v := s.verifier.Verifier
	v.IgnoreExpiry = func(leaf *x509.Certificate) bool {
		now := s.Clock.Now()
		return now.After(leaf.NotAfter) && now.Before(leaf.NotAfter.Add(RenewalGrace))
	}
	return &identity.Remembering{Verifier: v}
}

func expired(leaf *x509.Certificate) error {
	name := "NAME"
	if id, err := identity.FromCertificate(leaf); err == nil {
		name = id.Path
	}
	return fault.New(fault.Unauthenticated, "untrusted-peer", "the client certificate expired on %s",
		leaf.NotAfter.UTC().Format(time.DateOnly)).
		Do("make a new one on a controller: `csm-controller admin add %s --out FILE`", name)
}

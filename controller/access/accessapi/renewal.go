package accessapi

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/pki/systemca"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// RenewedIdentity is the response to a renewal.
type RenewedIdentity struct {
	Certificate    string    `json:"certificate" doc:"the client certificate and what is between it and the system CA, PEM"`
	CACertificates string    `json:"caCertificates" doc:"the roots of the system CA that are trusted now, PEM"`
	CertificateEnd time.Time `json:"certificateNotAfter"`
}

func (s *api) renewal() {
	s.Kind("admins", func(ctx context.Context, name string) (any, error) {
		return s.People.Admin(ctx, resource.Last(name))
	})
	rest.Handle(s.API, huma.Operation{OperationID: "whoami", Method: http.MethodGet, Path: "/v1/whoami", Tags: []string{"health"},
		Summary: "Get the caller's identity"}, "self:get",
		func(ctx context.Context, _ *struct{ rest.Read }) (*rest.Body[WhoAmI], error) {
			who := rest.RequestOf(ctx).Caller
			return &rest.Body[WhoAmI]{Body: WhoAmI{Name: who.Name, Actor: who.Actor, Kind: who.Role, Role: who.Role,
				CertificateEnd: who.Leaf.NotAfter, Permissions: access.Role(who.Role).Permissions()}}, nil
		})
	rest.Handle(s.API, rest.TakesExpired(huma.Operation{OperationID: "renewIdentity", Method: http.MethodPost, Path: "/v1/whoami:renew", Tags: []string{"health"},
		Summary: "Renew the caller's client certificate for the same key",
		Description: "For viewers. A certificate can be renewed up to 180 days after its end. Answers carry the header CSM-Renew while it is time to renew. " +
			"Repeats within a day get the same certificate."}), access.Renew,
		func(ctx context.Context, in *struct {
			Body struct {
				CSR string `json:"csr" minLength:"1" maxLength:"16384" doc:"PKCS#10 request of the present key: PEM, or base64 of its DER"`
			}
		}) (*rest.Body[RenewedIdentity], error) {
			return s.renew(ctx, rest.RequestOf(ctx).Caller, in.Body.CSR)
		})
}

func (s *api) renew(ctx context.Context, who rest.Caller, csr string) (*rest.Body[RenewedIdentity], error) {
	der, err := certificate.FindRequest([]byte(csr))
	if err != nil {
		return nil, err
	}
	req, err := certificate.ParseTLSRequest(der)
	if err != nil {
		return nil, err
	}
	if !certificate.SameKey(req.PublicKey, who.Leaf.PublicKey) {
		return nil, fault.New(fault.Refused, "another-key", "the request uses another key; a renewal must keep the key").
			Do("for a new key: `csm-controller admin add %s --out FILE` on a controller", resource.Last(who.Name))
	}
	id, err := identity.Parse(who.Actor)
	if err != nil {
		return nil, err
	}
	chain, roots, err := s.Issuance.IssueIdentity(ctx, id, der, who.Actor, s.renewalID(who.Leaf))
	if err != nil {
		return nil, err
	}
	leaf, err := certificate.Parse(chain[0])
	if err != nil {
		return nil, err
	}
	if err := s.People.Renewed(ctx, resource.Last(who.Name), leaf, who.Actor); err != nil {
		return nil, err
	}
	return &rest.Body[RenewedIdentity]{Body: RenewedIdentity{Certificate: string(certificate.EncodeDER(chain...)),
		CACertificates: string(certificate.EncodeDER(roots...)), CertificateEnd: leaf.NotAfter}}, nil
}

// renewalID returns a request ID that is constant for a key and a UTC day. Many machines may share a viewer's file, and
// each distinct renewal adds a certificate to the ledger.
func (s *api) renewalID(leaf *x509.Certificate) string {
	key := sha256.Sum256(leaf.RawSubjectPublicKeyInfo)
	sum := sha256.Sum256(fmt.Appendf(nil, "%x %s", key, s.Clock.Now().UTC().Format(time.DateOnly)))
	return "renew-" + hex.EncodeToString(sum[:20])
}

// Guard authenticates REST callers and reports when their certificates are due for renewal.
type Guard struct {
	People *access.People
	// SystemCA, if not nil, records which certificates are in use.
	SystemCA *systemca.Rotations
	Clock    clockwork.Clock
}

// Authenticate returns the caller that a verified client certificate belongs to.
func (g Guard) Authenticate(ctx context.Context, leaf *x509.Certificate, id identity.ID) (rest.Caller, error) {
	a, err := g.People.Authenticate(ctx, leaf, id)
	if err != nil {
		return rest.Caller{}, err
	}
	if g.SystemCA != nil {
		g.SystemCA.Use(id.String(), sha256.Sum256(leaf.Raw))
	}
	return rest.Caller{Actor: id.String(), Name: a.Name, Role: string(a.Role), Leaf: leaf}, nil
}

// Allowed returns an error unless actor has the permission on the named resource.
func (g Guard) Allowed(ctx context.Context, actor, permission, name string) error {
	return g.People.Allowed(ctx, actor, permission, name)
}

// RenewalDue reports whether the caller should renew: a third of the certificate's lifetime has passed, or another root
// of the system CA signs now. It is false for roles that cannot renew.
func (g Guard) RenewalDue(ctx context.Context, who rest.Caller) bool {
	if !access.Role(who.Role).Renews() {
		return false
	}
	life := who.Leaf.NotAfter.Sub(who.Leaf.NotBefore)
	if g.Clock.Now().After(who.Leaf.NotBefore.Add(life / 3)) {
		return true
	}
	if g.SystemCA == nil {
		return false
	}
	w, err := g.SystemCA.Wish(ctx)
	return err == nil && w.Signing != nil && !bytes.Equal(w.Signing.Certificate.SubjectKeyId, who.Leaf.AuthorityKeyId)
}

// WhoAmI describes the authenticated caller.
type WhoAmI struct {
	Name           string    `json:"name" doc:"system/admins/…"`
	Actor          string    `json:"actor" doc:"SPIFFE ID, as audit entries name it"`
	Kind           string    `json:"kind" doc:"the same as role"`
	Role           string    `json:"role" enum:"admin,viewer"`
	CertificateEnd time.Time `json:"certificateNotAfter"`
	Permissions    []string  `json:"permissions" doc:"what may be done, on which names"`
}

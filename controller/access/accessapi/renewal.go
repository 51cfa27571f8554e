package accessapi

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// RenewedIdentity is the response to a renewal.
type RenewedIdentity struct {
	Certificate    string    `json:"certificate" doc:"the client certificate and what is between it and the system CA, PEM"`
	CACertificates string    `json:"caCertificates" doc:"the roots of the system CA that are trusted now, PEM"`
	CertificateEnd time.Time `json:"certificateNotAfter"`
}

func (s *api) renewal() {
	rest.Handle(s.API, rest.TakesExpired(huma.Operation{OperationID: "renewIdentity", Method: http.MethodPost,
		Path: "/v1/whoami:renew", Tags: tags,
		Summary: "Renew the caller's client certificate for the same key",
		Description: "A viewer's certificate can be renewed up to 180 days after it expires. For other roles, the settings " +
			"login.disable_unused_after and login.max_certificate_login apply too. " +
			"Answers carry the header CSM-Renew while it is time to renew. " +
			"Repeats within a day get the same certificate."}), rest.Authenticated,
		func(ctx context.Context, in *struct {
			Body struct {
				CSR string `json:"csr" minLength:"1" maxLength:"16384" doc:"PKCS#10 request of the present key: PEM, or base64 of its DER"`
			}
		}) (*rest.Body[RenewedIdentity], error) {
			return s.renew(ctx, rest.RequestOf(ctx).Caller, in.Body.CSR)
		})
}

func (s *api) renew(ctx context.Context, who *rest.Principal, csr string) (*rest.Body[RenewedIdentity], error) {
	if err := s.People.CheckRenewal(ctx, who, s.Clock.Now()); err != nil {
		return nil, err
	}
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
	chain, roots, err := s.IssueIdentity(ctx, id, der, who.Actor, s.renewalID(who.Leaf))
	if err != nil {
		return nil, err
	}
	leaf, err := certificate.Parse(chain[0])
	if err != nil {
		return nil, err
	}
	if err := s.People.Renewed(ctx, resource.Last(who.Name), who.Leaf, leaf, who.Actor); err != nil {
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

package issuanceapi

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/partial"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// RevokeBody asks for a revocation.
type RevokeBody struct {
	Reason string `json:"reason,omitempty" doc:"a reason of RFC 5280, 5.3.1: unspecified, keyCompromise, affiliationChanged, superseded, cessationOfOperation, privilegeWithdrawn"`
}

// Revocation says what was done, and what was not.
type Revocation struct {
	Certificate Certificate `json:"certificate"`
	Already     bool        `json:"already,omitempty" doc:"it was revoked before: the time stays, and the graver reason counts"`
	Notice      string      `json:"notice" doc:"what a revocation does not do"`
}

// withoutBodies lets a revocation work while Cassandra or the tenant's regions are down.
func withoutBodies(ctx context.Context) context.Context {
	return ledger.OptionalBodies(partial.Allow(ctx))
}

// refuseArchived leaves all other errors to the revocation: a lagging controller must not delay one.
func (s *api) refuseArchived(ctx context.Context, name string) error {
	if c, err := s.Ledger.Get(withoutBodies(ctx), name); err == nil && c.Archived {
		return fault.New(fault.Refused, "certificate-archived", "the certificate expired on %s and is archived",
			c.NotAfter.Format(time.DateOnly)).
			Do("no client accepts it; to find valid ones with the same key, filter by keySha256=%s", c.KeySHA256)
	}
	return nil
}

func (s *api) revoking() {
	rest.Handle(s.API, rest.Filtered(huma.Operation{OperationID: "revokeCertificate", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/certificates/{certificate}:revoke", Tags: []string{"certificates"},
		Summary: "Revoke a certificate", Description: issuance.RevocationNote}), "certificate:revoke",
		func(ctx context.Context, in *struct {
			CertificatePath
			rest.Created
			Body RevokeBody
		}) (*rest.Body[Revocation], error) {
			if err := s.authorizeCertificate(ctx, "certificate:revoke", in.name()); err != nil {
				return nil, err
			}
			reason, err := ledger.ParseReason(in.Body.Reason)
			if err != nil {
				return nil, err
			}
			if err := s.refuseArchived(ctx, in.name()); err != nil {
				return nil, err
			}
			out := Revocation{Notice: issuance.RevocationNote}
			r, err := s.Issuance.Revoke(ctx, in.name(), reason, rest.Actor(ctx))
			if rest.Effect(err) != nil {
				return nil, err
			}
			if out.Already = err == nil && r.Already; out.Already {
				out.Notice = fmt.Sprintf("It was revoked before, at %s; the reason is now %s. ",
					r.Time.Format(time.RFC3339), r.Reason) + out.Notice
			}
			c, err := s.oneCertificate(withoutBodies(ctx), in.name())
			if err != nil {
				return nil, err
			}
			out.Certificate = c.Body
			if issuer, err := s.Authorities.Issuer(ctx, c.Body.Issuer); err == nil && issuer.External() && c.Body.Node != "" {
				out.Notice = "Another CA signed it. CSM asks that CA to revoke it, and `csm status` says if it could not. The node orders another."
			}
			return &rest.Body[Revocation]{Body: out}, nil
		})
}

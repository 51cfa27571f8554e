package issuanceapi

import (
	"context"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// RevokeManyBody chooses certificates by their key or by their issuer, and says why.
type RevokeManyBody struct {
	KeySHA256 string `json:"keySha256,omitempty" maxLength:"64" doc:"every certificate of this public key: the SHA-256 of its SubjectPublicKeyInfo in hex"`
	Issuer    string `json:"issuer,omitempty" maxLength:"512" doc:"every certificate that this issuer signed and that has not expired, but those of CAs: full name"`
	Reason    string `json:"reason,omitempty" maxLength:"64" doc:"as in revokeCertificate"`
}

// RevokedMany says what one batch did.
type RevokedMany struct {
	Matching  int64  `json:"matching,omitempty" doc:"with validateOnly: how many certificates would be revoked or get a graver reason"`
	Selection string `json:"selection,omitempty" doc:"with validateOnly: changes when another certificate is chosen"`
	Revoked   int    `json:"revoked"`
	Regraded  int    `json:"regraded" doc:"revoked before for a milder reason, which was replaced"`
	More      bool   `json:"more" doc:"send the same request again: more certificates are left"`
	Notice    string `json:"notice" doc:"what a revocation does not do"`
}

func (s *api) revokingMany() {
	rest.Handle(s.API, huma.Operation{OperationID: "revokeCertificates", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/certificates:revoke", Tags: []string{"certificates"},
		Summary: "Revoke all certificates of a key or an issuer, one batch per request", Description: issuance.RevocationNote},
		"certificate:revoke",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.Created
			Body RevokeManyBody
		}) (*rest.Body[RevokedMany], error) {
			f, err := s.revocable(ctx, in.Tenant, in.Body)
			if err != nil {
				return nil, err
			}
			if !s.Env.Store.InForce(ledger.BlockedKeys) {
				return nil, state.NotUpgraded("bulk revocation works when the upgrade is finalized; nothing was revoked").
					Do("revoke each certificate by its fingerprint now (`csm certificate list`), or " + state.NotFinalized)
			}
			ctx = withoutBodies(ctx) // the selection needs no names
			out := RevokedMany{Notice: issuance.RevocationNote}
			if in.ValidateOnly {
				out.Matching, out.Selection, err = s.selection(ctx, f)
				return &rest.Body[RevokedMany]{Body: out}, err
			}
			some, next, err := s.Ledger.List(ctx, f, ledger.Page{Size: ledger.MaxRevocations})
			if err != nil {
				return nil, err
			}
			names := make([]string, len(some))
			for i, c := range some {
				names[i] = c.Name
			}
			r, err := s.Issuance.RevokeAll(ctx, in.Tenant, names, f.Reason, rest.Actor(ctx))
			out.Revoked, out.Regraded, out.More = r.Revoked, r.Regraded, next != ""
			return &rest.Body[RevokedMany]{Body: out}, err
		})
}

// revocable is the filter of what is left to revoke: each batch makes it smaller.
func (s *api) revocable(ctx context.Context, tenant string, b RevokeManyBody) (ledger.Filter, error) {
	reason, err := ledger.ParseReason(b.Reason)
	f := ledger.Filter{Tenant: tenant, Revocable: true, Reason: reason, Key: b.KeySHA256, Issuer: b.Issuer}
	switch {
	case err != nil:
		return f, err
	case (b.KeySHA256 == "") == (b.Issuer == ""):
		return f, fault.New(fault.Invalid, "bad-selection", "the request names neither a key nor an issuer, or both").
			Do("send either keySha256 or issuer")
	case b.Issuer == "":
		return f, nil // expired certificates too: a compromised key is blocked by its revocation
	case resource.Segment(b.Issuer, "tenants") != tenant:
		return f, fault.New(fault.NotFound, "no-issuer", "tenant %.63s has no issuer %.200q", tenant, b.Issuer).
			Do("`csm ca list` and `csm ca get CA` show the issuers")
	}
	f.Leaves, f.Order, f.ExpiresAfter = true, ledger.ByExpiry, s.Clock.Now()
	_, err = s.Authorities.Issuer(ctx, b.Issuer)
	return f, err
}

// selection counts what a filter chooses, and names it in a way that changes with it.
func (s *api) selection(ctx context.Context, f ledger.Filter) (int64, string, error) {
	n, err := s.Ledger.Count(ctx, f)
	if err != nil || n == 0 {
		return 0, "", err
	}
	f.Order = ledger.ByExpiryLast
	last, _, err := s.Ledger.List(ctx, f, ledger.Page{Size: 1})
	if err != nil || len(last) == 0 {
		return n, "", err
	}
	return n, fmt.Sprintf("%d-%s", n, resource.Last(last[0].Name)[:16]), nil
}

package issuanceapi

import (
	"context"
	"fmt"
	"net/http"
	"slices"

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

	// cas holds the names of the selected CA certificates, in a dry run.
	cas []string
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
			ctx = withoutBodies(ctx) // the selection needs no names
			out := RevokedMany{Notice: issuance.RevocationNote}
			if in.ValidateOnly {
				if out.cas, err = s.tryCAs(ctx, f); err != nil {
					return nil, err
				}
				out.Matching, out.Selection, err = s.selection(ctx, f)
				return &rest.Body[RevokedMany]{Body: out}, err
			}
			if approval := rest.RequestOf(ctx).Approval; approval != "" {
				r, err := s.revokeApproved(ctx, f, approval)
				out.Revoked, out.Regraded = r.Revoked, r.Regraded
				return &rest.Body[RevokedMany]{Body: out}, err
			}
			some, next, err := s.Ledger.List(ctx, f, ledger.Page{Size: ledger.MaxRevocations})
			if err != nil {
				return nil, err
			}
			r, err := s.Issuance.RevokeAll(ctx, in.Tenant, certificateNames(some), f.Reason, rest.Actor(ctx))
			out.Revoked, out.Regraded, out.More = r.Revoked, r.Regraded, next != ""
			return &rest.Body[RevokedMany]{Body: out}, err
		})
}

func certificateNames(all []ledger.Certificate) (names []string) {
	for _, c := range all {
		names = append(names, c.Name)
	}
	return names
}

// tryCAs returns the CA certificates that a filter selects, and checks that the caller may revoke them.
func (s *api) tryCAs(ctx context.Context, f ledger.Filter) (names []string, err error) {
	if f.Leaves {
		return nil, nil
	}
	for _, f.Template = range ledger.CATemplates {
		some, _, err := s.Ledger.List(ctx, f, ledger.Page{Size: ledger.MaxRevocations})
		if err != nil {
			return nil, err
		}
		names = append(names, certificateNames(some)...)
	}
	_, err = s.Issuance.RevokeAll(state.OnlyTry(ctx), f.Tenant, names, f.Reason, rest.Actor(ctx))
	return names, rest.Effect(err)
}

// revokeApproved revokes all batches, because an approval covers one request. It spares certificates that are newer than
// the approval's plan.
func (s *api) revokeApproved(ctx context.Context, f ledger.Filter, approval string) (total issuance.Revoked, err error) {
	a, err := s.approvals.Get(ctx, approval)
	if err != nil {
		return total, err
	}
	for page := (ledger.Page{Size: ledger.MaxRevocations}); ; {
		some, next, err := s.Ledger.List(ctx, f, page)
		if err != nil {
			return total, err
		}
		some = slices.DeleteFunc(some, func(c ledger.Certificate) bool { return c.CreateTime.After(a.CreateTime) })
		r, err := s.Issuance.RevokeAll(ctx, f.Tenant, certificateNames(some), f.Reason, rest.Actor(ctx))
		if err != nil {
			return total, err
		}
		total.Add(r)
		if rest.RequestOf(ctx).Repeated.Swap(false) { // the outcome is that of an earlier attempt's batch, so this page is left
			continue
		}
		if page.Token = next; next == "" {
			return total, nil
		}
	}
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

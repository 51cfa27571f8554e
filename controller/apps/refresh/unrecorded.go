package refresh

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const unknownCertificate = rest.UnknownCredential

func errUnknown(tenant string) error {
	return fault.New(fault.Unauthenticated, unknownCertificate, "the tenant %.63q has no record of this certificate", tenant).
		Do("check --server and --tenant; if the file was requested after a restored backup, get a new one")
}

// LostIssuer returns the issuer of a certificate that the ledger lacks. It fails unless a CA of the tenant signed the
// certificate before the last restore.
func (s *Service) LostIssuer(ctx context.Context, tenant string, leaf *x509.Certificate) (string, error) {
	issuers, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]authority.Issuer, error) {
		restore, err := restored.Read(ctx, q)
		if err != nil || !leaf.NotBefore.Before(restore.Time) {
			return nil, err
		}
		return authority.ReadIssuers(ctx, q, state.Below("name"), resource.Tenant(tenant))
	})
	if err != nil {
		return "", fmt.Errorf("read the issuers of tenant %.63q: %w", tenant, err)
	}

	for _, i := range issuers {
		if i.Certificate != nil && bytes.Equal(i.Certificate.RawSubject, leaf.RawIssuer) && certificate.SignedBy(leaf, i.Certificate) {
			return i.Name, nil
		}
	}
	return "", errUnknown(tenant)
}

// rebuildRecord stands in for the ledger's record of a certificate that a restore has lost. The certificate is due at once,
// so that the holder gets a recorded one. relative is empty if the backup has no certificate of its lineage.
func (s *Service) rebuildRecord(ctx context.Context, name string, leaf *x509.Certificate) (c *ledger.Certificate, relative string, err error) {
	c = &ledger.Certificate{Name: name, Tenant: events.TenantOf(name), DER: leaf.Raw, State: ledger.Active,
		KeySHA256: certificate.Hex(sha256.Sum256(leaf.RawSubjectPublicKeyInfo)), Names: certificate.OfCertificate(leaf),
		NotBefore: leaf.NotBefore, NotAfter: leaf.NotAfter, RenewAt: leaf.NotBefore, CreateTime: s.Clock.Now()}
	if c.Issuer, err = s.LostIssuer(ctx, c.Tenant, leaf); err != nil {
		return nil, "", err
	}

	candidates, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		standing, err := ledger.StandingOf(ctx, q, []string{c.Issuer}, leaf.SerialNumber)
		if err != nil {
			return nil, err
		}
		if standing.Revoked != nil {
			c.State = ledger.Revoked
		}
		return holder.Relatives(ctx, q, c.Tenant, leaf)
	})
	if err != nil {
		return nil, "", fmt.Errorf("find the lineage of %s: %w", name, err)
	}

	for _, candidate := range candidates {
		r, err := s.Ledger.Get(ctx, candidate)
		if err != nil {
			return nil, "", err
		}
		other, err := r.Parsed()
		if err != nil {
			return nil, "", err
		}
		if other.Subject.CommonName == leaf.Subject.CommonName {
			c.Subject, c.Template, c.CreateTime, c.Node, c.Identity = r.Subject, r.Template, r.CreateTime, r.Node, r.Identity
			return c, r.Name, nil
		}
	}
	return c, "", nil
}

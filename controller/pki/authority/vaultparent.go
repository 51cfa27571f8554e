package authority

import (
	"context"
	"crypto/x509"
	"database/sql"
	"errors"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const vaultParents = `
CREATE TABLE vault_parents (
  issuer TEXT PRIMARY KEY,
  parent TEXT NOT NULL
) WITHOUT ROWID;
`

func setVaultParent(a *state.Apply, c *clusterv1.SetVaultParent) (*clusterv1.Empty, error) {
	var authority string
	err := a.QueryRow(`SELECT authority FROM issuers WHERE name = ? AND kind = ?`, c.Issuer, string(Issuing)).Scan(&authority)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, fault.New(fault.NotFound, "no-issuer", "there is no issuing CA %.200q", c.Issuer)
	}
	if err != nil {
		return nil, err
	}
	a.Touch(state.Updated, authority)
	_, err = a.Exec(`INSERT OR REPLACE INTO vault_parents (issuer, parent) VALUES (?, ?)`, c.Issuer, c.Parent)
	return &clusterv1.Empty{}, err
}

func vaultParentOf(ctx context.Context, q state.Querier, issuer string) (parent string, err error) {
	err = q.QueryRowContext(ctx, `SELECT parent FROM vault_parents WHERE issuer = ?`, issuer).Scan(&parent)
	if errors.Is(err, sql.ErrNoRows) {
		return "", nil
	}
	return parent, err
}

// SetVaultParent records which PKI engine signed an issuing CA, for its renewal.
func (s *Authorities) SetVaultParent(ctx context.Context, issuer, parent, actor string) error {
	defer s.Forget(resource.Parent(issuer))
	return s.propose(ctx, state.Proposal{Actor: actor, Tenant: resource.Segment(issuer, "tenants"), Reason: "signed by " + parent,
		Command: &clusterv1.SetVaultParent{Issuer: issuer, Parent: parent}})
}

// InstallWithReason is Install with a reason for the audit log.
func (s *Authorities) InstallWithReason(ctx context.Context, name string, certs []*x509.Certificate,
	actor, reason string) (*Issuer, error) {
	p, err := s.planInstall(ctx, name, certs)
	if err != nil {
		return nil, err
	}
	p.reason = reason
	return s.applyInstall(ctx, p, actor)
}

// Anchor returns the certificate of the authority's newest active root, or nil.
func (a *Authority) Anchor() *x509.Certificate {
	if root := newestRoot(a); root != nil {
		return root.Certificate
	}
	return nil
}

// VaultParent returns the VaultParent of the newest issuing CA that has one, or "" if Vault signed none.
func (a *Authority) VaultParent() (parent string) {
	var newest time.Time
	for _, i := range a.Issuers {
		if i.VaultParent != "" && i.CreateTime.After(newest) {
			parent, newest = i.VaultParent, i.CreateTime
		}
	}
	return parent
}

// CheckRenewByParent returns an error if an external CA cannot renew or replace an issuer.
func (s *Authorities) CheckRenewByParent(ctx context.Context, i *Issuer) error {
	switch {
	case i.Kind != Issuing || i.External():
		return fault.New(fault.Refused, "not-issuing", "%s is not an issuing CA whose key is here", i.Name).
			Do("`csm ca get %s` lists the issuing CAs", resource.Last(i.Authority))
	case i.State != Active:
		return fault.New(fault.Refused, "issuer-not-active", "%s is %s", i.Name, i.State).
			Do("make a new issuing CA with `csm ca create-issuer %s --region %s`", resource.Last(i.Authority), i.Region)
	}
	_, _, err := s.CheckRequest(ctx, i.Authority, i.Region, "")
	return err
}

// RenewalRequest returns a certificate request (PKCS#10, DER) for an issuing CA's existing name and key.
func (s *Authorities) RenewalRequest(ctx context.Context, i *Issuer, actor string) ([]byte, error) {
	signer, err := s.keys.Signer(ctx, i.Key)
	if err != nil {
		return nil, err
	}
	signer = keyring.SignerFor(signer, keyring.Purpose{Actor: actor, Object: keyring.Request})
	return certificate.CreateRequest(&x509.CertificateRequest{RawSubject: i.Certificate.RawSubject}, signer)
}

// DueInVault lists the issuing CAs of all tenants that Vault should renew now.
func (s *Authorities) DueInVault(ctx context.Context) (due []*Issuer, err error) {
	if s.options.KeepIssuers {
		return nil, nil
	}
	err = s.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		all, err := readAuthorities(ctx, q, `a.tenant <> ''`)
		for k := range all {
			due = append(due, all[k].dueInVault(s.clock.Now())...)
		}
		return err
	})
	return due, err
}

// dueInVault applies the rule of renewalDue. A renewal gains nothing beyond the expiry of the root.
func (a *Authority) dueInVault(now time.Time) (due []*Issuer) {
	root := a.Anchor()
	if root == nil || a.State != Active {
		return nil
	}
	until := now.Add(min(IssuerValidity, root.NotAfter.Sub(now)))
	for k := range a.Issuers {
		i := &a.Issuers[k]
		if i.VaultParent != "" && a.Signs(i) && renewalDue(i.Certificate.NotBefore, i.Certificate.NotAfter, until, now) {
			due = append(due, i)
		}
	}
	return due
}

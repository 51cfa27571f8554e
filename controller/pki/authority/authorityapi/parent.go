package authorityapi

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Parent signs issuing CAs whose keys are here. Package vault is the real one.
type Parent interface {
	SignIntermediate(ctx context.Context, r vault.IntermediateRequest) (vault.Intermediate, error)
}

// vaultParent begins the name of a parent in Vault: "vault:pki", or "vault:pki/issuer/root-2026".
const vaultParent = "vault:"

func (d Deps) parseVaultParent(name string) (vault.Parent, error) {
	path, ours := strings.CutPrefix(name, vaultParent)
	if !ours {
		return vault.Parent{}, fault.New(fault.Invalid, "bad-parent", "%.80q is no parent", name).
			Do("write vault: and the path of a PKI engine, or ca: and an authority, for example vault:pki or ca:corp")
	}
	p, err := vault.ParseParent(path)
	if err == nil && d.Parent == nil {
		err = fault.New(fault.Unavailable, "no-vault", "this controller has no Vault").Do("set vault.address in controller.yaml")
	}
	return p, err
}

// checkParent says why a parent cannot sign an issuing CA of an authority, and how that CA would sign if nothing else
// is said. Vault signs classical CAs only.
func (s *api) checkParent(ctx context.Context, parent, name string, p keyring.Protection) (authority.Signatures, error) {
	if ca, ours := strings.CutPrefix(parent, caParent); ours {
		_, signatures, err := s.above(ctx, ca, name, p)
		return signatures, err
	}
	if err := s.authorizeVaultParent(ctx, parent, name); err != nil {
		return "", err
	}
	_, err := s.parseVaultParent(parent)
	return authority.ClassicalSignatures, err
}

// issueUnder makes the key of an issuing CA, has the parent sign it, and installs the chain.
func (s *api) issueUnder(ctx context.Context, parent, name string, o authority.RequestOptions) (*authority.Issuer, []string, error) {
	ctx = approval.Exempt(ctx) // the new key stays in CSM, and the caller needs issuer:sign on the parent
	if ca, ours := strings.CutPrefix(parent, caParent); ours {
		i, err := s.issueBelow(ctx, ca, name, o)
		return i, nil, err
	}
	if err := s.authorizeVaultParent(ctx, parent, name); err != nil {
		return nil, nil, err
	}
	if _, err := s.parseVaultParent(parent); err != nil { // before a key is made
		return nil, nil, err
	}
	csr, err := s.Authorities.Request(ctx, name, o)
	if err != nil {
		return nil, nil, err
	}
	return s.signInVault(ctx, vaultSigning{authority: name, parent: parent, actor: o.Actor, csr: csr})
}

// vaultSigning is the request of an issuing CA that goes to Vault.
type vaultSigning struct {
	authority, parent, actor string
	csr                      []byte
	// renews is the certificate that the new one replaces, if the key stays the same.
	renews *x509.Certificate
	// reason for the audit log; optional.
	reason string
}

// signInVault has Vault sign an issuing CA, installs the chain and records the parent.
func (d Deps) signInVault(ctx context.Context, v vaultSigning) (_ *authority.Issuer, warnings []string, err error) {
	r := vault.IntermediateRequest{Lifetime: authority.IssuerValidity}
	if r.Parent, err = d.parseVaultParent(v.parent); err != nil {
		return nil, nil, err
	}
	if r.CSR, err = x509.ParseCertificateRequest(v.csr); err != nil {
		return nil, nil, err
	}
	if a, err := d.Authorities.Get(ctx, v.authority); err == nil {
		r.Root = a.Anchor()
	} else if !fault.Is(err, fault.NotFound) {
		return nil, nil, err
	}
	if v.renews != nil {
		r.KeyID = v.renews.SubjectKeyId
	}
	signed, err := d.signAndRecord(ctx, v, r)
	if err != nil {
		return nil, nil, err
	}
	if v.renews != nil && signed.Chain[0].NotAfter.Before(v.renews.NotAfter) {
		return nil, nil, fault.New(fault.Refused, "renewal-shorter", "the renewed certificate would expire before the current one: %s",
			signed.Shortened).Do("correct this in Vault, then renew again")
	}
	i, err := d.Authorities.InstallWithReason(ctx, v.authority, signed.Chain, v.actor, v.reason)
	if f := fault.From(err); f != nil && signed.Shortened != "" {
		return nil, nil, fault.New(f.Code, f.Reason, "%s. %s", f.Message, signed.Shortened).Do("%s", f.Remedy)
	} else if f != nil {
		return nil, nil, err
	}
	short := resource.Last(v.authority) + "/" + resource.Last(i.Name)
	warnings = signed.Warnings
	if signed.Shortened != "" {
		warnings = append(warnings, fmt.Sprintf("%s. Then run `csm ca renew %s --reason ...`", signed.Shortened, short))
	}
	if err := d.Authorities.SetVaultParent(ctx, i.Name, v.parent, v.actor); err != nil {
		return i, append(warnings, fmt.Sprintf("failed to record the parent, so CSM does not renew %s by itself: %v. "+
			"`csm ca renew %[1]s --parent %[3]s --reason ...` records it", short, err, v.parent)), nil
	}
	i.VaultParent = v.parent
	return i, warnings, nil
}

// signAndRecord returns Vault's answer when the record of the signature is committed.
func (d Deps) signAndRecord(ctx context.Context, v vaultSigning, r vault.IntermediateRequest) (vault.Intermediate, error) {
	record := d.Uses.StartVault()
	signed, err := d.Parent.SignIntermediate(ctx, r)
	use := hsmlog.VaultUse{Operation: "sign", Mechanism: hsmlog.PKI}
	use.Actor, use.Object = v.actor, keyring.Certificate
	if signed.Signed != nil {
		use.Purpose = keyring.CertificatePurpose(v.actor, signed.Signed)
	}
	if err == nil {
		use.SPKI = signed.Chain[1].RawSubjectPublicKeyInfo
	}
	use.Key = v.authority
	if record(use, err); err != nil {
		return signed, err
	}
	return signed, d.Uses.Flush(ctx)
}

// renewInVault has Vault certify the key of an issuing CA again. The previous issuer is retired.
func (d Deps) renewInVault(ctx context.Context, old *authority.Issuer, parent, actor, reason string) (*authority.Issuer, []string, error) {
	csr, err := d.Authorities.RenewalRequest(ctx, old, actor)
	if err != nil {
		return nil, nil, err
	}
	return d.signInVault(ctx, vaultSigning{old.Authority, parent, actor, csr, old.Certificate, reason})
}

// rekeyInVault has Vault certify a new key for the region of an issuing CA, which is retired.
func (d Deps) rekeyInVault(ctx context.Context, old *authority.Issuer, parent, actor, reason string) (*authority.Issuer, []string, error) {
	csr, err := d.Authorities.Request(ctx, old.Authority, authority.RequestOptions{Region: old.Region, Actor: actor})
	if err != nil {
		return nil, nil, err
	}
	i, warnings, err := d.signInVault(ctx, vaultSigning{old.Authority, parent, actor, csr, nil, reason})
	if err != nil {
		return nil, nil, err
	}
	return i, warnings, d.Authorities.SetState(ctx, old.Name, authority.Retired, actor, "it was given a new key: "+resource.Last(i.Name))
}

// renewDueInVault renews the issuing CAs under Vault that near their expiry. It keeps their keys, so a failed attempt leaves no
// unused key behind.
func (d Deps) renewDueInVault(ctx context.Context) error {
	due, err := d.Authorities.DueInVault(ctx)
	for _, i := range due {
		if !tenantscope.Covers(ctx, i.Name) {
			continue
		}
		if _, _, failed := d.renewInVault(ctx, i, i.VaultParent, "system", resource.Last(i.Name)+" expires soon"); failed != nil {
			err = errors.Join(err, fmt.Errorf("renew %s by %s: %w", i.Name, i.VaultParent, failed))
		}
	}
	return err
}

package authority

import (
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// CheckRenew is a dry run of Renew.
func (s *Authorities) CheckRenew(ctx context.Context, issuer string) error {
	_, _, _, err := s.findRenewable(ctx, issuer)
	return err
}

// CheckRekey is a dry run of Rekey.
func (s *Authorities) CheckRekey(ctx context.Context, issuer string) error {
	_, _, _, err := s.findReplaceable(ctx, issuer)
	return err
}

// findRenewable is findReplaceable for a successor with the same key, which would undo a revocation.
func (s *Authorities) findRenewable(ctx context.Context, name string) (*Authority, *Issuer, *Issuer, error) {
	a, i, root, err := s.findReplaceable(ctx, name)
	if err == nil && i.State == Revoked {
		err = a.errRevoked(i)
	}
	return a, i, root, err
}

// findReplaceable returns an issuing CA with its authority and root. It fails unless that root can sign a successor.
func (s *Authorities) findReplaceable(ctx context.Context, name string) (*Authority, *Issuer, *Issuer, error) {
	if resource.Parent(name) == SystemName {
		return nil, nil, nil, errOnlyByRotation()
	}
	a, err := s.Get(ctx, resource.Parent(name))
	if err != nil {
		return nil, nil, nil, err
	}
	i, ca := a.findIssuer(name), resource.Last(a.Name)
	switch {
	case i == nil:
		return nil, nil, nil, fault.New(fault.NotFound, "no-issuer", "there is no issuer %.200q", name).Do("`csm ca get %s` lists them", ca)
	case i.Kind == Peer:
		return nil, nil, nil, fault.New(fault.Refused, "root-renewal", "%s is a peer CA: nodes trust that very certificate", name).
			Do("replace it by a rotation: `csm rotation plan --internode -c CLUSTER`")
	case i.IsAnchor():
		return nil, nil, nil, fault.New(fault.Refused, "root-renewal", "%s is a root: nodes trust that very certificate", name).
			Do("create another authority with `csm ca create`, and move each cluster to it: `csm rotation plan --to NEW`")
	case !a.UnderOwnRoot(i):
		return nil, nil, nil, fault.New(fault.Refused, "external-root", "the CA that signed %s is not here", name).
			Do("make a request with `csm ca csr %s --region %s`, have it signed, and install the chain; if Vault signs it, add --parent vault:MOUNT",
				ca, i.Region)
	case i.State == Retired || i.retired:
		return nil, nil, nil, fault.New(fault.Refused, "issuer-not-active", "%s is retired", name).
			Do("make a new issuing CA with `csm ca create-issuer %s --region %s`", ca, i.Region)
	}
	_, root, err := s.CheckIssuer(ctx, a.Name, i.Region)
	if err != nil {
		return nil, nil, nil, err
	}
	if root.Certificate.NotAfter.Sub(s.clock.Now()) < minInstalled {
		return nil, nil, nil, fault.New(fault.Refused, "root-ends", "%s ends on %s, and no certificate outlives it",
			root.Name, root.Certificate.NotAfter.Format(time.DateOnly)).
			Do("create another authority with `csm ca create`, and move each cluster to it: `csm rotation plan --to NEW`")
	}
	return a, i, root, nil
}

// Renew has the root sign the key of an issuing CA again. The new certificate becomes a new issuer, which replaces the
// previous one.
func (s *Authorities) Renew(ctx context.Context, issuer, actor, reason string) (*Issuer, error) {
	a, i, root, err := s.findRenewable(ctx, issuer)
	if err != nil {
		return nil, err
	}
	c, err := s.signAgain(ctx, i, root, actor)
	if err != nil {
		return nil, err
	}
	p, err := s.planInstall(ctx, a.Name, []*x509.Certificate{c, root.Certificate})
	if err != nil {
		return nil, err
	}
	p.reason = reason
	return s.applyInstall(ctx, p, actor)
}

// signAgain signs a new certificate for the name and keys of an issuing CA, with the full lifetime of a new issuer.
func (s *Authorities) signAgain(ctx context.Context, i, root *Issuer, actor string) (*x509.Certificate, error) {
	validity := min(IssuerValidity, root.Certificate.NotAfter.Sub(s.clock.Now()))
	tmpl, err := s.caTemplate(i.Certificate.Subject, i.Certificate.PublicKey, validity)
	if err != nil {
		return nil, err
	}
	tmpl.RawSubject, tmpl.SubjectKeyId = i.Certificate.RawSubject, i.Certificate.SubjectKeyId // earlier certificates and lists name both
	tmpl.MaxPathLen, tmpl.MaxPathLenZero = i.Certificate.MaxPathLen, i.Certificate.MaxPathLenZero
	second, err := certificate.AlternativeKey(i.Certificate)
	if err != nil {
		return nil, err
	}
	if second != nil {
		named, err := certificate.AlternativeKeyExtension(second)
		if err != nil {
			return nil, err
		}
		tmpl.ExtraExtensions = []pkix.Extension{named}
	}
	root.Point(tmpl)
	signing, err := s.signingKeys(ctx, root, tmpl, actor)
	if err != nil {
		return nil, err
	}
	der, err := certificate.Create(tmpl, root.Certificate, i.Certificate.PublicKey, signing)
	if err != nil {
		return nil, err
	}
	return certificate.Parse(der)
}

// Rekey replaces an issuing CA by one with a new key in the same region, and retires it.
func (s *Authorities) Rekey(ctx context.Context, issuer, actor, reason string) (*Issuer, error) {
	a, old, root, err := s.findReplaceable(ctx, issuer)
	if err != nil {
		return nil, err
	}
	young, err := s.createIssuer(ctx, a, root, old.Region, actor, reason)
	if err != nil {
		return nil, err
	}
	return young, s.SetState(ctx, old.Name, Retired, actor, "it was given a new key: "+resource.Last(young.Name))
}

// Successor returns the issuing CA that Renew or Rekey created for issuer. made is the state's time of that command.
func (s *Authorities) Successor(ctx context.Context, issuer string, made time.Time) (*Issuer, error) {
	a, err := s.Get(ctx, resource.Parent(issuer))
	if err != nil {
		return nil, err
	}
	old, err := s.Issuer(ctx, issuer)
	if err != nil {
		return nil, err
	}
	return a.findCreated("", old.Region, state.Result{Repeated: true, Time: made})
}

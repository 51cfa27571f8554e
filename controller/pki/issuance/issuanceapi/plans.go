package issuanceapi

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (s *api) plans() {
	ofRoot := []string{plan.RetireRoot}
	s.Dangerous(rest.Danger{Verb: "get a certificate in", Action: plan.Issue, Describe: describeIssue}, "issueCertificate")
	s.Dangerous(rest.Danger{Grave: true, Action: plan.Revoke, Also: ofRoot, Describe: s.describeRevoke}, "revokeCertificate")
	s.Dangerous(rest.Danger{Grave: true, Action: plan.Revoke, Also: ofRoot, Describe: s.describeRevokeMany}, "revokeCertificates")
	s.Dangerous(rest.Danger{Verb: "export the private key of", Action: plan.ExportKey, Describe: s.describeTakeKey},
		"takeCertificateKey")
	s.Dangerous(rest.Danger{Verb: "delete the private key of", Effects: []string{"the certificate can never be used"}},
		"discardCertificateKey")
}

func describeIssue(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	preview, err := rest.Preview[rest.One[IssuedCertificate]](ctx, c)
	if err != nil {
		return err
	}
	cert, b := preview.Body.preview, rest.BodyOf[IssueBody](c)
	p.Name = resource.Tenant(c.Tenant)
	// The issuer is no part of the version, because it depends on the controller's region.
	p.Template, p.Version = cert.Template, strings.Join(cert.Contents, "\x00")
	p.Effects = append(p.Effects, cert.Contents...)
	if b.ServerKey != "" {
		p.Add("the controller generates the private key (%s)", b.ServerKey)
	} else {
		p.Add("key: %s", cert.Key)
	}
	if b.StoreAs != "" {
		p.Add("the certificate is also stored in Vault as %s", b.StoreAs)
	}
	return nil
}

func (s *api) describeRevoke(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	if err := s.authorizeCertificate(ctx, "certificate:revoke", c.Name); err != nil {
		return err
	}
	cert, err := s.oneCertificate(withoutBodies(ctx), c.Name)
	if err != nil {
		return err
	}
	p.Version, p.Grave = cert.ETag, false
	p.Add("%s", cert.Body.Subject)
	p.Add("this cannot be undone")
	var cas []string
	if slices.Contains(ledger.CATemplates, cert.Body.Template) {
		cas = []string{c.Name}
	} else {
		p.Add("it enters the revocation list, which Cassandra does not check by default")
	}
	return s.describeRevokedCAs(ctx, cas, rest.BodyOf[RevokeBody](c).Reason, p)
}

// describeRevokedCAs completes the plan of a revocation. One that stops an issuer is as grave as retiring that issuer.
func (s *api) describeRevokedCAs(ctx context.Context, cas []string, reason string, p *plan.Plan) error {
	why, err := ledger.ParseReason(reason)
	if p.Also = nil; why != ledger.Unspecified {
		p.Add("why: %s", why)
	}
	for _, name := range cas {
		if err := s.describeListing(ctx, name, p); err != nil {
			return err
		}

		stopped, err := state.Read(ctx, s.Env.Store, func(ctx context.Context, q state.Querier) ([]authority.Issuer, error) {
			return authority.StoppedBy(ctx, q, name, why)
		})
		if err != nil {
			return err
		}
		for _, i := range stopped {
			if i.Kind == authority.Root {
				p.Also = []string{plan.RetireRoot}
			}
			if p.Grave = true; resource.Segment(i.Name, "tenants") == resource.Segment(name, "tenants") {
				p.Name, p.Version = i.Name, p.Version+name
				p.Add("the %s CA %s and all CAs below it sign no more certificates", i.Kind, authority.ShortName(i.Name))
				if err := s.UsedBy.AddTo(ctx, p, i.Name); err != nil {
					return err
				}
			}
		}
	}
	return err
}

// describeListing says whether clients learn that a CA's certificate is revoked. Only the CA that signed it can list it.
func (s *api) describeListing(ctx context.Context, name string, p *plan.Plan) error {
	cert, err := s.Ledger.Get(withoutBodies(ctx), name)
	if err != nil {
		return err
	}
	issuers, err := state.Read(ctx, s.Env.Store, func(ctx context.Context, q state.Querier) ([]authority.Issuer, error) {
		return authority.ReadIssuers(ctx, q, `name = ?`, cert.Issuer)
	})
	if err != nil {
		return fmt.Errorf("read the issuer of %s: %w", name, err)
	}

	id := resource.Last(name)
	switch isOurs := len(issuers) > 0 && !issuers[0].External(); {
	case len(issuers) > 0 && fmt.Sprintf("%x", certificate.Fingerprint(issuers[0].Certificate.Raw)) == id:
		p.Add("%.16s is a root, which no list can revoke: clients accept the certificates below it as long as they trust it", id)
	case !isOurs:
		p.Add("%.16s is the certificate of a CA that was signed outside CSM: clients accept it until the signer revokes it too", id)
	default:
		p.Add("%.16s is the certificate of a CA: clients that check revocation refuse every certificate below it", id)
	}
	p.Add("the certificates below it stay active until they expire or you revoke them")
	return nil
}

func (s *api) describeRevokeMany(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	preview, err := rest.Preview[rest.Body[RevokedMany]](ctx, c)
	if err != nil {
		return err
	}
	b := rest.BodyOf[RevokeManyBody](c)
	p.Name, p.Version, p.Grave = cmp.Or(b.Issuer, "key "+b.KeySHA256), preview.Body.Selection, b.Issuer != ""
	p.Add("%d certificates", preview.Body.Matching)
	p.Add("this cannot be undone")
	p.Add("they enter the revocation lists, which Cassandra does not check by default")
	if b.Issuer != "" {
		p.Add("certificates of CAs are left out; `csm ca retire` keeps this issuer from signing more")
	}
	return s.describeRevokedCAs(ctx, preview.Body.cas, b.Reason, p)
}

func (s *api) describeTakeKey(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	cert, err := s.issued(ctx, c.Name)
	if err != nil {
		return err
	}
	p.Add("the requester gets the private key of %s, and the controllers delete their copy", cert.Subject)
	if rest.BodyOf[TakeKeyBody](c).Recipient != "" {
		p.Add("the key is encrypted for the recipient in the request")
	}
	return nil
}

package issuanceapi

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (s *api) plans() {
	s.Dangerous(rest.Danger{Verb: "get a certificate in", Action: plan.Issue, Describe: describeIssue}, "issueCertificate")
	s.Dangerous(rest.Danger{Describe: s.describeRevoke}, "revokeCertificate")
	s.Dangerous(rest.Danger{Grave: true, Describe: describeRevokeMany}, "revokeCertificates")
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
	cert, b := preview.Body, rest.BodyOf[IssueBody](c)
	names := strings.Join(slices.Concat(cert.DNS, cert.IPs, cert.URIs), ", ")
	p.Name = resource.Tenant(c.Tenant)
	// The issuer is no part of the version, because it depends on the controller's region.
	p.Template, p.Version = cert.Template, strings.Join([]string{cert.Template, cert.Subject, names}, "\x00")
	p.Add("CA %s, template %s", resource.Segment(cert.Issuer, "authorities"), cert.Template)
	p.Add("common name: %s", cmp.Or(cert.Subject, "none"))
	p.Add("names: %s", cmp.Or(names, "none"))
	p.Add("validity: %s", cmp.Or(b.Validity, "the template's default"))
	if b.ServerKey != "" {
		p.Add("the controller generates the private key (%s)", b.ServerKey)
	}
	if b.StoreAs != "" {
		p.Add("the certificate is also stored in Vault as %s", b.StoreAs)
	}
	return nil
}

func (s *api) describeRevoke(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	cert, err := s.oneCertificate(withoutBodies(ctx), c.Name)
	if err != nil {
		return err
	}
	p.Version = cert.ETag
	p.Add("%s", cert.Body.Subject)
	p.Add("this cannot be undone")
	p.Add("it enters the revocation list, which Cassandra does not check by default")
	return nil
}

func describeRevokeMany(ctx context.Context, c *rest.Call, p *plan.Plan) error {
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
	return nil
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

package authorityapi

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func (s *api) plans() {
	s.Dangerous(rest.Danger{Grave: true, Action: plan.RetireRoot, Describe: s.describeRetire,
		Effects: []string{"it signs no more certificates", "what it has signed stays valid"}}, "retireIssuer")
	s.Dangerous(rest.Danger{Grave: true, Describe: s.describeReplacement,
		Effects: []string{"a new certificate for the same key signs for its region"}}, "renewIssuer")
	s.Dangerous(rest.Danger{Grave: true, Describe: s.describeReplacement,
		Effects: []string{"an issuing CA with a new key signs for its region"}}, "rekeyIssuer")
	s.Dangerous(rest.Danger{Action: plan.SignCA, Describe: describeCertification}, "signCA", "crossSignCA")
	s.Dangerous(rest.Danger{Action: plan.ImportCA, Unconfirmed: true, Secret: true, Describe: describeChain,
		Effects: []string{"the tenant signs with a CA whose key has been outside CSM"}}, "importAuthority")
	s.Dangerous(rest.Danger{Action: plan.ImportCA, Unconfirmed: true, Describe: describeChain,
		Effects: []string{"the clusters of this authority trust the root of the chain"}}, "installIssuer")
}

func (s *api) describeRetire(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	i, err := s.Authorities.Issuer(ctx, c.Name)
	if err != nil {
		return err
	}
	if i.Kind != authority.Root {
		p.Action = ""
	}
	return s.UsedBy.AddTo(ctx, p, c.Name)
}

func (s *api) describeReplacement(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	p.Add("the previous issuer is retired: it signs revocation lists only")
	p.Add("what it has signed stays valid")
	if parent := rest.BodyOf[RenewIssuer](c).Parent; parent != "" {
		p.Add("%s signs it", parent)
	}
	return s.UsedBy.AddTo(ctx, p, c.Name)
}

func describeCertification(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	preview, err := rest.Preview[rest.One[CertifiedCA]](ctx, c)
	if err != nil {
		return err
	}
	ca := preview.Body
	p.Version = ca.Issuer
	p.Add("%s signs a CA certificate for %s, valid until %s", ca.Issuer, ca.Subject, ca.NotAfter.UTC().Format(time.DateOnly))
	if len(ca.Permitted) > 0 {
		p.Add("its holder can issue certificates for %s", strings.Join(ca.Permitted, ", "))
	} else {
		p.Add("its holder can issue certificates for any name that the CAs above it allow")
	}
	if ca.PathLength == nil {
		p.Add("levels of CAs below it: any number")
	} else {
		p.Add("levels of CAs below it: %d", *ca.PathLength)
	}
	p.Add("key: %s, %s", ca.Algorithm, ca.Signatures)
	return rest.DescribeBody(ctx, c, p)
}

// describeChain describes a request whose body has a chain of CAs.
func describeChain(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	var b struct{ Chain string }
	body, err := c.Body()
	if err := cmp.Or(err, json.Unmarshal(body, &b)); err != nil {
		return err
	}
	chain, err := certificate.ReadCertificates([]byte(b.Chain))
	for _, ca := range chain {
		d := certificate.Describe(ca)
		p.Add("CA %s, valid until %s, SHA-256 %s", d.Subject, d.NotAfter.Format(time.DateOnly), d.SHA256)
	}
	return cmp.Or(err, rest.DescribeBody(ctx, c, p))
}

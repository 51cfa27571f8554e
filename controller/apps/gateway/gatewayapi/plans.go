package gatewayapi

import (
	"cmp"
	"context"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/rehearsal"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (s *service) describeCreate(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	b := rest.BodyOf[NewGateway](c)
	p.Name = c.Name + "/" + b.ID
	return cmp.Or(rest.DescribeBody(ctx, c, p), s.describeHost(ctx, b.Host, p))
}

func (s *service) describeUpdate(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	old, err := gateway.Kind.Get(ctx, s.Store, c.Name)
	if err != nil {
		return err
	}
	if err := s.describeBundles(ctx, c, p); err != nil {
		return err
	}
	host := rest.BodyOf[GatewaySettings](c).Host
	if host == old.Host {
		p.Action = ""
		return nil
	}
	return cmp.Or(rest.DescribeBody(ctx, c, p), s.describeHost(ctx, host, p))
}

// describeHost describes the certificates that the gateway p.Name gets for a new host.
func (s *service) describeHost(ctx context.Context, typed string, p *plan.Plan) error {
	host, err := parseHost(typed)
	if err != nil {
		return err
	}
	ring, err := s.readRing(ctx, resource.Parent(p.Name))
	if err != nil {
		return err
	}
	csr, err := rehearsal.CSR()
	if err != nil {
		return err
	}
	cert, err := s.Issuance.Validate(ctx, metadataRequest(gateway.Gateway{Name: p.Name, Host: host}, ring, csr, rest.Actor(ctx)))
	if err != nil {
		return err
	}
	p.Template, p.Version = cert.Template, strings.Join(cert.Contents, "\x00")
	p.Add("the certificates of the cluster's nodes also get the name %s", host)
	p.Add("while the gateway exists, callers with the permission gateway:serve get this certificate for keys of their own:")
	p.Effects = append(p.Effects, cert.Contents...)
	return nil
}

// describeBundles names the bundles that may depend on a gateway. A version does not record which gateway its file names.
func (s *service) describeBundles(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	bundles, err := bundle.Affected(ctx, s.Store, c.Tenant, func(b bundle.Bundle) bool {
		return b.Cluster == resource.Parent(c.Name) && (b.Gateway == "" || b.Gateway == resource.Last(c.Name))
	})
	for _, b := range bundles {
		p.Add("%s may connect through this gateway", b)
	}
	return err
}

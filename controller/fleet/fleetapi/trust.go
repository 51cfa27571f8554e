package fleetapi

import (
	"context"
	"crypto/x509"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// TrustDomainPath is the path of a trust domain.
type TrustDomainPath struct {
	rest.TenantPath
	TrustDomain string `path:"trustDomain" maxLength:"63"`
}

// Name is the full name of the trust domain.
func (p TrustDomainPath) Name() string { return resource.TrustDomain(p.Tenant, p.TrustDomain) }

// AnchorPath is the path of a trust anchor.
type AnchorPath struct {
	TrustDomainPath
	Anchor string `path:"anchor" maxLength:"64"`
}

func (p AnchorPath) name() string { return resource.Anchor(p.TrustDomainPath.Name(), p.Anchor) }

// AnchorBody registers a CA that CSM does not own.
type AnchorBody struct {
	PEM     string         `json:"pem" maxLength:"65536" doc:"the CA certificate"`
	Owner   string         `json:"owner" minLength:"1" maxLength:"256" doc:"team or person who runs that CA"`
	Reason  string         `json:"reason" minLength:"1" maxLength:"1024"`
	Expires time.Time      `json:"expireTime" doc:"joining by it ends then"`
	Rule    nodenames.Rule `json:"rule,omitempty" required:"false" doc:"which names a node may get without a person's approval; without it each join is asked"`
}

// TrustDomain holds the anchors of one cluster.
type TrustDomain struct {
	trust.TrustDomain
	ETag string `json:"etag"`
}

func trustDomainOf(d trust.TrustDomain) TrustDomain {
	return TrustDomain{TrustDomain: d, ETag: rest.Etag(d.Revision)}
}

// anchorOf returns an anchor unchanged, so that it looks the same alone as within its trust domain.
func anchorOf(a trust.Anchor) trust.Anchor { return a }

func (s *api) trust() {
	s.Kind("trustDomains", func(ctx context.Context, name string) (any, error) {
		d, err := s.Fleet.GetTrustDomain(ctx, name)
		return trustDomainOf(d), err
	})
	s.Kind("anchors", func(ctx context.Context, name string) (any, error) {
		x, err := s.Fleet.GetAnchor(ctx, name)
		return anchorOf(x), err
	})
	tags := []string{"trust"}
	const base = "/v1/tenants/{tenant}/trustDomains"
	rest.Handle(s.API, s.Watchable(rest.Filtered(huma.Operation{OperationID: "listTrustDomains", Method: http.MethodGet,
		Path: base, Tags: tags, Summary: "List trust domains with their anchors"})), "trustDomain:list",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.List
		}) (*rest.PageOutput[TrustDomain], error) {
			if err := rest.PlainList(in.List, "trust domains"); err != nil {
				return nil, err
			}
			all, err := s.Fleet.ListTrustDomains(ctx, in.Tenant)
			return rest.Listed(ctx, s.API, in.List, all, err, trustDomainOf, func(d trust.TrustDomain) string { return d.Name })
		})
	rest.Handle(s.API, huma.Operation{OperationID: "getTrustDomain", Method: http.MethodGet, Path: base + "/{trustDomain}",
		Tags: tags, Summary: "Get a trust domain with its anchors"}, "trustDomain:get",
		func(ctx context.Context, in *struct {
			TrustDomainPath
			rest.Read
		}) (*rest.One[TrustDomain], error) {
			d, err := s.Fleet.GetTrustDomain(ctx, in.Name())
			return &rest.One[TrustDomain]{ETag: rest.Etag(d.Revision), Body: trustDomainOf(d)}, err
		})
	s.anchors(tags, base+"/{trustDomain}/anchors")
}

func (s *api) anchors(tags []string, base string) {
	rest.Handle(s.API, s.Watchable(huma.Operation{OperationID: "listAnchors", Method: http.MethodGet, Path: base,
		Tags: tags, Summary: "List the anchors of a trust domain"}), "anchor:list",
		func(ctx context.Context, in *struct {
			TrustDomainPath
			rest.List
		}) (*rest.PageOutput[trust.Anchor], error) {
			if err := rest.PlainList(in.List, "anchors"); err != nil {
				return nil, err
			}
			d, err := s.Fleet.GetTrustDomain(ctx, in.Name())
			return rest.Listed(ctx, s.API, in.List, d.Anchors, err, anchorOf, func(a trust.Anchor) string { return a.Name })
		})
	rest.Handle(s.API, huma.Operation{OperationID: "getAnchor", Method: http.MethodGet, Path: base + "/{anchor}",
		Tags: tags, Summary: "Get an anchor"}, "anchor:get",
		func(ctx context.Context, in *struct {
			AnchorPath
			rest.Read
		}) (*rest.One[trust.Anchor], error) {
			a, err := s.Fleet.GetAnchor(ctx, in.name())
			return &rest.One[trust.Anchor]{ETag: rest.Etag(a.Revision), Body: anchorOf(a)}, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "addAnchor", Method: http.MethodPost, Path: base, Tags: tags,
		DefaultStatus: http.StatusCreated,
		Summary:       "Register an external CA",
		Description:   "Nodes with a certificate of this CA can join by proving that they hold its key. Registering the CA again updates owner, reason, end and rule. No truststore changes."},
		"anchor:add",
		func(ctx context.Context, in *struct {
			TrustDomainPath
			rest.Created
			Body AnchorBody
		}) (*rest.One[trust.Anchor], error) {
			spec, err := in.Body.spec()
			if err != nil {
				return nil, err
			}
			a, err := s.Fleet.AddAnchor(ctx, in.Name(), spec, rest.Actor(ctx))
			return &rest.One[trust.Anchor]{ETag: rest.Etag(a.Revision), Body: anchorOf(a)}, rest.Effect(err)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "removeAnchor", Method: http.MethodPost, Path: base + "/{anchor}:remove", Tags: tags,
		Summary: "Remove the registration of an external CA; nodes that joined with it stay, and no truststore changes"}, "anchor:remove",
		func(ctx context.Context, in *struct {
			AnchorPath
			rest.Created
			Body rest.Why
		}) (*rest.One[trust.Anchor], error) {
			a, err := s.Fleet.GetAnchor(ctx, in.name())
			if err == nil && a.Kind != "external" {
				err = fault.New(fault.Refused, "anchor-ours", "this anchor is one of the cluster's own authority").
					Do("an anchor of ours is taken away only as the last step of a rotation")
			}
			if err == nil {
				err = rest.Effect(s.Fleet.RemoveAnchor(ctx, in.name(), in.Body.Reason, rest.Actor(ctx)))
			}
			return &rest.One[trust.Anchor]{ETag: rest.Etag(a.Revision), Body: anchorOf(a)}, err
		})
}

func (b AnchorBody) spec() (trust.AnchorSpec, error) {
	cs, err := certificate.ReadCertificates([]byte(b.PEM))
	if err != nil {
		return trust.AnchorSpec{}, err
	}
	cs = slices.CompactFunc(cs, (*x509.Certificate).Equal)
	if len(cs) != 1 {
		return trust.AnchorSpec{}, fault.New(fault.Invalid, "one-anchor", "%d certificates were sent", len(cs)).
			Do("register one CA certificate at a time")
	}
	return trust.AnchorSpec{Certificate: cs[0], Owner: b.Owner, Reason: b.Reason, Expires: b.Expires, Rule: b.Rule}, nil
}

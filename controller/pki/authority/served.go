package authority

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const servedCross = `
ALTER TABLE cross_certificates ADD COLUMN serve_time INTEGER NOT NULL DEFAULT 0;
ALTER TABLE cross_certificates ADD COLUMN serve_index INTEGER NOT NULL DEFAULT 0;
`

// CrossServed is the audit event of ServeCross.
var CrossServed = events.Type{Name: "cross-certificate.serve", Severity: events.High, Security: true,
	Doc: "Cassandra nodes were set to send a cross-certificate of another CA, which may have weak keys."}

// ServeOptions holds the choices of ServeCross.
type ServeOptions struct {
	// AllowWeak accepts P-256, and RSA from 2048 bits, in the other CA's chain.
	AllowWeak     bool
	Actor, Reason string
}

// ServeCross stores a cross-certificate of the authority's root, which nodes then send with each new certificate. certs holds it and
// its chain up to the other root, in any order. That root becomes no anchor.
func (s *Authorities) ServeCross(ctx context.Context, name string, certs []*x509.Certificate, o ServeOptions) (*CrossCertificate, error) {
	a, err := s.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	chain, err := certificate.Order(certs)
	if err != nil {
		return nil, err
	}

	sum := certificate.Fingerprint(chain[0].Raw)
	x := &CrossCertificate{Name: crossName(name, sum[:]), Chain: chain}
	if err := s.checkServed(ctx, a, *x, o); err != nil {
		return nil, err
	}

	done, err := s.log.Propose(ctx, state.Proposal{Actor: o.Actor, Tenant: resource.Segment(name, "tenants"), Reason: o.Reason,
		Command: &clusterv1.ServeCrossCertificate{WeakKeys: clip.Ellipsis(x.WeakKeys(), 1000),
			Certificate: &clusterv1.AddCrossCertificate{Authority: name, Sha256: sum[:], Chain: string(certificate.EncodePEM(chain...))}}})
	x.CreateTime, x.ServeTime, x.Revision = done.Time.UTC(), done.Time.UTC(), done.Index
	return x, err
}

func serveCross(a *state.Apply, c *clusterv1.ServeCrossCertificate) (*clusterv1.Empty, error) {
	x := c.Certificate
	if x == nil {
		return nil, fault.New(fault.Invalid, "bad-chain", "the command has no cross-certificate")
	}
	if _, err := addCross(a, x); err != nil {
		return nil, err
	}

	a.Record(CrossServed.On(crossName(x.Authority, x.Sha256)).With("weakKeys", cmp.Or(c.WeakKeys, "none")))

	_, err := a.Exec(`UPDATE cross_certificates SET chain = ?1, serve_time = ?2, serve_index = ?3, revision = ?3
		WHERE authority = ?4 AND sha256 = ?5`, x.Chain, a.Now.UnixMilli(), int64(a.Index), x.Authority, bytesOf(x.Sha256))
	return &clusterv1.Empty{}, err
}

// Sent returns what a server sends: the chain without its root.
func (x CrossCertificate) Sent() []*x509.Certificate { return x.Chain[:len(x.Chain)-1] }

// Root returns the other CA's root.
func (x CrossCertificate) Root() *x509.Certificate { return x.Chain[len(x.Chain)-1] }

// End returns when the first certificate of the chain expires.
func (x CrossCertificate) End() time.Time {
	return slices.MinFunc(x.Chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter
}

// ReadServed returns the cross-certificates that were chosen for nodes, the latest choice first. The authority "" selects all.
func ReadServed(ctx context.Context, q state.Querier, authority string) ([]CrossCertificate, error) {
	all, err := readCross(ctx, q, `serve_index > 0 AND ?1 IN ('', authority)
		AND authority IN (SELECT name FROM authorities WHERE state = 'active')`, authority)
	if err != nil {
		return nil, fmt.Errorf("read the cross-certificates: %w", err)
	}

	slices.SortFunc(all, func(a, b CrossCertificate) int { return cmp.Compare(b.serveIndex, a.serveIndex) })
	return all, nil
}

// CurrentCross picks from the result of ReadServed what an authority's nodes get now, or nil. A chain has room for one.
func CurrentCross(served []CrossCertificate, authority string, now time.Time) *CrossCertificate {
	for _, x := range served {
		if resource.Parent(x.Name) == authority && now.Before(x.End()) {
			return &x
		}
	}
	return nil
}

// Served is ReadServed on the present state.
func (s *Authorities) Served(ctx context.Context, authority string) ([]CrossCertificate, error) {
	return state.Read(ctx, s.store, func(ctx context.Context, q state.Querier) ([]CrossCertificate, error) {
		return ReadServed(ctx, q, authority)
	})
}

// WithCross appends the current cross-certificate to a chain (DER, leaf first) that ends below the authority's root.
func (s *Authorities) WithCross(ctx context.Context, authority string, chain [][]byte) ([][]byte, error) {
	served, err := s.Served(ctx, authority)
	x := CurrentCross(served, authority, s.clock.Now())
	if x == nil {
		return chain, err
	}

	top, err := certificate.Parse(chain[len(chain)-1])
	if err != nil || !certificate.SignedBy(top, x.Chain[0]) {
		return chain, err
	}
	return slices.Concat(chain, certificate.Raw(x.Sent())), nil
}

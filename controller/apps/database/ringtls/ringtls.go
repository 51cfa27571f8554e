// Package ringtls is a controller's side of TLS with a ring: the client certificate that it issues to itself, and the
// verification of nodes. Both follow a rotation of the ring's CA.
package ringtls

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// certificateLife is short, so that the controllers' certificates do not hold up the retirement of a CA.
const certificateLife = 24 * time.Hour

// Request describes a client certificate.
type Request struct {
	// Authority is a full name.
	Tenant, Authority, Region string
	// Identity is a SPIFFE ID in this system's trust domain.
	Identity, Subject, Reason string
}

// Client holds one client certificate. Its key never leaves memory. The zero value has none yet.
type Client struct {
	mu          sync.Mutex
	certificate *tls.Certificate
	authority   string
	renewAt     time.Time
}

// Certificate returns the certificate. It issues a new one after half of its life, or if the authority has changed.
func (c *Client) Certificate(ctx context.Context, issuer *issuance.Issuance, now time.Time, r Request) (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.authority == r.Authority && now.Before(c.renewAt) {
		return c.certificate, nil
	}
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		return nil, err
	}
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		return nil, err
	}
	ctx = approval.Exempt(ctx) // the key stays in the controller
	issued, err := issuer.Issue(ctx, issuance.Request{Actor: "system", Reason: r.Reason, Tenant: r.Tenant, Authority: r.Authority,
		Region: r.Region, Template: "application", CSR: csr, Names: certificate.Names{URIs: []string{r.Identity}},
		Reserved: r.Identity, Subject: r.Subject, Validity: certificateLife})
	if err != nil {
		return nil, fmt.Errorf("failed to issue the controller's client certificate: %w", err)
	}
	leaf, err := x509.ParseCertificate(issued.Chain[0])
	if err != nil {
		return nil, err
	}
	c.certificate = &tls.Certificate{Certificate: issued.Chain, PrivateKey: key, Leaf: leaf}
	c.authority, c.renewAt = r.Authority, now.Add(min(certificateLife, leaf.NotAfter.Sub(now))/2)
	return c.certificate, nil
}

// VerifyNode accepts a leaf that an agent of the cluster reports as installed, from any CA. Any other leaf must
// lead to the cluster's anchors and carry one of names.
func VerifyNode(ctx context.Context, store state.Viewer, cluster string, chain []*x509.Certificate, now time.Time, names ...string) error {
	var installed bool
	sum := sha256.Sum256(chain[0].Raw)
	anchors, err := state.Read(ctx, store, func(ctx context.Context, q state.Querier) ([][]byte, error) {
		if err := q.QueryRowContext(ctx, `SELECT count(*) > 0 FROM nodes n JOIN stores s ON s.node = n.name
			WHERE n.cluster = ? AND s.leaf_sha256 = ?`, cluster, sum[:]).Scan(&installed); err != nil {
			return nil, err
		}
		// A node may serve an ordered certificate before its agent has reported it. Other certificates of that CA do not count.
		if ordered, err := orders.IsOrdered(ctx, q, cluster, sum[:]); err != nil || ordered {
			installed = ordered
			return nil, err
		}
		return state.Collect(ctx, q, state.Bytes, `SELECT der FROM trust_anchors JOIN clusters USING (trust_domain) WHERE name = ?`, cluster)
	})
	if err != nil || installed {
		return err
	}
	roots := x509.NewCertPool()
	for _, der := range anchors {
		if anchor, err := x509.ParseCertificate(der); err == nil { // one with an unknown algorithm verifies nothing here
			roots.AddCert(anchor)
		}
	}
	return Verify(chain, roots, now, names...)
}

// Verify accepts a server's chain that leads to roots, and whose leaf carries one of names. names must not be empty.
func Verify(chain []*x509.Certificate, roots *x509.CertPool, now time.Time, names ...string) error {
	carried := slices.IndexFunc(names, func(name string) bool { return chain[0].VerifyHostname(name) == nil })
	options := x509.VerifyOptions{DNSName: names[max(carried, 0)], Roots: roots, Intermediates: x509.NewCertPool(), CurrentTime: now}
	for _, c := range chain[1:] {
		options.Intermediates.AddCert(c)
	}
	_, err := chain[0].Verify(options)
	return err
}

package keyspaceapi

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"

	"github.com/cassandra-security-manager/csm/controller/apps/database/ringtls"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/ledger/keyspace"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// credentials implements keyspace.Credentials from the state and from files. It never needs the ledger's ring.
type credentials struct {
	feature.Env
	Config      keyspace.TLS
	Authorities *authority.Authorities
	Issuance    *issuance.Issuance

	own ringtls.Client
}

// issuesOwn reports whether the client certificate comes from CSM.
func issuesOwn(c keyspace.TLS) bool {
	return c.Certificate == "" && cmp.Or(c.Cluster, c.Authority) != ""
}

// identityIn returns the SPIFFE ID of the controllers on the ledger's ring. Issuance gives it to no request of a user.
func identityIn(trustDomain string) string { return "spiffe://" + trustDomain + "/ledger" }

// Certificate implements keyspace.Credentials.
func (c *credentials) Certificate(ctx context.Context) (*tls.Certificate, error) {
	if !issuesOwn(c.Config) {
		return loadCertificate(c.Config)
	}
	domain, err := c.Authorities.TrustDomain(ctx)
	if err != nil {
		return nil, err
	}
	r := ringtls.Request{Tenant: c.Config.Tenant, Region: c.Region, Identity: identityIn(domain), Subject: "csm-ledger",
		Reason: "login of " + c.Controller + " to the ledger's ring"}
	if c.Config.Cluster != "" {
		t, err := state.Read(ctx, c.Store, func(ctx context.Context, q state.Querier) (trust.Trust, error) {
			return trust.TrustOf(ctx, q, resource.Cluster(c.Config.Tenant, c.Config.Cluster))
		})
		if err != nil {
			return nil, err
		}
		r.Authority, r.Region = t.Authority, t.Region
	}
	if c.Config.Authority != "" {
		r.Authority = resource.Authority(c.Config.Tenant, c.Config.Authority)
	}
	return c.own.Certificate(ctx, c.Issuance, c.Clock.Now(), r)
}

// VerifyNode implements keyspace.Credentials.
func (c *credentials) VerifyNode(ctx context.Context, chain []*x509.Certificate, names []string) error {
	if c.Config.Cluster != "" {
		return ringtls.VerifyNode(ctx, c.Store, resource.Cluster(c.Config.Tenant, c.Config.Cluster), chain, c.Clock.Now(), names...)
	}
	roots, err := c.roots(ctx)
	if err != nil {
		return err
	}
	return ringtls.Verify(chain, roots, c.Clock.Now(), names...)
}

func (c *credentials) roots(ctx context.Context) (*x509.CertPool, error) {
	if c.Config.CA != "" {
		return loadRoots(c.Config.CA)
	}
	anchors, err := c.Authorities.Anchors(ctx, resource.Authority(c.Config.Tenant, c.Config.Authority))
	roots := x509.NewCertPool()
	for _, anchor := range anchors {
		roots.AddCert(anchor)
	}
	return roots, err
}

func loadRoots(path string) (*x509.CertPool, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s holds no PEM certificate", path)
	}
	return roots, nil
}

func loadCertificate(c keyspace.TLS) (*tls.Certificate, error) {
	if c.Certificate == "" {
		return nil, nil
	}
	pair, err := tls.LoadX509KeyPair(c.Certificate, cmp.Or(c.Key, c.Certificate))
	if err != nil {
		return nil, fmt.Errorf("failed to load %s with its key: %w", c.Certificate, err)
	}
	return &pair, nil
}

// CheckFiles calls report for each file of the configuration that cannot be used.
func CheckFiles(c keyspace.TLS, report func(key string, err error)) {
	if _, err := loadRoots(c.CA); c.CA != "" && err != nil {
		report("ledger.tls.ca", err)
	}
	if _, err := loadCertificate(c); err != nil {
		report("ledger.tls.certificate", err)
	}
}

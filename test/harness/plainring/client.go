//go:build linux

package plainring

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net/http"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Driver is NewDriver for the ring's nodes.
func (s *System) Driver(config *tls.Config) *gocql.ClusterConfig {
	return NewDriver(config, s.Ring.Hosts()...)
}

// NewDriver returns the settings of an application, in plaintext if config is nil. Like any application that lives through
// rolling restarts, it sends a query to the next node if the first one goes away.
func NewDriver(config *tls.Config, hosts ...string) *gocql.ClusterConfig {
	c := gocql.NewCluster(hosts...)
	c.ProtoVersion, c.Consistency, c.NumConns = 4, gocql.Quorum, 1
	c.Timeout, c.ConnectTimeout, c.ReconnectInterval = 15*time.Second, 15*time.Second, time.Second
	c.DefaultIdempotence, c.RetryPolicy = true, &gocql.SimpleRetryPolicy{NumRetries: 2}
	c.Metadata.CacheMode, c.Logger = gocql.Disabled, gocql.NewLogger(gocql.LogLevelNone)
	if config != nil {
		c.SslOpts = &gocql.SslOptions{Config: config, EnableHostVerification: true}
	}
	return c
}

// Connects returns nil if a client with these settings can run a query.
func Connects(c *gocql.ClusterConfig) error {
	small := *c
	small.PageSize = 10 // below any guardrail

	session, err := small.CreateSession()
	if err != nil {
		return err
	}
	defer session.Close()
	return session.Query(`SELECT key FROM system.local`).Consistency(gocql.One).Exec()
}

// ClientTLS gets a certificate for an application from the controllers.
func (s *System) ClientTLS(ctx context.Context) (*tls.Config, error) {
	return s.ClientTLSFrom(ctx, "root")
}

// ClientTLSFrom is ClientTLS for another authority.
func (s *System) ClientTLSFrom(ctx context.Context, authority string) (*tls.Config, error) {
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		return nil, err
	}
	csr, err := certificate.NewRequest(key, certificate.Names{DNS: []string{"app.shop.example"}, URIs: []string{"spiffe://shop.example/app"}})
	if err != nil {
		return nil, err
	}
	var issued struct{ Name string }
	if err := s.Plane.API.Do(ctx, http.MethodPost, "/v1/tenants/default/certificates:issue", map[string]any{"authority": authority,
		"profile": "application", "csr": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr}))}, &issued); err != nil {
		return nil, err
	}
	text, err := s.CSM(ctx, "certificate", "export", issued.Name, "--root")
	chain, unread := certificate.ReadCertificates([]byte(text))
	if err = errors.Join(err, unread); err != nil {
		return nil, err
	}
	last, roots := len(chain)-1, x509.NewCertPool()
	roots.AddCert(chain[last])
	return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{{PrivateKey: key, Leaf: chain[0], Certificate: certificate.Raw(chain[:last])}}}, nil
}

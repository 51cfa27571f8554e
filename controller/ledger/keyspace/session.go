package keyspace

import (
	"context"
	"crypto/tls"
	"net"
	"sync"
	"sync/atomic"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// schemaTimeout bounds a change of the schema, and the wait until all nodes know it.
const schemaTimeout = 30 * time.Second

// session is one login to the ring. All its connections show the same certificate.
type session struct {
	*gocql.Session
	certificate *tls.Certificate
	began       time.Time
	users       sync.WaitGroup
	// page is the page size that last passed the guardrails, or 0.
	page atomic.Int64
}

// retire closes the session after its last statement. It does not wait, because the driver can block while it reconnects.
func (s *session) retire() {
	if s != nil {
		go func() {
			s.users.Wait()
			s.Close()
		}()
	}
}

// dial logs in. A session without a keyspace is for the schema, and works before the keyspace exists.
func (k *Keyspace) dial(certificate *tls.Certificate, keyspace string) (*session, error) {
	var password []byte
	if k.Config.Password != "" {
		var err error
		if password, err = k.Config.Password.Password(); err != nil {
			return nil, setupError(err, "cannot read ledger.password")
		}
		defer clear(password)
	}
	d := &dialer{Config: k.Config, Credentials: k.Credentials, certificate: certificate}
	c := gocql.NewCluster(k.Config.Hosts...)
	c.HostDialer, c.ConnectObserver, c.Logger = d, d, gocql.NewLogger(gocql.LogLevelNone)
	// Cassandra 5.0 starts a password exchange even when the certificate decides.
	c.Authenticator = gocql.PasswordAuthenticator{Username: k.Config.Username, Password: string(password)}
	// A guardrail on pages would refuse the driver's own queries. Query sets a size.
	c.ProtoVersion, c.NumConns, c.PageSize, c.ConnectTimeout = 4, 1, 0, k.Config.Timeout
	c.Consistency, c.SerialConsistency, c.MaxWaitSchemaAgreement = gocql.LocalQuorum, gocql.LocalSerial, schemaTimeout
	c.ReconnectInterval, c.ReconnectionPolicy = checkEvery, &gocql.ConstantReconnectionPolicy{MaxRetries: 1}
	if keyspace == "" {
		c.Timeout, c.Metadata.CacheMode = schemaTimeout, gocql.Disabled
		c.PoolConfig.HostSelectionPolicy = gocql.DCAwareRoundRobinPolicy(k.Config.Datacenter)
	} else {
		c.Keyspace, c.Timeout, c.Metadata.CacheMode = keyspace, k.Config.Timeout, gocql.KeyspaceOnly
		c.DefaultIdempotence, c.RetryPolicy = true, &gocql.SimpleRetryPolicy{NumRetries: 2}
		// A coordinator in another data centre would count its own replicas for LOCAL_QUORUM.
		c.HostFilter = gocql.DataCenterHostFilter(k.Config.Datacenter)
		c.PoolConfig.HostSelectionPolicy = gocql.TokenAwareHostPolicy(gocql.RoundRobinHostPolicy())
	}
	s, err := c.CreateSession()
	if err != nil {
		return nil, k.Config.explain(d.cause(err))
	}
	return &session{Session: s, certificate: certificate, began: k.Clock.Now()}, nil
}

// setupError is the fault for a password or certificate that this controller cannot get.
func setupError(err error, what string) error {
	f := fault.From(err)
	return fault.New(fault.Unavailable, LoginRefused, "%s: %s", what, f.Message).
		Do("check the section ledger of controller.yaml; the controller keeps trying")
}

// dialer opens the connections of one session.
type dialer struct {
	Config      Config
	Credentials Credentials
	certificate *tls.Certificate

	mu      sync.Mutex
	failure error
}

// DialHost implements gocql.HostDialer.
func (d *dialer) DialHost(ctx context.Context, host *gocql.HostInfo) (*gocql.DialedHost, error) {
	ctx, cancel := context.WithTimeout(ctx, d.Config.Timeout)
	defer cancel()
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", host.ConnectAddressAndPort())
	if err != nil {
		return nil, err
	}
	if d.Config.TLS.Disabled {
		return &gocql.DialedHost{Conn: conn}, nil
	}
	return gocql.WrapTLS(ctx, conn, host.ConnectAddressAndPort(), &tls.Config{
		MinVersion:         tls.VersionTLS12,
		ServerName:         d.Config.TLS.ServerName,
		InsecureSkipVerify: true, // VerifyConnection does it, with the trust of the moment
		VerifyConnection: func(cs tls.ConnectionState) error {
			if err := d.Credentials.VerifyNode(ctx, cs.PeerCertificates, d.namesOf(host)); err != nil {
				return &tls.CertificateVerificationError{UnverifiedCertificates: cs.PeerCertificates, Err: err}
			}
			return nil
		},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			if d.certificate == nil {
				return &tls.Certificate{}, nil
			}
			return d.certificate, nil
		},
	})
}

// namesOf returns the names that a node's certificate may carry. The ring lists its nodes only by address, so a node
// may have any of the configured names.
func (d *dialer) namesOf(host *gocql.HostInfo) []string {
	if d.Config.TLS.ServerName != "" {
		return []string{d.Config.TLS.ServerName}
	}
	names := []string{host.ConnectAddress().String()}
	for _, address := range d.Config.Hosts {
		if name, _, _ := net.SplitHostPort(address); net.ParseIP(name) == nil {
			names = append(names, name)
		}
	}
	return names
}

// ObserveConnect implements gocql.ConnectObserver. CreateSession returns only the text of an error, and only of the
// last node. An answer of a node says more than a node that is down, so it is kept.
func (d *dialer) ObserveConnect(c gocql.ObservedConnect) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if op, ok := c.Err.(*net.OpError); c.Err != nil && (d.failure == nil || !ok || op.Op != "dial") {
		d.failure = c.Err
	}
}

func (d *dialer) cause(err error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.failure != nil {
		return d.failure
	}
	return err
}

package examine

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// sessionFactor is how many times longer than a probe's connection a login or a read may take. Both can wait for other nodes.
const sessionFactor = 4

// What a user must add for a session.
const (
	needsLogin       = "add a login with --user or --cqlshrc"
	needsCertificate = "add a client certificate with --cert and --key, or with --cqlshrc"
	needsSession     = "a working login is needed"
)

// Login holds the credentials for CQL. All are optional.
type Login struct {
	User, Password string
	Certificate    *tls.Certificate
	// CAs verify the nodes. Without them, the machine's public roots do.
	CAs []*x509.Certificate
	// AllowUnverified and AllowPlaintext let the password go to another host over such a connection.
	AllowUnverified, AllowPlaintext bool
	// TryDefault asks for one login as cassandra with the password cassandra.
	TryDefault bool
}

// logins opens sessions. Failed logins can lock an account, so they run one at a time until the password has worked.
type logins struct {
	Login
	timeout time.Duration

	mu                sync.Mutex
	accepted, refused bool
	defaultTried      bool
	defaultWorks      *bool
}

// open returns a session with the least credentials that the node accepts. Otherwise it notes the reason in n, and returns nil.
func (l *logins) open(ctx context.Context, n *Node, p Port) *cql.Conn {
	o := cql.Options{Address: p.Address, Driver: "csm-examine", AllowPlaintext: true}
	presented := false
	switch lacksCertificate := (p.ClientAuth == "required" || !p.Confirmed) && l.Certificate == nil; {
	case lacksCertificate && p.Encryption == probe.TLS:
		n.whyNoSession = needsCertificate
		return nil
	case !lacksCertificate && p.Encryption != probe.Plaintext:
		o.TLS, presented = probe.ClientConfig(p.target.Host, l.Certificate), l.Certificate != nil && p.ClientAuth != ""
	}

	conn, err := l.dial(ctx, o)
	asksPassword := fault.HasReason(err, "cql-no-login") || fault.HasReason(err, "cql-login-refused") && !presented
	switch {
	case err == nil:
		n.Anonymous = new(conn.Authenticator == "")
		return conn
	case !asksPassword && presented:
		n.failLogin("no session with the client certificate: " + rootCause(err))
		return nil
	case !asksPassword:
		n.failLogin("no session: " + rootCause(err))
		return nil
	}

	n.Anonymous, n.whyNoSession = new(false), needsLogin
	if l.User != "" {
		conn = l.withPassword(ctx, n, p, o)
	}
	if byDefault := l.withDefault(ctx, n, o); conn == nil {
		return byDefault
	} else if byDefault != nil {
		byDefault.Close()
	}
	return conn
}

func (l *logins) dial(ctx context.Context, o cql.Options) (*cql.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, l.timeout)
	defer cancel()
	return cql.Open(ctx, o)
}

func (n *Node) failLogin(obstacle string) {
	n.obstacles, n.whyNoSession = append(n.obstacles, obstacle), needsSession
}

func (l *logins) withPassword(ctx context.Context, n *Node, p Port, o cql.Options) *cql.Conn {
	o.Username, o.Password, o.AllowPlaintext = l.User, []byte(l.Password), l.AllowPlaintext
	if o.TLS != nil && !l.AllowUnverified {
		o.TLS = o.TLS.Clone()
		o.TLS.VerifyConnection = func(s tls.ConnectionState) error { return l.verify(p.target.Host, s.PeerCertificates) }
	}

	l.mu.Lock()
	first := !l.accepted
	if first {
		defer l.mu.Unlock()
	} else {
		l.mu.Unlock()
	}
	if first && l.refused {
		n.whyNoSession = needsSession
		return nil
	}

	conn, err := l.dial(ctx, o)
	if first {
		l.accepted, l.refused = err == nil, fault.HasReason(err, "cql-login-refused")
		if (l.accepted || l.refused) && l.User == nodeconfig.DefaultRole && l.Password == nodeconfig.DefaultRole {
			l.noteDefault(err)
		}
	}
	if err != nil {
		n.failLogin(whyNoLogin(l.User, err))
	}
	return conn
}

func whyNoLogin(user string, err error) string {
	if unverified, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return "the password was not sent: " + strings.TrimPrefix(rootCause(unverified), "x509: ") + "; add --ca-file, or --insecure"
	}
	if fault.HasReason(err, "cql-plaintext-remote") {
		return "the password was not sent, because the connection would have no TLS; --insecure allows that"
	}
	return fmt.Sprintf("the login as %s failed: %s", user, rootCause(err))
}

// verify checks the name only under public roots. Peers are known by address, and cqlsh does not check names either.
func (l *logins) verify(host string, chain []*x509.Certificate) error {
	o := x509.VerifyOptions{DNSName: host, Intermediates: poolOf(chain[1:])}
	if len(l.CAs) > 0 {
		o.DNSName, o.Roots = "", poolOf(l.CAs)
	}

	if _, err := chain[0].Verify(o); err != nil {
		return &tls.CertificateVerificationError{Err: err}
	}
	return nil
}

func poolOf(certificates []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range certificates {
		pool.AddCert(c)
	}
	return pool
}

// withDefault tries the default password once for the whole cluster, whose nodes share their roles.
func (l *logins) withDefault(ctx context.Context, n *Node, o cql.Options) *cql.Conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.TryDefault || l.defaultTried {
		return nil
	}

	o.Username, o.Password = nodeconfig.DefaultRole, []byte(nodeconfig.DefaultRole)
	conn, err := l.dial(ctx, o)
	if l.noteDefault(err); l.defaultWorks == nil {
		n.obstacles = append(n.obstacles, "the default password got no clear answer: "+rootCause(err))
	}
	return conn
}

func (l *logins) noteDefault(err error) {
	l.defaultTried = true
	if answer, ok := errors.AsType[*cql.Error](err); err == nil || ok && nodeconfig.RefusesLogin(answer.Message) {
		l.defaultWorks = new(err == nil)
	}
}

// rootCause drops the wrappers of an error, which repeat the address and advise the operator of an agent.
func rootCause(err error) string {
	if answer, ok := errors.AsType[*cql.Error](err); ok {
		return clip.Runes(answer.Message, 200)
	}
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return clip.Runes(err.Error(), 200)
}

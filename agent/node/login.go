package node

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/netip"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/connection"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/lease"
	"github.com/cassandra-security-manager/csm/agent/probe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/servedchain"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// refusedFor is how long the agent does not retry a login that Cassandra refused. An authenticator backed by a
// directory may lock a role after repeated failures. A different password is tried at once.
const refusedFor = time.Hour

// login records the last refused login.
type login struct {
	refused  [sha256.Size]byte
	until    time.Time
	lastTold error
}

// openCQL connects to the node's own CQL port and logs in. It skips attempts that must fail: a refused certificate adds
// a line to Cassandra's log, and a refused password counts against the role.
func (hc *healthChecker) openCQL(ctx context.Context, inst *cassandra.Instance) (*cql.Conn, error) {
	conf := hc.o.Instance.CQL
	asks := asksForPassword(inst.RunningAuthenticator())
	if conf.Off {
		return nil, fault.New(fault.Refused, "cql-off", "cql.off is set in agent.yaml")
	}
	shared := conf.Username == "" && hc.lent == nil && asks
	if shared && !hc.ringLogin.obtain(ctx) {
		return nil, noLogin(inst)
	}
	port := inst.CQLPort()
	o := cql.Options{Address: netip.AddrPortFrom(port.Address, port.Port).String(), Username: conf.Username}
	var err error
	if o.TLS, err = hc.cqlTLS(inst); err != nil {
		return nil, err
	}
	switch {
	case logsInByCertificate(inst):
		return hc.ringLogin.openByCertificate(ctx, inst, o)
	case shared:
		return hc.ringLogin.open(ctx, inst, o, func(role string) func(bool) {
			return hc.ownAttempts.BeginLogin(role, port.Address, hc.o.Clock.Now)
		})
	case hc.lent != nil && asks:
		return hc.openLent(ctx, o)
	case conf.Username != "":
		if o.Password, err = conf.Password.Password(); err != nil {
			return nil, err
		}
		defer clear(o.Password)
	}
	return hc.logIn(ctx, o)
}

// logsInByCertificate reports whether Cassandra takes the node's certificate as the agent's login. A client that presents
// a certificate is never asked for a password, not even by MutualTlsWithPasswordFallbackAuthenticator.
func logsInByCertificate(inst *cassandra.Instance) bool {
	authenticator := inst.RunningAuthenticator()
	return inst.Client.Active() && (authenticator == "MutualTlsAuthenticator" ||
		authenticator == "MutualTlsWithPasswordFallbackAuthenticator" && inst.RunningClientAuth() == "true")
}

// openByCertificate logs in with the node's certificate. A refusal locks no role, so the next health check retries.
func openByCertificate(ctx context.Context, inst *cassandra.Instance, o cql.Options) (*cql.Conn, error) {
	o.Username = ""
	c, err := cql.Open(ctx, o)
	if !fault.HasReason(err, "cql-login-refused") {
		return c, err
	}
	id := ""
	if own, err := install.ClientCertificate(storeFor(inst, agentv1.PortKind_PORT_KIND_CQL), time.Now()); err == nil {
		id = cassandra.PeerIdentity(own.Leaf)
	}
	if id == "" {
		return nil, fault.New(fault.Refused, "cql-login-refused",
			"Cassandra logs clients in by a SPIFFE identity, and the node's certificate has none").
			Do("let CSM manage the store of the CQL port: its certificates carry one (docs/guides/authenticators.md)")
	}
	return nil, fault.New(fault.Refused, "cql-login-refused", "Cassandra refuses the node's identity %.300s as the agent's login", id).
		Do("run `csm db connect`; or as a superuser, create the role csm_agent (docs/guides/authenticators.md) and run: "+
			"ADD IDENTITY '%.300s' TO ROLE 'csm_agent'", id)
}

// logIn tries a login, unless Cassandra refused it within the hour.
func (hc *healthChecker) logIn(ctx context.Context, o cql.Options) (*cql.Conn, error) {
	now, sum := hc.o.Clock.Now(), loginSum(o)
	if hc.login.refuses(sum, now) {
		return nil, hc.login.lastTold
	}
	c, err := cql.Open(ctx, o)
	if fault.HasReason(err, "cql-login-refused") {
		hc.login = login{refused: sum, until: now.Add(refusedFor), lastTold: err}
	}
	return c, err
}

func loginSum(o cql.Options) [sha256.Size]byte {
	return sha256.Sum256(append([]byte(o.Username+"\x00"), o.Password...))
}

func (l login) refuses(sum [sha256.Size]byte, now time.Time) bool {
	return sum == l.refused && now.Before(l.until)
}

// asksForPassword reports whether an authenticator class needs a username and password.
func asksForPassword(class string) bool {
	switch class {
	case "", "AllowAllAuthenticator", "MutualTlsAuthenticator", "MutualTlsWithPasswordFallbackAuthenticator":
		return false
	}
	return true
}

// cqlTLS returns the TLS configuration for the node's CQL port, or nil if the port is plaintext only.
func (hc *healthChecker) cqlTLS(inst *cassandra.Instance) (*tls.Config, error) {
	s := inst.Client
	if !s.Active() || inst.OtherPorts.RunningSecondCQL != 0 { // a second port takes TLS from the first
		return nil, nil
	}
	if len(inst.Stores) == 0 {
		return nil, fault.New(fault.Unavailable, "cql-no-certificate", "the CQL port speaks TLS with stores that cannot be read")
	}
	store := storeFor(inst, agentv1.PortKind_PORT_KIND_CQL)
	if store.Dormant && !inst.Loaded.Client.AcceptsTLS() {
		return nil, nil
	}
	own, err := install.ClientCertificate(store, hc.now())
	if err != nil {
		return nil, fault.Wrap(err, fault.Unavailable, "cql-no-certificate", "the node's own certificate cannot be read")
	}
	anchors := install.Trusted(store)
	now := hc.o.Clock.Now()
	present := inst.RunningClientAuth() == "true" || logsInByCertificate(inst)
	if present {
		if why := wouldRefuse(own, anchors, now); why != "" {
			return nil, fault.New(fault.Refused, "cql-no-certificate",
				"the CQL port requires a client certificate and would refuse the node's own: %s", why)
		}
	}
	address := inst.CQLPort().Address.String()
	served := own
	if roots := store.ExternalCA.Roots(); len(roots) > 0 {
		anchors = append(anchors, roots...)
		if served, err = install.Certificate(store); err != nil {
			return nil, err
		}
	}
	return &tls.Config{
		MinVersion:   tls.VersionTLS12, // Cassandra decides; 4.0 on Java 8 has nothing newer
		CipherSuites: probe.CipherSuites(),
		ServerName:   address,
		// VerifyConnection checks chain and name, unless the server presents the node's own certificate.
		InsecureSkipVerify: true,
		VerifyConnection:   func(cs tls.ConnectionState) error { return itself(cs.PeerCertificates, served, anchors, address, now) },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			if present {
				return own, nil
			}
			return &tls.Certificate{}, nil
		},
	}, nil
}

// wouldRefuse returns why Cassandra would refuse own as a client certificate, or "" if it would accept it.
func wouldRefuse(own *tls.Certificate, anchors []*x509.Certificate, now time.Time) string {
	switch l := own.Leaf; {
	case l == nil:
		return "it cannot be read"
	case !usable(l):
		return "it is not for clients"
	default:
		if err := verify(append([]*x509.Certificate{l}, rest(own)...), anchors, "", now, x509.ExtKeyUsageClientAuth); err != nil {
			return clip.Bytes(err.Error(), 300)
		}
	}
	return ""
}

func rest(c *tls.Certificate) (out []*x509.Certificate) {
	for _, der := range c.Certificate[min(1, len(c.Certificate)):] {
		if x, err := x509.ParseCertificate(der); err == nil {
			out = append(out, x)
		}
	}
	return out
}

// itself verifies the server's chain. It accepts the node's own certificate, whatever that chains to. It also accepts a
// trusted certificate for the node's address, because during an install the file may be newer than the served one.
func itself(served []*x509.Certificate, own *tls.Certificate, anchors []*x509.Certificate, address string, now time.Time) error {
	if len(served) == 0 {
		return errors.New("the server sent no certificate")
	}
	if len(own.Certificate) > 0 && bytes.Equal(served[0].Raw, own.Certificate[0]) {
		return nil
	}
	served, anchors = servedchain.ApplyConstraints(served, anchors, now)
	return verify(served, anchors, address, now, x509.ExtKeyUsageServerAuth)
}

func verify(chain, anchors []*x509.Certificate, name string, now time.Time, usage x509.ExtKeyUsage) error {
	o := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), DNSName: name, CurrentTime: now,
		KeyUsages: []x509.ExtKeyUsage{usage}}
	for _, a := range anchors {
		o.Roots.AddCert(a)
	}
	for _, c := range chain[1:] {
		o.Intermediates.AddCert(c)
	}
	_, err := chain[0].Verify(o)
	return err
}

// loginFinding returns a finding for a CQL error that an operator must fix. It returns nil for other errors, and if CQL
// access is simply not configured.
func loginFinding(err error) *agentv1.Finding {
	if err == nil {
		return nil
	}
	e := fault.From(err)
	switch e.Reason {
	case "cql-login-refused", "cql-not-granted", "cql-no-table", "cql-plaintext-remote", "no-secret", lease.Missing:
		return &agentv1.Finding{Code: e.Reason, Severity: "warning", Message: clip.Bytes(e.Error(), 1000),
			Remedy: clip.Bytes(cmp.Or(e.Remedy, "see `cql` in docs/guides/agent.md"), 1000)}
	}
	return nil
}

// borrow sets up getting the CQL login from the controllers. It is leased from Vault if agent.yaml asks for that.
func (hc *healthChecker) borrow() {
	hc.ringLogin.call = hc.client.Call
	if hc.o.Instance.CQL.Login != config.LoginVault {
		return
	}
	apart := connection.Apart{Controllers: hc.o.Config.Controllers, TLS: connection.IdentityTLS(hc.folder.Identity, hc.now),
		Dialer: hc.o.Dialer}
	hc.lent = lease.New(lease.Options{Call: hc.client.Call, Last: apart.Call, Clock: hc.o.Clock, Jitter: hc.o.Jitter, Logger: hc.log})
}

// openLent logs in with the leased login. If Cassandra refuses it, Vault may have revoked it, so openLent tries once
// with a new one.
func (hc *healthChecker) openLent(ctx context.Context, o cql.Options) (*cql.Conn, error) {
	var err error
	if o.Username, o.Password, err = hc.lent.Login(ctx); err != nil {
		return nil, err
	}
	known := hc.login.refuses(loginSum(o), hc.o.Clock.Now())
	c, err := hc.logIn(ctx, o)
	clear(o.Password)
	if known || !fault.HasReason(err, "cql-login-refused") {
		return c, err
	}
	if o.Username, o.Password, err = hc.lent.Replace(ctx); err != nil {
		return nil, err
	}
	defer clear(o.Password)
	c, err = hc.logIn(ctx, o)
	if fault.HasReason(err, "cql-login-refused") {
		hc.login.lastTold = fault.New(fault.Refused, "cql-login-refused",
			"Cassandra refuses the new login of role %.100q that Vault made", o.Username).
			Do("check that Vault's database engine connects to this cluster, and that system_auth has replicas in this data centre")
		return nil, hc.login.lastTold
	}
	return c, err
}

package listener

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/jmx"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// jdwpHandshake opens a session of the Java Debug Wire Protocol. The JVM repeats it.
const jdwpHandshake = "JDWP-Handshake"

// NoConnection is the Detail of a port that is closed or unreachable.
const NoConnection = "it took no connection"

// Target is a port to try.
type Target struct {
	Host string
	Port uint16
	// Expected is what the settings say of the port, or empty. It spares a port the greetings of other protocols. Internode is
	// recognised only if it is expected.
	Expected Service
	// JolokiaPath is Jolokia's agentContext. The default is /jolokia.
	JolokiaPath string
	// Timeout bounds the wait for an answer. A greeting that the port may ignore gets a fifth of it.
	Timeout time.Duration
	// OnChain, if not nil, gets each chain that the port serves, in DER. Another goroutine may call it.
	OnChain func(chain [][]byte)
}

func (t Target) address() string { return net.JoinHostPort(t.Host, strconv.Itoa(int(t.Port))) }

func (t Target) dial(ctx context.Context) (net.Conn, error) {
	return (&net.Dialer{Timeout: t.Timeout}).DialContext(ctx, "tcp", t.address())
}

// anyServer accepts each certificate, because an attempt sends no secret and asks only what a stranger gets.
func (t Target) anyServer() *tls.Config {
	return &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS12,
		VerifyPeerCertificate: func(chain [][]byte, _ [][]*x509.Certificate) error {
			t.noteChain(chain)
			return nil
		}}
}

func (t Target) noteChain(chain [][]byte) {
	if t.OnChain != nil && len(chain) > 0 {
		t.OnChain(chain)
	}
}

// Try recognises the service of a port, and tries it without a login.
func Try(ctx context.Context, t Target) Result {
	switch {
	case t.Expected == Debugger: // the protocol has no login, and a session would resume a suspended JVM
		return Result{Service: Debugger, Access: Open}
	case t.Expected == JMX:
		if r, found := t.tryJMX(ctx); found {
			return r
		}
	case t.Expected == "" && t.isDebugger(ctx):
		return Result{Service: Debugger, Access: Open}
	}

	port, err := t.probe(ctx)
	t.noteChain(port.Chain)
	switch {
	case err != nil:
		return unknown(NoConnection)
	case port.Encryption == probe.TLS && port.ClientAuth == "required":
		return Result{t.Expected, Guarded, "it asks for a client certificate"}
	case t.Expected == Internode:
		return judgeInternode(port)
	case port.Service == probe.CQL && port.Confirmed:
		return t.tryCQL(ctx, port.Encryption == probe.TLS)
	}

	return t.tryOthers(ctx, port.Encryption == probe.TLS)
}

// tryOthers tries a port that took a connection, and is neither CQL nor internode.
func (t Target) tryOthers(ctx context.Context, encrypted bool) Result {
	r, found := t.tryHTTP(ctx, encrypted)
	if t.Expected == Metrics && r.Service == "" { // an exporter may collect for half a minute, but it asks for a login at once
		return Result{Service: Metrics, Access: ReadOnly}
	}
	if found {
		return r
	}

	if t.Expected == "" || t.Expected == Medusa {
		if r, found := t.tryMedusa(ctx, encrypted); found {
			return r
		}
	}
	if t.Expected == "" {
		if r, found := t.tryJMX(ctx); found {
			return r
		}
	}
	return unknown("it speaks no protocol that CSM knows")
}

func unknown(why string) Result { return Result{Access: Unknown, Detail: why} }

func (t Target) probe(ctx context.Context) (probe.Result, error) {
	target := probe.Target{Dial: t.dial, Timeout: t.Timeout / 5}
	if t.Expected == CQL || t.Expected == Internode {
		target.Service, target.Timeout = probe.Service(t.Expected), t.Timeout
	}
	return probe.Probe(ctx, target)
}

func (t Target) isDebugger(ctx context.Context) bool {
	conn, err := t.dial(ctx)
	if err != nil {
		return false
	}
	defer conn.Close()

	if conn.SetDeadline(time.Now().Add(t.Timeout/5)) != nil {
		return false
	}
	if _, err := io.WriteString(conn, jdwpHandshake); err != nil {
		return false
	}

	answer := make([]byte, len(jdwpHandshake))
	_, err = io.ReadFull(conn, answer)
	return err == nil && string(answer) == jdwpHandshake
}

// judgeInternode relies on the certificate being the only login between nodes.
func judgeInternode(port probe.Result) Result {
	needsNoCertificate := port.Encryption == probe.TLS && port.ClientAuth == "" && port.Problem == ""
	if needsNoCertificate || port.Encryption == probe.Optional {
		return Result{Service: Internode, Access: Open}
	}
	return unknown("it neither refused nor answered a client without a certificate")
}

func (t Target) tryCQL(ctx context.Context, encrypted bool) Result {
	ctx, cancel := context.WithTimeout(ctx, t.Timeout)
	defer cancel()

	o := cql.Options{Address: t.address()}
	if encrypted {
		o.TLS = t.anyServer()
	}

	conn, err := cql.Open(ctx, o)
	switch {
	case fault.HasReason(err, "cql-no-login"), fault.HasReason(err, "cql-login-refused"):
		return guarded(CQL, encrypted)
	case err != nil:
		return Result{CQL, Unknown, "it neither opened nor refused a session"}
	}

	conn.Close()
	return Result{Service: CQL, Access: Open}
}

func (t Target) tryJMX(ctx context.Context) (_ Result, found bool) {
	ctx, cancel := context.WithTimeout(ctx, t.Timeout)
	defer cancel()

	registry := jmx.Registry{Host: t.Host, Port: t.Port, TLS: t.anyServer()}
	connector, err := registry.Lookup(ctx)
	if fault.HasReason(err, "jmx-tls") {
		registry.Encrypted = true
		connector, err = registry.Lookup(ctx)
	}
	if fault.HasReason(err, "jmx-refused") { // RMI exports the sessions of JMX on a second port, under random IDs
		return Result{JMX, Guarded, "it serves only sessions that began on another port"}, true
	}
	if err != nil {
		return Result{}, false
	}

	session, err := connector.Open(ctx, nil)
	switch {
	case fault.HasReason(err, "jmx-refused"):
		return guarded(JMX, connector.Encrypted()), true
	case isAlert(err):
		return Result{JMX, Guarded, "it refuses TLS without a client certificate"}, true
	case err != nil:
		return Result{JMX, Unknown, "it neither opened nor refused a session"}, true
	}

	session.Close()
	return Result{Service: JMX, Access: Open}, true
}

// isAlert reports whether the server has ended TLS with an alert.
func isAlert(err error) bool {
	e, ok := errors.AsType[*net.OpError](err)
	return ok && e.Op == "remote error"
}

func guarded(s Service, encrypted bool) Result {
	if encrypted {
		return Result{Service: s, Access: Guarded}
	}
	return Result{s, Guarded, "its passwords travel without TLS"}
}

func (t Target) jolokiaPath() string { return cmp.Or(t.JolokiaPath, "/jolokia") }

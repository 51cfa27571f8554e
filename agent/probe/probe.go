// Package probe checks over the network which certificate a Cassandra node serves and whether it accepts ours.
//
// On the internode port it sends an Initiate frame and expects Accept. On the CQL port it sends OPTIONS and expects
// SUPPORTED. Only such an answer counts as acceptance: TLS 1.3 refuses a client certificate after the handshake, and a
// stalled JVM sends nothing. A Result is ACCEPTED only if the peer served the expected leaf, proved possession of its
// key, and answered after seeing our certificate.
package probe

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strconv"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/host/reach"
	"github.com/cassandra-security-manager/csm/shared/pki/servedchain"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// DefaultTimeout bounds a whole probe: connect, handshake and answer. A healthy node answers in milliseconds.
const DefaultTimeout = 5 * time.Second

// Request says what to probe and with what.
type Request struct {
	// Kind selects the protocol after the handshake: PORT_KIND_INTERNODE or PORT_KIND_CQL.
	Kind agentv1.PortKind
	// Address is an IP address or a host name; Port is the TCP port.
	Address string
	Port    uint16
	// Local is the source address, if valid. An internode port with endpoint verification takes a certificate only from
	// an address that the certificate names, so an agent binds its node's listen address here.
	Local netip.Addr
	// Certificate is presented regardless of the server's list of authorities. Nil presents none, which logs an ERROR
	// in Cassandra if an internode port asks for one.
	Certificate *tls.Certificate
	Offer       Offer
	// Roots are the anchors the served chain is verified against; empty leaves the chain unverified.
	Roots []*x509.Certificate
	// ExpectLeaf is the SHA-256 of the leaf that should be served; zero takes any leaf.
	ExpectLeaf [32]byte
	// Timeout bounds the probe; 0 is DefaultTimeout.
	Timeout time.Duration
	// Now is the clock for the chain's validity; nil is time.Now.
	Now func() time.Time
}

// Result is the outcome of a probe. Served and Chain are set if the server sent a certificate, even if it then refused
// ours.
type Result struct {
	Verdict agentv1.Verdict
	// Served is the SHA-256 of the served leaf's DER; zero when none was seen.
	Served [32]byte
	// Chain is what was served, leaf first.
	Chain []*x509.Certificate
	// Anchor is the root in Roots that the served chain verifies against, or nil.
	Anchor *x509.Certificate
	// Asked is true if the server asked for a client certificate. Only then does its answer show that it trusts ours.
	Asked bool
	asks  *tls.CertificateRequestInfo
	// Untrusted says why the served chain does not verify against Roots; empty when it does or when none were given.
	Untrusted string
	// Accepted says that the peer answered at application level, whatever leaf it served.
	Accepted bool
	// Unanswered is true if the port took no connection, or stayed silent.
	Unanswered bool
	// TLS is the negotiated version, 0 before the handshake ended.
	TLS uint16
	// Took is the time from dialling to the verdict.
	Took time.Duration
	// Detail is for people: the alert, the error, or the answer.
	Detail string
}

// Proven reports whether the result is a proof: accepted, the right leaf, and a chain that verifies where anchors were given.
func (r Result) Proven() bool {
	return r.Verdict == agentv1.Verdict_VERDICT_ACCEPTED && r.Untrusted == ""
}

// Probe runs one probe. Failures are part of the Result.
func Probe(ctx context.Context, q Request) Result {
	start := time.Now()
	timeout := q.Timeout
	if timeout <= 0 {
		timeout = DefaultTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	r := q.run(ctx)
	if r.Verdict != agentv1.Verdict_VERDICT_DOWN && r.Served != ([32]byte{}) && q.ExpectLeaf != ([32]byte{}) && r.Served != q.ExpectLeaf {
		r.Verdict = agentv1.Verdict_VERDICT_WRONG_LEAF
		r.Detail = fmt.Sprintf("served leaf %x, expected %x; %s", r.Served[:6], q.ExpectLeaf[:6], r.Detail)
	}
	r.Took = time.Since(start)
	return r
}

func (q Request) run(ctx context.Context) (r Result) {
	r.Verdict = agentv1.Verdict_VERDICT_UNKNOWN
	var say func(net.Conn) (string, error)
	switch q.Kind {
	case agentv1.PortKind_PORT_KIND_INTERNODE:
		say = initiate
	case agentv1.PortKind_PORT_KIND_CQL:
		say = options
	default:
		r.Detail = fmt.Sprintf("no probe for port kind %v", q.Kind)
		return r
	}
	raw, err := q.dial(ctx)
	if err != nil {
		if isRefused(err) {
			r.Verdict = agentv1.Verdict_VERDICT_DOWN
		}
		r.Unanswered, r.Detail = true, clip.Bytes(reach.Describe(q.target(), err), 300)
		return r
	}
	defer raw.Close()
	stop := context.AfterFunc(ctx, func() { raw.SetDeadline(time.Unix(1, 0)) })
	defer stop()

	conn := tls.Client(raw, q.Offer.limit(q.config(&r)))
	if err := conn.HandshakeContext(ctx); err != nil {
		r.judge(err)
		return r
	}
	r.TLS = conn.ConnectionState().Version
	answer, err := say(conn)
	if err != nil {
		r.judge(err)
		return r
	}
	r.Accepted, r.Verdict, r.Detail = true, agentv1.Verdict_VERDICT_ACCEPTED, answer
	return r
}

func (q Request) dial(ctx context.Context) (net.Conn, error) {
	d := net.Dialer{}
	if q.Local.IsValid() {
		d.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(q.Local, 0))
	}
	return d.DialContext(ctx, "tcp", q.target())
}

func (q Request) target() string { return net.JoinHostPort(q.Address, strconv.Itoa(int(q.Port))) }

// config returns a TLS configuration that saves the served chain in r before the handshake can fail on our certificate.
// It checks trust separately, because a probe must also see what an untrusted peer serves.
func (q Request) config(r *Result) *tls.Config {
	name := q.Address
	return &tls.Config{
		MinVersion:         tls.VersionTLS12, // Cassandra decides; 4.0 on Java 8 has nothing newer
		CipherSuites:       CipherSuites(),
		ServerName:         name,
		InsecureSkipVerify: true,
		VerifyConnection: func(cs tls.ConnectionState) error {
			if len(cs.PeerCertificates) == 0 {
				return errors.New("the server sent no certificate")
			}
			r.Chain = cs.PeerCertificates
			r.Served = sha256.Sum256(cs.PeerCertificates[0].Raw)
			r.Anchor, r.Untrusted = q.leads(cs.PeerCertificates)
			return nil
		},
		GetClientCertificate: func(asks *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			r.Asked, r.asks = true, asks
			if q.Certificate == nil {
				return &tls.Certificate{}, nil
			}
			return q.Certificate, nil
		},
	}
}

// Takes returns an error if the server's TLS library cannot verify signatures of c's key type, whatever the issuer. For
// example BoringSSL, which Cassandra prefers, does not support P-521. It returns nil if the server asked for no
// certificate.
func (r Result) Takes(c *tls.Certificate) error {
	if r.asks == nil || c == nil {
		return nil
	}
	asks := *r.asks
	asks.AcceptableCAs = nil
	return asks.SupportsCertificate(c)
}

// leads finds the anchor of a served chain, or says why there is none.
func (q Request) leads(chain []*x509.Certificate) (anchor *x509.Certificate, untrusted string) {
	if len(q.Roots) == 0 {
		return nil, ""
	}
	now := time.Now()
	if q.Now != nil {
		now = q.Now()
	}
	chain, anchors := servedchain.ApplyConstraints(chain, q.Roots, now)

	roots, inter := x509.NewCertPool(), x509.NewCertPool()
	for _, c := range anchors {
		roots.AddCert(c)
	}
	for _, c := range chain[1:] {
		inter.AddCert(c)
	}
	o := x509.VerifyOptions{Roots: roots, Intermediates: inter, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
	found, err := chain[0].Verify(o)
	if err != nil {
		return nil, short(err)
	}
	return found[0][len(found[0])-1], ""
}

// Issuer returns the leaf's issuer: the second certificate served, or else the anchor. It is nil if neither is known.
func (r Result) Issuer() *x509.Certificate {
	if len(r.Chain) > 1 {
		return r.Chain[1]
	}
	return r.Anchor
}

// judge turns an error on an established connection into a verdict. A TLS alert is a refusal, and anything else is
// unknown.
func (r *Result) judge(err error) {
	var header tls.RecordHeaderError
	switch {
	case isRemote(err):
		r.Verdict, r.Detail = agentv1.Verdict_VERDICT_REFUSED, "alert: "+short(err)
	case errors.As(err, &header):
		r.Detail = "not-tls: the port does not speak TLS"
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		r.Detail = "closed without an answer"
	case isTimeout(err):
		r.Unanswered, r.Detail = true, "silence until the time was up"
	default:
		r.Detail = short(err)
	}
}

// isRemote reports whether err is an alert from the peer rather than one that we sent. Only Op differs: crypto/tls
// wraps both in a net.OpError around an unexported type (tls.AlertError is only for QUIC).
func isRemote(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "remote error"
}

func isTimeout(err error) bool {
	var n net.Error
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) || errors.As(err, &n) && n.Timeout()
}

func short(err error) string { return clip.Bytes(err.Error(), 300) }

package observe

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/netip"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	proof "github.com/cassandra-security-manager/csm/agent/probe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

// SourceAddress is where the trials come from, so that operators can recognize them in Cassandra's log.
const SourceAddress = "127.67.83.77"

const (
	connectionTimeout = 5 * time.Second
	// An incomplete trial is repeated after retryFirst. The pause grows eightfold up to retryAtMost.
	retryFirst, retryAtMost = time.Minute, 12 * time.Hour
	// The bounds of ObservedPort.
	maxResult, maxChain = 1100, 6
)

// trial is the last probe of a port.
type trial struct {
	Result probe.Result `json:"result"`
	Time   time.Time    `json:"time"`
	// Retry is zero for a complete result.
	Retry time.Duration `json:"retry"`
	// Key is the type of the served key. A reload can change it, and with it the suites.
	Key x509.PublicKeyAlgorithm `json:"key"`
}

func (t *trial) due(now time.Time) bool {
	return t.Time.IsZero() || t.Retry > 0 && now.Sub(t.Time) >= t.Retry
}

func addressOf(p cassandra.Port) string { return netip.AddrPortFrom(p.Address, p.Port).String() }

// examinePort updates t if necessary. It returns nil for a closed port.
func (n Node) examinePort(ctx context.Context, p cassandra.Port, t *trial, now time.Time) *agentv1.ObservedPort {
	var chain [][]byte
	due := t.due(now)
	own := n.Certificate(p.Kind)
	if !due && t.Key != x509.UnknownPublicKeyAlgorithm && (own != nil || t.Result.ClientAuth != "required") {
		// This handshake succeeds, so Cassandra logs no error.
		served := proof.Probe(ctx, proof.Request{Kind: p.Kind, Address: p.Address.String(), Port: p.Port, Local: p.Address,
			Certificate: own}).Chain
		for _, c := range served {
			chain = append(chain, c.Raw)
		}
		due = len(served) > 0 && served[0].PublicKeyAlgorithm != t.Key
	}
	if due {
		r, err := n.tryPort(ctx, p, true)
		if err != nil {
			return nil
		}
		*t, chain = t.next(r, now), r.Chain
	}
	out := &agentv1.ObservedPort{Address: addressOf(p), Result: probe.Pack(t.Result)}
	if r := t.Result; len(out.Result) > maxResult {
		out.Result = probe.Pack(probe.Result{Service: r.Service, Encryption: r.Encryption, ClientAuth: r.ClientAuth,
			Protocols: r.Protocols, WeakSuites: r.WeakSuites[:min(len(r.WeakSuites), 10)], Problem: "too many suites to report"})
	}
	for i := 0; i < len(chain) && len(chain) <= maxChain; i++ {
		sum := sha256.Sum256(chain[i])
		out.ChainSha256 = append(out.ChainSha256, sum[:])
	}
	return out
}

func (t *trial) next(r probe.Result, now time.Time) trial {
	out := trial{Result: r, Time: now}
	if r.Problem != "" || !r.Exhaustive && r.Encryption != probe.Plaintext {
		out.Retry = min(max(8*t.Retry, retryFirst), retryAtMost)
	}
	if len(r.Chain) > 0 {
		if leaf, err := probe.ParseCertificate(r.Chain[0]); err == nil {
			out.Key = leaf.PublicKeyAlgorithm
		}
	}
	return out
}

func (n Node) tryPort(ctx context.Context, p cassandra.Port, deep bool) (probe.Result, error) {
	t := probe.Target{Service: probe.CQL, Deep: deep, Timeout: connectionTimeout,
		Dial: func(ctx context.Context) (net.Conn, error) { return dial(ctx, p) }}
	if p.Kind == agentv1.PortKind_PORT_KIND_INTERNODE {
		t.Service = probe.Internode
	}
	r, err := probe.Probe(ctx, t)
	r.AllKeyTypes = r.AllKeyTypes && len(r.OtherChains) == 0 // a report holds one chain
	// Unless optional is written out, Cassandra refuses plaintext only after a whole greeting, which a scan does not send.
	if t.Service == probe.Internode && r.Encryption == probe.Optional && n.Internode.Mode == "all" && refusesGreeting(ctx, p) {
		r.Encryption = probe.TLS
	}
	return r, err
}

func refusesGreeting(ctx context.Context, p cassandra.Port) bool {
	d := net.Dialer{Timeout: connectionTimeout}
	c, err := d.DialContext(ctx, "tcp", addressOf(p))
	if err != nil {
		return false
	}
	defer c.Close()
	return c.SetDeadline(time.Now().Add(connectionTimeout)) == nil && errors.Is(proof.Greet(c), io.EOF)
}

// dial falls back to the default source, which IPv6 and other systems than Linux need.
func dial(ctx context.Context, p cassandra.Port) (net.Conn, error) {
	d := net.Dialer{Timeout: time.Second, LocalAddr: &net.TCPAddr{IP: net.ParseIP(SourceAddress)}}
	c, err := d.DialContext(ctx, "tcp", addressOf(p))
	if err != nil {
		c, err = (&net.Dialer{Timeout: connectionTimeout}).DialContext(ctx, "tcp", addressOf(p))
	}
	if err != nil {
		return nil, err
	}
	return probe.Draining(c), nil
}
